package web

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/systemfile"
)

// TestResponsesWithStatus200 has stores that report the outcome in the body.
func TestResponsesWithStatus200(t *testing.T) {
	type request = systemfile.Request
	rows := request{Value: ".results[0].rows_affected"}
	for _, c := range []struct {
		f       string
		request request
		body    string
		want    string
	}{
		{"write", request{}, `{"error": "busy"}`, "fail"},
		{"write", request{}, `{"error": "timeout"}`, "info"},
		{"write", request{}, `{"results": [{"error": "timeout"}]}`, "info"},
		{"write", request{}, `{"errors": [{"message": "busy"}]}`, "fail"},
		{"write", request{}, `{"error": true, "message": "busy"}`, "fail"},
		{"write", request{}, `{"Err": {"code": 14}}`, "info"},
		{"write", request{}, `{"ok": false}`, "info"},
		{"write", request{}, `{"status": "error", "reason": "busy"}`, "fail"},
		{"write", request{}, `{"SET": [false, "ERR out of memory"]}`, "info"},
		{"write", request{}, "ERR timeout", "info"},
		{"write", request{}, "busy", "fail"},
		{"write", request{}, `{"error": null, "errors": [], "err": "", "exception": {"code": 0}}`, "3"},
		{"write", request{}, `{"busy": 0, "took": 503, "size": "503"}`, "3"},
		{"write", request{}, `{"state": "busy"}`, "info"}, // it may be a success
		{"write", request{Error: []string{".state"}}, `{"state": "busy"}`, "fail"},
		{"write", request{Error: []string{".fault"}}, `{"state": "busy", "error": "a warning"}`, "3"},
		{"write", request{FailText: []string{"no quorum"}}, `{"error": "no quorum"}`, "fail"},
		{"write", rows, `{"results": [{"rows_affected": 1}]}`, "3"},
		{"write", rows, `{"results": [{}]}`, "info"},
		{"read", request{Value: ".value"}, `{"error": "timeout"}`, "fail"},
		{"read", request{Value: ".value"}, `{"error": "leader not found"}`, "fail"},
		{"read", request{Value: ".value"}, `{"error": "Key not found"}`, "null"},
		{"read", request{Value: ".value"}, `{"ok": false}`, "null"},
		{"read", request{Value: ".value", MissingText: []string{"E42"}}, `{"error": "E42"}`, "null"},
		{"read", request{}, "503", "503"},
		{"dequeue", request{Value: ".value"}, `{"error": "timeout"}`, "info"},
		{"dequeue", request{Value: ".value"}, `{"message": "the queue is empty"}`, "null"},
		{"list", request{Value: ".values"}, `{"message": "electing a leader"}`, "fail"},
		{"list", request{Value: ".values"}, `{"status": "OK", "node": "one"}`, "[]"},
		{"drain", request{Value: ".values"}, `{"error": "no such queue"}`, "info"},
		{"cas", rows, `{"results": [{"rows_affected": 1}]}`, "[1,2]"},
		{"cas", rows, `{"results": [{"rows_affected": 0}]}`, "mismatch"},
		{"cas", rows, `{"results": [{}]}`, "mismatch"},
		{"cas", rows, `{"results": [{"error": "leadership lost"}]}`, "info"},
		{"cas", request{Value: "."}, "1", "[1,2]"},
		{"cas", request{Value: ".n"}, `{"n": "1"}`, "[1,2]"},
		{"cas", request{Value: ".result"}, `{"result": "updated"}`, "info: the response"},
		{"cas", request{Value: ".result", Success: "updated"}, `{"result": "updated"}`, "[1,2]"},
		{"cas", request{Value: ".code", Success: "0"}, `{"code": 0}`, "[1,2]"},
		{"cas", request{Value: ".code", Success: "0"}, `{"code": 4}`, "info"},
		{"cas", request{Value: ".result", Success: "updated", MismatchText: []string{"noop"}}, `{"result": "noop"}`, "mismatch"},
		{"cas", request{MismatchText: []string{"compare failed"}}, `{"error": "compare failed"}`, "mismatch"},
	} {
		c.request.Method, c.request.Path = "POST", "/$KEY"
		file := systemfile.Client{HTTP: map[string]request{c.f: c.request}, Fail: []string{"busy", "503"}}
		client := clientAt(t, file, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.body) })
		value := map[string]string{"write": "3", "cas": "[1,2]"}[c.f]
		if got := call(t, client, c.f, value); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s with %s: %s, want %s", c.f, c.body, got, c.want)
		}
	}
}

// TestAWriteByGETIsSentOnce breaks a reused connection after the store has the request, which
// makes Go's transport repeat a GET.
func TestAWriteByGETIsSentOnce(t *testing.T) {
	for _, dies := range []bool{false, true} {
		var requests atomic.Int32
		server := httptest.NewUnstartedServer(nil)
		server.Config.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			if requests.Add(1) != 2 {
				return
			}
			if dies {
				server.Listener.Close()
			}
			panic(http.ErrAbortHandler)
		})
		server.Start()
		defer server.Close()
		file := systemfile.Client{HTTP: map[string]systemfile.Request{"write": {Method: "GET", Path: "/$KEY/$VALUE"}}}
		client := clientOf(t, file, portOf(server))
		first, second := call(t, client, "write", "1"), call(t, client, "write", "2")
		if first != "1" || !strings.HasPrefix(second, "info") || requests.Load() != 2 {
			t.Errorf("the store dies: %t; the writes ended %q and %q, after %d requests", dies, first, second, requests.Load())
		}
	}
}

func portOf(s *httptest.Server) int { return s.Listener.Addr().(*net.TCPAddr).Port }

// TestRedirectsThatRepeatTheRequest follows a redirect to its path, but never repeats a request
// that the store has processed.
func TestRedirectsThatRepeatTheRequest(t *testing.T) {
	for status, want := range map[int]string{http.StatusTemporaryRedirect: "3", http.StatusSeeOther: "info"} {
		file := systemfile.Client{HTTP: map[string]systemfile.Request{"write": {Method: "POST", Path: "/kv", Body: "$VALUE", Follow: true}}}
		client := clientAt(t, file, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/leader/kv" {
				http.Redirect(w, r, "/leader/kv", status)
			}
		})
		if got := call(t, client, "write", "3"); !strings.HasPrefix(got, want) {
			t.Errorf("after %d: %s, want %s", status, got, want)
		}
	}
}

func TestHTTPS(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, 7) }))
	server.Config.ErrorLog, server.TLS = log.New(io.Discard, "", 0), new(tls.Config)
	server.StartTLS()
	defer server.Close()
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	for _, c := range []struct {
		tls *systemfile.TLS
		fix string // empty: the read succeeds
	}{
		{&systemfile.TLS{}, ""},
		{&systemfile.TLS{CA: ca, ServerName: "example.com"}, ""},
		{&systemfile.TLS{CA: ca, ServerName: "other.invalid"}, "server-name"},
		{nil, "tls: true"},
	} {
		client := clientOf(t, systemfile.Client{HTTP: map[string]systemfile.Request{"read": {Method: "GET", Path: "/"}}, TLS: c.tls}, portOf(server))
		got, err := client.Invoke(t.Context(), history.Op{F: "read"})
		wrong, _ := errors.AsType[ops.Misconfigured](err)
		if c.fix == "" && string(got) != "7" || !strings.Contains(wrong.Fix, c.fix) {
			t.Errorf("with %+v: %s, %v; want the fix %q", c.tls, got, err, c.fix)
		}
	}
}

func TestRequestsAndResponsesAreRecordedWithoutSecrets(t *testing.T) {
	write := systemfile.Request{
		Method: "PUT", Path: "/kv?token=one&level=strong", Body: `{"password": "two", "pin": "three-9f2c7e", "value": $VALUE}`,
		Headers: map[string]string{"Authorization": "Bearer four", "If-Match": "9"},
	}
	client := clientAt(t, systemfile.Client{HTTP: map[string]systemfile.Request{"write": write}}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "five")
		fmt.Fprint(w, strings.Repeat("x", 100_000))
	})
	ctx, recorded := exchange.With(t.Context(), secret.Of("three-9f2c7e").Redactor())
	if _, err := client.Invoke(ctx, history.Op{F: "write", Value: json.RawMessage("3")}); err != nil {
		t.Fatal(err)
	}
	const want = `PUT /kv?token=[redacted]&level=strong
{"password": "[redacted]", "pin": "************", "value": 3}
Authorization: [redacted]
If-Match: 9`
	calls := recorded.Calls()
	if len(calls) != 1 || calls[0].Request != want {
		t.Fatalf("recorded %q, want the request %q", calls, want)
	}
	if got := calls[0].Response; !strings.HasPrefix(got, "200 OK\nxxx") || len(got) != exchange.MaxText+len("...") {
		t.Errorf("the response has %d bytes, and begins with %.20q", len(got), got)
	}
}
