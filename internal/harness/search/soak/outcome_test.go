package soak

import (
	"context"
	"errors"
	"testing"

	"rift/reports"
)

func TestARunThatIsStoppedAsItStartsIsInterrupted(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	s, run := &Soak{Dir: t.TempDir(), Record: &reports.Soak{}}, reports.SoakRun{}
	if s.note(ctx, &run, runProcess(ctx, Request{})); run.Outcome != reports.OutcomeInterrupted {
		t.Errorf("its outcome is %s: %s", run.Outcome, run.Reason)
	}
}

func TestTheReasonOfAnUnmadeRunIsItsError(t *testing.T) {
	for stderr, want := range map[string]string{
		"rift: warning: slow\nrift: no port\n":                                         "no port",
		"rift: invalid --cluster\nrift: see `bin/rift help run` and `bin/rift list`\n": "invalid --cluster",
		"rift: disk full\nrift: free some space, or use --store\n":                     "disk full",
		"": "exit status 3",
	} {
		if got := unmadeReason(stderr, errors.New("exit status 3")); got != want {
			t.Errorf("the reason of %q is %q, want %q", stderr, got, want)
		}
	}
}
