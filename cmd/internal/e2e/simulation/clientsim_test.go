package simulation

import (
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// The store needs a file beside its program, and its client must be told which keys are lists.
func TestAClientIsCheckedInTheSimulation(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "python3")
	e2e.InProject(t, map[string]string{
		"kv": "#!/bin/sh\n",
		"server.py": `import socket
s = socket.create_server(("", 8080))
while True: s.accept()[0].close()
`,
		"client.py": `import json, os, sys
lists, registers = {}, {}
for line in sys.stdin:
    txn = json.loads(line)["value"]
    for op in txn:
        f, key, value = op
        if f == "append": lists[key] = lists.get(key, []) + [value]
        if f == "w": registers[key] = value
        if f == "r": op[2] = {"lists": lists, "registers": registers}[os.environ["TXN_KEYS"]].get(key)
    print(json.dumps({"type": "ok", "value": txn}), flush=True)
`,
		"kv.yaml": "program: ./kv\nnodes: 1\nport: 8080\nrun: exec python3 ${PROGRAM%/*}/server.py\nclient: python3 client.py\nfunctions: [txn]\n",
	})
	_, out, errOut := e2e.Rift(t, "client", "kv.yaml", "--check")
	if !strings.Contains(errOut, "(sim)") || !strings.Contains(out, "workloads: list-append, rw-register") {
		t.Errorf("got\n%s%s", out, errOut)
	}
	e2e.Match(t, e2e.ExitUsage, []string{"client", "kv.yaml", "--cluster", "sim"}, "needs --check")
}
