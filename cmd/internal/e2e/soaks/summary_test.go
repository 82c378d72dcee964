package soaks

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

const oneNode = "program: ./kv.py\nport: 8080\nnodes: 1\n"

// failingStore enters a project whose kv.yaml begins with nodes, and whose store runs some Python
// statements before its nth write. It returns a results directory.
func failingStore(t *testing.T, nth, statements, nodes string) string {
	t.Helper()
	need.Program(t, "/usr/bin/python3")
	script := `#!/usr/bin/python3 -IS
import os, re, socket, socketserver
values, writes = {}, []
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        while first := self.rfile.readline().split():
            size = re.search(rb"(?i)content-length: (\d+)", b" ".join(iter(lambda: self.rfile.readline().strip(), b"")))
            if first[0] == b"PUT":
                writes.append(first[1])
                if len(writes) == ` + nth + `: ` + statements + `
                values[first[1]] = self.rfile.read(int(size[1]))
            body = values.get(first[1], b"")
            self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (200 if body else 404, len(body), body))
socketserver.ThreadingTCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
`
	return e2e.InProject(t, map[string]string{
		"kv.py": script, "kv.yaml": nodes + "http:\n  read: GET /$KEY\n  write: {put: /$KEY, body: $VALUE}\n",
	})
}

func TestAShortSummaryQuotesTheErrorOfAStore(t *testing.T) {
	need.Full(t)
	store := failingStore(t, "5", `values.clear(); print("ERROR: the index is corrupt", flush=True)`, oneNode)
	out := e2e.Match(t, e2e.ExitInvalid, []string{
		"soak", "kv.yaml", "--store", store, "--name", "night", "--seed", "1", "--jobs", "1", "--runs", "1",
		"--workloads", "durability", "--nemesis", "none", "--disk", "host", "--run-time", "1s", "--rate", "30", "--concurrency", "1",
	}, `Clue: n1 logged “ERROR: the index is corrupt”`, `reproduce +\S+ replay `)
	out = regexp.MustCompile(`anywhere +\S+ sim kv.yaml .*`).ReplaceAllString(out, "") // it is not for reading
	if summary := out[regexp.MustCompile(`\n. INVALID`).FindStringIndex(out)[0]:]; len(strings.Fields(summary)) > 200 {
		t.Errorf("the summary is too long:%s", summary)
	}
	for format, want := range map[string]string{"text": "Settings", "summary": "What was tested", "html": "<h2>Findings", "markdown": "### Findings", "findings": `"clues"`} {
		e2e.Match(t, e2e.ExitValid, []string{"report", filepath.Join(store, "night"), "--format", format}, want, "the index is corrupt")
	}
}

func TestTheCheckOfAClientQuotesACrash(t *testing.T) {
	need.Full(t)
	failingStore(t, "2", `print("panic: no room for \x1b[31m", flush=True); os.abort()`, oneNode)
	out := e2e.Match(t, e2e.ExitInvalid, []string{"client", "kv.yaml", "--check", "--cluster", "sim"}, `n1 exited`, `panic: no room`)
	if regexp.MustCompile("not supported|`fail:`|\x1b").MatchString(out) {
		t.Errorf("the crash is taken for something else, or steers the terminal:\n%q", out)
	}
}

func TestAValidSoakNamesARequestThatTheS3ServiceRefused(t *testing.T) {
	need.Full(t)
	const request = `s3 = socket.create_connection(os.environ["AWS_ENDPOINT_URL"][7:].split(":")); ` +
		`s3.sendall(b"GET /data/snapshot?legal-hold HTTP/1.1\r\nHost: s3\r\n\r\n"); s3.recv(1)`
	store := failingStore(t, "1", request, "roles:\n  s3: {service: s3, buckets: [data]}\n  db: {program: ./kv.py, port: 8080, nodes: 1}\n")
	e2e.Match(t, e2e.ExitValid, []string{
		"soak", "kv.yaml", "--store", store, "--seed", "1", "--jobs", "1", "--runs", "1",
		"--workloads", "register", "--nemesis", "none", "--run-time", "2s", "--rate", "100", "--concurrency", "2",
	}, `refused these requests as unsupported.*legal-hold`)
}
