package raftkv

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/hashicorp/raft"
)

// timeout limits the wait until the node accepts a request.
const timeout = time.Second

// api serves a node over HTTP.
type api struct {
	node *raft.Raft
	fsm  *hashing
}

func (a api) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/key/{key}", a.apply)
	mux.HandleFunc("GET /status", a.status)
	mux.HandleFunc("GET /members", a.listMembers)
	mux.HandleFunc("POST /members/{id}/{change}", a.changeMember)
	mux.HandleFunc("POST /snapshot", func(w http.ResponseWriter, r *http.Request) { a.await(w, r, a.node.Snapshot()) })
	return mux
}

// leader returns the IP address of the leader, or "" if none is known.
func (a api) leader() string {
	host, _, _ := net.SplitHostPort(string(a.node.Leader()))
	return host
}

// await reports whether f succeeds. Otherwise it responds with the error, or with a redirect to the
// leader.
func (a api) await(w http.ResponseWriter, r *http.Request, f raft.Future) bool {
	err := f.Error()
	if leader := a.leader(); errors.Is(err, raft.ErrNotLeader) && leader != "" && leader != *ip {
		http.Redirect(w, r, "http://"+net.JoinHostPort(leader, clientPort)+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
	return err == nil
}

func (a api) apply(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	entry, _ := json.Marshal(command{r.Method, r.PathValue("key"), string(body), r.URL.Query().Get("old")}) // strings always encode
	if f := a.node.Apply(entry, timeout); a.await(w, r, f) {
		result := f.Response().(response)
		w.WriteHeader(result.status)
		io.WriteString(w, result.body)
	}
}

func (a api) status(w http.ResponseWriter, _ *http.Request) {
	d := a.fsm.digest.Load()
	json.NewEncoder(w).Encode(map[string]any{
		"leader": a.leader(), "term": json.Number(a.node.Stats()["term"]), "applied": a.node.AppliedIndex(),
		"command": d.Index, "hash": fmt.Sprintf("%08x", d.Hash),
	})
}

func (a api) listMembers(w http.ResponseWriter, r *http.Request) {
	if !a.await(w, r, a.node.Barrier(timeout)) {
		return
	}
	f := a.node.GetConfiguration()
	if !a.await(w, r, f) {
		return
	}
	var members []map[string]any
	for _, s := range f.Configuration().Servers {
		members = append(members, map[string]any{"id": s.ID, "address": s.Address, "voter": s.Suffrage == raft.Voter})
	}
	json.NewEncoder(w).Encode(members)
}

func (a api) changeMember(w http.ResponseWriter, r *http.Request) {
	id, address := raft.ServerID(r.PathValue("id")), peerAddress(r.URL.Query().Get("ip"))
	switch r.PathValue("change") {
	case "add":
		a.await(w, r, a.node.AddNonvoter(id, address, 0, timeout))
	case "promote":
		a.await(w, r, a.node.AddVoter(id, address, 0, timeout))
	case "demote":
		a.await(w, r, a.node.DemoteVoter(id, 0, timeout))
	case "remove":
		a.await(w, r, a.node.RemoveServer(id, 0, timeout))
	case "transfer":
		a.await(w, r, a.node.LeadershipTransferToServer(id, address))
	default:
		http.NotFound(w, r)
	}
}
