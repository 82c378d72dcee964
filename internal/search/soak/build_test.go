package soak

import (
	"slices"
	"testing"

	"rift/harness/history"
)

func TestAProjectIsPartOfTheBuildWhereverItLies(t *testing.T) {
	t.Chdir("/etc")
	run := new(history.Run)
	run.Simulation.Depends = map[string]string{"/usr/src/app/t.sh": "", "/etc/own.py": "", "/etc/.git/HEAD": "", "/var/log/a": "", "/home/u/.cache/b": ""}
	if got := slices.Sorted(slices.Values(Reads(run))); !slices.Equal(got, []string{"/etc/own.py", "/usr/src/app/t.sh"}) {
		t.Errorf("got %q", got)
	}
}
