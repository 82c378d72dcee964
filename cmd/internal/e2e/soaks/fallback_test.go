package soaks

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/harness/sim/native"
)

func TestASoakSaysWhyItLeavesTheSimulation(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	e2e.NeedCluster(t)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"kv.yaml": "program: ./kv\nnodes: 1\nport: 8080\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n",
		"kv":      "#!/bin/sh\n[ -e /sys/power/state ]\necho 'fatal error: no power'\n" + strings.Repeat("echo goroutine\n", 50) + "exit 2\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	_, out := e2e.Output(t, "soak", filepath.Join(dir, "kv.yaml"), "--store", filepath.Join(dir, "store"), "--runs", "1", "--nemesis", "kill")
	note := regexp.MustCompile(`(?s)running on real nodes, .* logs are in (\S+); n1 exited, and its failure begins with:\s+fatal error: no power\n` +
		`.*missing files: /sys/power/state .*\nOn real nodes, `).FindStringSubmatch(out)
	if note == nil {
		t.Fatalf("the note is incomplete:\n%s", out)
	}
	if log, err := os.ReadFile(filepath.Join(note[1], "n1.log")); !strings.HasPrefix(string(log), "fatal error") {
		t.Errorf("the log has %q: %v", log, err)
	}
}
