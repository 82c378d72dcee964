package api

import (
	"context"
	"net/http"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/cluster"
	"rift/node/internal/config"
	"rift/node/internal/kv"
)

// initCluster serves POST /v1/init, which founds a cluster unless there is one.
func (srv *Server) initCluster(w http.ResponseWriter, r *http.Request) error {
	listen, err := httpcodec.Bool(r, "listen")
	if listen {
		err = srv.Node.Listen(r.Context())
	}
	if err != nil {
		return err
	}
	result, err := srv.Node.Init(r.Context())
	if err != nil || result.Founded {
		err = srv.AuditMember(r.Context(), "init", srv.Config.ID, err)
	}
	if err != nil {
		return err
	}
	httpcodec.WriteJSON(w, http.StatusOK, result)
	return nil
}

// addMember serves POST /v1/members.
func (srv *Server) addMember(w http.ResponseWriter, r *http.Request) error {
	var m cluster.MemberRequest
	if err := httpcodec.DecodeBodyAs(w, r, &m, "the body is not a JSON object with id, raft, http and voter"); err != nil {
		return err
	}
	if err := srv.join(r.Context(), m, "raft", "http"); err != nil {
		return err
	}
	return srv.members(w, r)
}

// join adds a member, or updates an existing one. The last two arguments name the address fields in
// error messages.
func (srv *Server) join(ctx context.Context, m cluster.MemberRequest, raftField, httpField string) error {
	if !config.ValidID(m.ID) {
		return kv.Definite(kv.CodeBadRequest, "invalid id %q: must be 1 to 64 characters of [A-Za-z0-9._-]", m.ID)
	}
	if err := config.ValidAddress(m.Raft); err != nil {
		return kv.Definite(kv.CodeBadRequest, "%s: %v", raftField, err)
	}
	if m.HTTP != "" {
		if err := config.ValidAddress(m.HTTP); err != nil {
			return kv.Definite(kv.CodeBadRequest, "%s: %v", httpField, err)
		}
	}
	if own := srv.Node.ClusterID(); m.Cluster != "" && m.Cluster != own {
		return kv.Definite(kv.CodeClusterMismatch, "this is cluster %q, not %q", own, m.Cluster)
	}
	return srv.AuditMember(ctx, "join", m.ID, srv.Node.Join(ctx, m))
}

// removeMember serves DELETE /v1/members/{id}.
func (srv *Server) removeMember(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	if err := srv.AuditMember(r.Context(), "remove", id, srv.Node.Remove(r.Context(), id)); err != nil {
		return err
	}
	return srv.members(w, r)
}

// promoteMember serves POST /v1/members/{id}/promote, which makes a learner a voter.
func (srv *Server) promoteMember(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	if err := srv.AuditMember(r.Context(), "promote", id, srv.Node.Promote(r.Context(), id)); err != nil {
		return err
	}
	return srv.members(w, r)
}

// members serves GET /v1/members: the latest configuration in this node's log or, for a
// linearizable read, the leader's committed one.
func (srv *Server) members(w http.ResponseWriter, r *http.Request) error {
	consistency, err := httpcodec.Choice(r, "consistency", "stale", "linearizable")
	if err != nil {
		return err
	}
	if r.Method == http.MethodGet && consistency == "linearizable" {
		return srv.onLeader(srv.committedMembers)(w, r)
	}
	return writeMembers(w, srv.Node.Members())
}

func (srv *Server) committedMembers(w http.ResponseWriter, r *http.Request) error {
	all, err := srv.Node.CommittedMembers(r.Context())
	if err != nil {
		return err
	}
	return writeMembers(w, all)
}

func writeMembers(w http.ResponseWriter, all []cluster.Member) error {
	httpcodec.WriteJSON(w, http.StatusOK, struct {
		Members []cluster.Member `json:"members"`
	}{all})
	return nil
}
