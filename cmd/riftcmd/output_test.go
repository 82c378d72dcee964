package riftcmd

import (
	"os"
	"strings"
	"testing"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
)

// closedPipe is standard output whose reader has gone away.
func closedPipe(t *testing.T) *command.Pipe {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	t.Cleanup(func() { w.Close() })
	return &command.Pipe{Writer: w}
}

// TestAClosedPipeEndsQuietly runs a command of each kind into a pipe that nobody reads.
func TestAClosedPipeEndsQuietly(t *testing.T) {
	path := e2e.File(t, "h.jsonl", stale["jsonl"])
	for args, code := range map[string]int{
		"check --workload register FILE":        e2e.ExitInvalid,
		"check --json --workload register FILE": e2e.ExitInvalid,
		"check --workload register FILE FILE":   e2e.ExitInvalid,
		"convert --to edn FILE":                 e2e.ExitValid,
		"list":                                  e2e.ExitValid,
		"help":                                  e2e.ExitValid,
		"version":                               e2e.ExitValid,
		"plan --seed 1 --nemesis kill":          e2e.ExitValid,
	} {
		var errOut strings.Builder
		words := strings.Fields(strings.ReplaceAll(args, "FILE", path))
		if got := root.Run(t.Context(), words, closedPipe(t), &errOut); got != code || strings.Contains(errOut.String(), "pipe") {
			t.Errorf("rift %s: exit %d, %d wanted; %q", args, got, code, errOut.String())
		}
	}
}
