package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"rift/node/auth"
	"rift/node/internal/backup"
	"rift/node/internal/state"
)

// backup serves GET /v1/backup: all that is replicated, as it is at one revision.
func (srv *Server) backup(w http.ResponseWriter, r *http.Request) error {
	how, err := readingOf(r)
	if err != nil {
		return err
	}
	s, _, err := srv.node.Read(r.Context(), how)
	if err != nil {
		return err
	}
	about, err := srv.beginBackup(r.Context(), s)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Rift-Revision", strconv.FormatUint(s.Revision, 10))
	to := patientWriter{w, http.NewResponseController(w)}
	defer func() { _ = to.control.SetWriteDeadline(time.Time{}) }()
	if err := backup.Write(to, about, s); err != nil {
		srv.Logger.Warn("a backup was not finished", "to", r.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler) // the connection breaks, so that the client knows
	}
	srv.Logger.Info("backup", "to", r.RemoteAddr, "revision", s.Revision)
	return nil
}

// beginBackup checks and audits the request for a backup of a state, and describes that state.
func (srv *Server) beginBackup(ctx context.Context, s *state.State) (backup.Info, error) {
	if err := srv.node.Rules(s).Allowed(ctx, (*auth.Policy).AllowAdmin); err != nil {
		return backup.Info{}, err
	}
	about := backup.Info{
		Cluster: s.Cluster, Node: srv.config.ID, Revision: s.Revision, Compacted: s.Compacted(),
		Keys: s.Len(), StateHash: fmt.Sprintf("%016x", s.Digest()), Version: srv.config.Version,
	}
	return about, srv.auditMember(ctx, "backup", "", nil)
}

// A patientWriter gives a client some time for each piece, and not for all.
type patientWriter struct {
	io.Writer
	control *http.ResponseController
}

// Write fails if the client takes nothing for too long.
func (w patientWriter) Write(b []byte) (int, error) {
	if err := w.control.SetWriteDeadline(time.Now().Add(watchWriteTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	return w.Writer.Write(b)
}
