package api

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"syscall"

	"rift/node/internal/kv"
)

// notBegun tells of a client's connection that ended before it asked for anything. Whoever speaks
// plain HTTP is told so.
func (srv *Server) notBegun(conn net.Conn, err error) {
	if !refuseConn(conn, err, srv.Logger) {
		return
	}
	from := origin{from: conn.RemoteAddr().String()}.within(srv.ctx)
	srv.auditRefusal(from, "connect", "", kv.Definite(kv.CodeUnauthenticated, "%v", err))
}

// refuseConn answers and logs such a connection. It reports whether the client had sent anything.
func refuseConn(conn net.Conn, err error, logger *slog.Logger) bool {
	if errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, syscall.ECONNRESET) {
		return false
	}
	if plain := new(tls.RecordHeaderError); errors.As(err, plain) && plain.Conn != nil {
		const answer = "HTTP/1.0 400 Bad Request\r\nContent-Type: application/json\r\n\r\n" +
			`{"error":{"code":"bad_request","message":"this node speaks TLS only: use https, or start the node that wants to join with certificates","leader":null,"definite":true}}` + "\n"
		_, _ = io.WriteString(plain.Conn, answer) // he is gone, then
	}
	logger.Warn("refused a connection", "from", conn.RemoteAddr(), "reason", err)
	return true
}
