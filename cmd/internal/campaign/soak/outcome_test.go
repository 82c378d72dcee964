package soak

import (
	"context"
	"testing"

	"rift/reports"
)

func TestARunThatIsStoppedAsItStartsIsInterrupted(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	s, run := &Soak{Dir: t.TempDir(), Record: &reports.Soak{}}, reports.SoakRun{}
	stderr, err := makeRun(ctx, nil, endTime)
	if s.note(ctx, &run, stderr, err); run.Outcome != reports.OutcomeInterrupted {
		t.Errorf("its outcome is %s: %s", run.Outcome, run.Reason)
	}
}
