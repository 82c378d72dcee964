package harness

import (
	"os"
	"path/filepath"
	"testing"

	"rift/harness/history"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
)

// TestAssertionsOutliveTheirProgram starts a node twice. Each time, its program begins its file
// again.
func TestAssertionsOutliveTheirProgram(t *testing.T) {
	need.Full(t)
	for _, kind := range []string{"local", "docker"} {
		t.Run(kind, func(t *testing.T) {
			hosts, o := newHosts(t, kind)
			nodes := hosttest.Start(t, hosts, "n1")
			if err := hosts.Kill(t.Context(), "n1"); err != nil {
				t.Fatal(err)
			}
			if err := hosts.Start(t.Context(), "n1"); err != nil {
				t.Fatal(err)
			}
			hosttest.Await(t, nodes[0])
			if err := hosts.Close(t.Context()); err != nil {
				t.Error(err)
			}
			got, err := os.ReadFile(filepath.Join(o.Dir, history.AssertionsDir, "n1.jsonl"))
			if err != nil || string(got) != "n1\nn1\n" {
				t.Errorf("the run's folder has %q, %v", got, err)
			}
		})
	}
}
