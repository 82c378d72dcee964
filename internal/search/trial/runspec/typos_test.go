package runspec

import (
	"strings"
	"testing"
	"time"

	"rift/internal/base/cli/usage"
)

func TestTyposInASystemFile(t *testing.T) {
	t.Chdir(t.TempDir())
	const script, http = "#!/bin/sh\n", "http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n"
	for _, c := range []struct{ script, file, workload, mention string }{
		{script, strings.Replace(http, "GET /$KEY", `"GET /{key}"`, 1), "register", "http.read: must contain $KEY"},
		{script, strings.Replace(http, "put: /$KEY", "put: /$$KEY", 1), "register", "http.write: must contain $KEY"},
		{script, strings.Replace(http, "GET /$KEY", `{get: /, value: ".[$KEY]"}`, 1), "register", ""},
		{script, strings.Replace(http, "GET /$KEY", `{get: /, headers: {Key: "${KEY_BASE64}"}}`, 1), "register", ""},
		{script, "http: {add: POST /set, list: GET /set, read: GET /size}\n", "set", ""},
		{script, "http: {add: POST /set/$KEY, list: GET /set}\n", "set-full", "http.list: must contain $KEY"},
		{script, "http: {enqueue: POST /q, dequeue: GET /q/$KEY, drain: GET /all/$KEY}\n", "queue", "http.enqueue: must contain $KEY"},
		{script, "http: {pay: POST /pay}\n", "set", "under `operations:`"},
		{script, http + "run: [80, --dir=${DATA}/db]\n", "register", `write "--dir=${DATA}/db"`},
		{script, http + "run: [80,\n  ${DATA}]\n", "register", `kv.yaml:5: invalid YAML: inside [ ]`},
		{script, http + `run: [80, "${DATA}"` + "\n", "register", "missing its closing ]"},
		{"#!/bin/sh\r\n", http, "register", "CRLF"},
		{"#!/usr/bin/env python3\r\n", http, "register", "CRLF"},
		{"#!/usr/bin/perl -w\r\n", http, "register", ""},
	} {
		write(t, ".", "kv", c.script)
		write(t, ".", "kv.yaml", "program: ./kv\nport: 80\n"+c.file)
		_, err := New(Options{System: "kv.yaml", Workload: c.workload, Nodes: 1, Concurrency: "2", Time: time.Second, OpTimeout: time.Second, Disk: AutoDisk})
		if (err == nil) != (c.mention == "") || err != nil && (!usage.Is(err) || !strings.Contains(err.Error(), c.mention)) {
			t.Errorf("%q with\n%s: %v, want %q", c.script, c.file, err, c.mention)
		}
	}
}
