package api

import (
	"errors"
	"io"
	"net/http"
	"net/http/pprof"
	"strconv"
	"time"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/backup"
	"rift/node/internal/kv"
)

// status serves GET /v1/status.
func (srv *Server) status(w http.ResponseWriter, _ *http.Request) error {
	httpcodec.WriteJSON(w, http.StatusOK, srv.Node.CurrentStatus())
	return nil
}

// healthy serves GET /healthz, which succeeds whenever the process responds.
func (srv *Server) healthy(w http.ResponseWriter, _ *http.Request) error {
	httpcodec.WriteJSON(w, http.StatusOK, map[string]string{"status": "ok"})
	return nil
}

// ready serves GET /readyz: whether this node can serve reads and writes now, and why not.
func (srv *Server) ready(w http.ResponseWriter, _ *http.Request) error {
	if err := srv.CheckOpen(); err != nil {
		return err
	}
	if err := srv.Node.Ready(); err != nil {
		return err
	}
	httpcodec.WriteJSON(w, http.StatusOK, map[string]string{"status": "ready"})
	return nil
}

// transferLeadership serves POST /v1/leader/transfer?to=ID.
func (srv *Server) transferLeadership(w http.ResponseWriter, r *http.Request) error {
	to := r.URL.Query().Get("to")
	if err := srv.AuditMember(r.Context(), "hand-over", to, srv.Node.Transfer(r.Context(), to)); err != nil {
		return err
	}
	if srv.Node.AwaitLeader(r.Context()) != nil {
		return kv.Indefinite(kv.CodeTimeout, "leadership was transferred, but no new leader is known yet")
	}
	return srv.status(w, r)
}

// forceSnapshot serves POST /v1/snapshot: this node writes a snapshot now.
func (srv *Server) forceSnapshot(w http.ResponseWriter, r *http.Request) error {
	if err := srv.Node.Snapshot(r.Context()); err != nil {
		return err
	}
	return srv.status(w, r)
}

// profile serves the Go profiles, if they are enabled. They may reveal keys and values.
func (srv *Server) profile(w http.ResponseWriter, r *http.Request) error {
	if !srv.Config.Profiles {
		return kv.Definite(kv.CodeNotFound, "profiling is off: start the node with -pprof")
	}
	serve := map[string]http.HandlerFunc{"cmdline": pprof.Cmdline, "profile": pprof.Profile, "symbol": pprof.Symbol, "trace": pprof.Trace}[r.PathValue("name")]
	if serve == nil {
		serve = pprof.Index
	}
	serve(w, r)
	return nil
}

// backup serves GET /v1/backup: all replicated data at one revision.
func (srv *Server) backup(w http.ResponseWriter, r *http.Request) error {
	how, err := httpcodec.ParseReading(r)
	if err != nil {
		return err
	}
	s, err := srv.Node.ForBackup(r.Context(), how)
	if err != nil {
		return err
	}
	about, err := srv.BeginBackup(r.Context(), s)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Rift-Revision", strconv.FormatUint(s.Revision, 10))
	to := deadlineWriter{w, http.NewResponseController(w)}
	defer func() { _ = to.control.SetWriteDeadline(time.Time{}) }()
	if err := backup.Write(to, about, s); err != nil {
		srv.Logger.Warn("a backup failed", "to", r.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler) // abort the connection, so that the client notices
	}
	srv.Logger.Info("backup", "to", r.RemoteAddr, "revision", s.Revision)
	return nil
}

// A deadlineWriter limits the time of each write, not of the whole response.
type deadlineWriter struct {
	io.Writer
	control *http.ResponseController
}

// Write fails if the client stops reading for too long.
func (w deadlineWriter) Write(b []byte) (int, error) {
	if err := w.control.SetWriteDeadline(time.Now().Add(httpcodec.WriteTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	return w.Writer.Write(b)
}
