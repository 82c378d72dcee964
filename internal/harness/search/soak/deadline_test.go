package soak

import (
	"context"
	"encoding/json"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
)

// hangVariable makes a worker ignore its requests until it is interrupted.
const hangVariable = "RIFT_TEST_WORKER_HANGS"

func hang() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	_ = json.NewDecoder(os.Stdin).Decode(new(trial.Trial))
	<-ctx.Done()
}

func TestARunIsStoppedWhenTheTimeIsUp(t *testing.T) {
	t.Setenv(hangVariable, "yes")
	for name, tt := range map[string]struct {
		usual time.Duration // for a run
		want  record.Counts
	}{
		"it is discarded":                {time.Hour, record.Counts{Valid: 1}},
		"unless it is suspiciously slow": {time.Nanosecond, record.Counts{Valid: 1, Interrupted: 1}},
	} {
		begun := 0
		s := &Soak{
			Dir: t.TempDir(), Pool: newPool(t, 1),
			Record: &record.Soak{Version: record.Version, Time: history.Duration(time.Millisecond), Runs: []record.Run{
				{Number: 1, Outcome: record.OutcomeValid, Took: history.Duration(tt.usual)},
			}},
			Sources: []Source{{Weight: 1, Run: func(int) (Run, error) {
				begun++
				return Run{Test: history.Test{Cluster: history.Simulated}}, nil
			}}},
		}
		if err := s.Work(t.Context()); err != nil || begun != 1 || s.Record.Counts != tt.want || s.Record.State != record.Done {
			t.Errorf("%s: %d runs began, and the soak is %s with %v (%v)", name, begun, s.Record.State, s.Record.Counts, err)
		}
	}
}
