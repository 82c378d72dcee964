package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

func TestSyncInterruptedWhileItWaits(t *testing.T) {
	for command, want := range map[string]int{"record r": 0, "status --listen 127.0.0.1:0": 0, "record r --once": 1} {
		store, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		ctx, interrupt := context.WithCancel(t.Context())
		go func() {
			defer interrupt()
			if conn, err := store.Accept(); err == nil {
				conn.Close()
			}
		}()
		file := filepath.Join(t.TempDir(), "sync.yaml")
		text := fmt.Sprintf("{repository: r.git, endpoints: [%q], areas: [{folder: r, owner: r}]}", store.Addr())
		write(t, file, text)
		var out bytes.Buffer
		args := append(strings.Fields("sync "+command), "-f", file, "--user", "ann", "--password-file", file)
		if code := run(ctx, args, &out, &out); code != want {
			t.Errorf("%s: exit code %d, want %d\n%s", command, code, want, &out)
		}
	}
}

func TestSyncMetricsRefuseForeignHosts(t *testing.T) {
	handler := forKnownHosts("sync.example:9100", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for host, want := range map[string]int{"sync.example:9100": http.StatusOK, "192.0.2.1": http.StatusOK, "other.example": http.StatusForbidden} {
		w := httptest.NewRecorder()
		if handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://"+host+"/metrics", nil)); w.Code != want {
			t.Errorf("%s: status %d, want %d", host, w.Code, want)
		}
	}
}
