//go:build linux && amd64

package tracee

import (
	"os"
	"os/exec"
	"testing"

	"rift/harness/need"
)

func TestTheTracerSkipsTheIDsOfPrograms(t *testing.T) {
	if os.Getpid() != 1 {
		need.KernelAllows(t, "unshare", "-Urpf", "true")
		if out, err := exec.CommandContext(t.Context(), "unshare", "-Urpf", os.Args[0], "-test.run", t.Name()).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	for _, c := range []struct{ from, least, most int }{{500, 2, 400}, {100, 2000, 2100}} {
		next := exec.CommandContext(t.Context(), "true")
		if err := AvoidIDs(c.from, 2000); err != nil || next.Run() != nil {
			t.Fatal(err)
		}
		if id := next.Process.Pid; id < c.least || id > c.most {
			t.Errorf("the next ID is %d, with a range from %d to 2000", id, c.from)
		}
	}
}
