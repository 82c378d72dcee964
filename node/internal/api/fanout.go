//go:build !wasip1

package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"rift/node/internal/cluster"
	"rift/node/internal/peers"
)

// memberTimeout is how long a member may take to answer before it is reported as silent.
const memberTimeout = time.Second

// A fanOut serves reads that collect an answer from every member.
type fanOut struct {
	srv *Server
	// Identical requests share one exchange, so that they do not pile up behind a silent member.
	exchanges singleflight.Group
}

// A fanOutAnswer has an entry for each member.
type fanOutAnswer[T any] struct {
	Node    string `json:"node"` // the one that collected the entries
	Members []T    `json:"members"`
}

// answerForMembers answers a request with an entry for each member, or with ?local=true for this
// node alone. It calls entry concurrently.
func answerForMembers[T any](srv *Server, w http.ResponseWriter, r *http.Request, entry func(cluster.Member) T) error {
	local, err := flagOf(r, "local")
	if err != nil {
		return err
	}
	members := srv.node.Members()
	self := slices.IndexFunc(members, func(m cluster.Member) bool { return m.ID == srv.config.ID })
	if self < 0 { // it has not joined yet, or was removed
		self = len(members)
		members = append(members, cluster.Member{ID: srv.config.ID, HTTP: srv.config.HTTPAddr, Raft: srv.config.RaftAddr})
	}
	if local {
		members = members[self : self+1]
	}
	answer := fanOutAnswer[T]{srv.config.ID, make([]T, len(members))}
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { answer.Members[i] = entry(m) })
	}
	asking.Wait()
	writeJSON(w, http.StatusOK, answer)
	return nil
}

// remoteEntry asks another member for its own entry in the answer to r.
func remoteEntry[T any](f *fanOut, r *http.Request, m cluster.Member) (entry T, err error) {
	var answer fanOutAnswer[T]
	if err := f.get(r, m, r.URL.Path+"?local=true", &answer); err != nil {
		return entry, err
	}
	if answer.Node != m.ID || len(answer.Members) != 1 {
		return entry, fmt.Errorf("the node at %s is %q", m.Raft, answer.Node)
	}
	return answer.Members[0], nil
}

// get sends a GET request with the token of r to a member, and decodes the answer.
func (f *fanOut) get(r *http.Request, m cluster.Member, target string, answer any) error {
	token, client := r.Header.Get("Authorization"), r.RemoteAddr
	done := f.exchanges.DoChan(m.Raft+" "+target+" "+token, func() (any, error) {
		ctx, cancel := context.WithTimeout(f.srv.ctx, memberTimeout)
		defer cancel()
		header := http.Header{"Authorization": {token}, headerClient: {client}}
		x := peers.Exchange{Method: http.MethodGet, Address: m.HTTP, Target: target, Header: header}
		if err := f.srv.relay(ctx, m.Raft, &x); err != nil {
			return nil, err
		}
		if err := x.Failure(); err != nil {
			return nil, err
		}
		return x.Answer, nil
	})
	select {
	case result := <-done:
		if result.Err != nil {
			return result.Err
		}
		return json.Unmarshal(result.Val.([]byte), answer)
	case <-time.After(memberTimeout): // dialing has a longer timeout of its own
		return fmt.Errorf("timed out after %s", memberTimeout)
	case <-r.Context().Done():
		return r.Context().Err()
	}
}
