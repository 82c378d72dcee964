package api

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"rift/node/internal/nodetest"
)

func TestAStalledBodyTimesOut(t *testing.T) {
	srv, _ := startServer(t)
	for request, want := range map[string]string{
		"PUT /v1/kv/x":        "only 3 bytes of the body arrived",
		"POST /v1/txn":        "only 3 bytes of the body arrived",
		"POST /v1/auth/token": "only 3 bytes of the body arrived",
		"GET /healthz":        "200 OK",
		"PUT /nowhere":        "404 Not Found",
	} {
		conn, err := net.Dial("tcp", srv.config.HTTPAddr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(nodetest.Patience))
		fmt.Fprintf(conn, "%s?timeout=20ms HTTP/1.1\r\nHost: n1\r\nContent-Length: 100\r\n\r\nabc", request)
		if answer, err := io.ReadAll(conn); err != nil || !strings.Contains(string(answer), want) {
			t.Fatalf("%s: got %q, %v; want %q and a closed connection", request, answer, err, want)
		}
	}
}
