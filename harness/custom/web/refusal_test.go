package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"rift/harness"
)

// clientGetting returns a client for a file with one request, to which a store always gives the
// same response. That is a body, after a status unless it is 200.
func clientGetting(t *testing.T, function, fields, reply string) harness.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		status := http.StatusOK
		_, _ = fmt.Sscan(reply, &status) // most have none
		w.WriteHeader(status)
		fmt.Fprint(w, reply[strings.Index(reply, "{"):])
	}))
	t.Cleanup(server.Close)
	f, err := readFile(t, 1, fmt.Sprintf("fail: [busy]\nhttp: {%s: {post: /$KEY, %s}}", function, fields))
	if err != nil {
		t.Fatal(err)
	}
	return clientOf(t, f.Client, portOf(server))
}

var arguments = map[string]string{"write": "3", "cas": "[1,2]"}

func TestARefusalIsNeverAValue(t *testing.T) {
	const pattern, required = `value: .v, fail: ['"success":false']`, `value: .v, success: {.success: true}`
	for _, c := range [][4]string{
		{"read", pattern, `{"success":false}`, "fail"},
		{"read", pattern, `{"success" : false, "v": ""}`, "fail"},
		{"read", pattern, `{"success":true}`, "null"},
		{"read", pattern, `{"success":true,"v":"{\"success\":false}"}`, `{"success":false}`},
		{"read", pattern, `{"success":false,"message":"key not found"}`, "null"},
		{"read", `value: .v, fail: ['"code": 7']`, `{"header":{"code":7}}`, "fail"},
		{"read", `value: .v, fail: ['leader.*']`, `{"leader":"n1","v":1}`, "1"},
		{"read", required, `{}`, "fail"},
		{"read", required, `{"success":true}`, "null"},
		{"read", `value: .v, success: {.status.code: 0, .state: READY}`, `{"state":"READY","v":1}`, "1"},
		{"read", `value: .v, success: {.status.code: 0, .state: READY}`, `{"state":"READY","status":{"code":3}}`, "fail"},
		{"read", `value: .v, error: .success`, `{"success":false}`, "fail"},
		{"read", `value: .v, error: .success`, `{"success":true,"v":1}`, "1"},
		{"read", `value: .v`, `{"success":false,"v":"try n2"}`, "fail"},
		{"read", ``, `{"success":false}`, "fail"},
		{"dequeue", required, `{"success":false}`, "info"},
		{"dequeue", pattern, `{"success":false}`, "fail"},

		// A refusal also has the zero values that would mean a missing key or a failed comparison.
		{"read", pattern + `, missing: ['"found":false']`, `{"success": false, "found": false}`, "fail"},
		{"read", pattern + `, missing: ['"found":false']`, `{"success": true, "found": false, "v": 0}`, "null"},
		{"read", required + `, missing: [E42]`, `{"success":false,"why":"E42"}`, "null"},
		{"read", `value: .v, missing: ['"ok":false']`, `{"ok":false,"error":"busy"}`, "fail"},
		{"cas", pattern, `{"success":false,"v":false}`, "fail"},
		{"cas", required, `{"success":false,"v":false}`, "info"},
		{"cas", required, `{"success":true,"v":false}`, "mismatch"},
		{"cas", `mismatch: ['"ok":false'], fail: [503]`, `503 {"ok":false}`, "fail"},
		{"delete", `missing: ['"found":false'], success: {.ok: true}`, `{"ok":false,"found":false}`, "info"},

		{"read", `value: .v, fail: [no leader]`, `404 {"error":"no leader"}`, "fail"},
		{"read", `value: .v, fail: [no leader]`, `404 {"error":"no key"}`, "null"},
		{"read", `value: .v`, `404 {"error":"the busy key is gone"}`, "null"},
		{"write", `fail: ['"wrong_leader":true']`, `{"wrong_leader":true}`, "fail"},
		{"write", `fail: ['"wrong_leader":true']`, `{"wrong_leader":false}`, "3"},
		{"write", `fail: ['"code":7']`, `500 {"code":7}`, "fail"},
		{"write", `success: {.code: 0}`, `{"code":7}`, "info"},
	} {
		if got := call(t, clientGetting(t, c[0], c[1], c[2]), c[0], arguments[c[0]]); !strings.HasPrefix(got, c[3]) {
			t.Errorf("%s {%s} with %s: got %s, want %s", c[0], c[1], c[2], got, c[3])
		}
	}
}

func TestOtherRequestsCanBeRefused(t *testing.T) {
	a := response{status: http.StatusOK, body: []byte(`{"served":false}`)}
	f, err := readFile(t, 1, `http: {read: {get: /, fail: ['"served":false']}}`)
	if err != nil {
		t.Fatal(err)
	}
	for _, function := range []string{admin, ownOperation, ownCheck, view} {
		r, _ := newRequest(function, f.Client.HTTP["read"], nil)
		if err := r.classify(&a, nil); !strings.Contains(fmt.Sprint(err), harness.ErrDidNotHappen.Error()) {
			t.Errorf("%s: got %v", function, err)
		}
	}
}

func TestAnIgnoredFlagIsPointedOut(t *testing.T) {
	for _, c := range [][4]string{
		{"read", `value: .v`, `{"success":true}`, "as a missing key; add `success: {.success: true}`, or `missing: ['\"success\":false']`"},
		{"read", `value: .v`, `{"status":{"code":0}}`, "`success: {.status.code: 0}`"},
		{"write", ``, `{"wrong_leader":false}`, "as a success; add `success: {.wrong_leader: false}`"},
		{"write", `error: .why`, `{"ok":true}`, "ignores .ok"},
		{"cas", `value: .swapped`, `{"ok":true,"swapped":true}`, "as a failed comparison"},
		{"read", `value: .v, success: {.success: true}`, `{"success":true}`, ""},
		{"read", `value: .v, fail: ['"success":false']`, `{"success":true}`, ""},
		{"read", `value: .v, missing: ['"ok":false']`, `{"ok":true}`, ""},
		{"read", `value: .v, error: .status`, `{"status":{"code":0}}`, ""},
		{"read", `value: .v`, `{"v":{"ok":true},"more":false,"error":false}`, ""},
		{"write", ``, `{"ok":true}`, ""},
		{"cas", `value: .ok`, `{"ok":true}`, ""},
	} {
		opened := clientGetting(t, c[0], c[1], c[2])
		call(t, opened, c[0], arguments[c[0]])
		if got := strings.Join(opened.(*client).Warnings(), "\n"); !strings.Contains(got, c[3]) || c[3] == "" && got != "" {
			t.Errorf("%s {%s} with %s: got %q, want %q", c[0], c[1], c[2], got, c[3])
		}
	}
}
