package soak

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/harness/runner"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
)

// TestMain plays a worker if a test has started this program as one.
func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, trial.WorkerCommand) {
		os.Exit(m.Run())
	}
	if os.Getenv(hangVariable) != "" {
		hang()
		return
	}
	_ = trial.Serve(context.Background(), os.Stdin, os.Stdout, runner.Runner{})
}

func newPool(t *testing.T, jobs int) *trial.Pool {
	p := trial.NewPool(runner.Runner{Cluster: history.Simulated, Out: io.Discard, Progress: io.Discard, Log: slog.Default()}, trial.Limits{Jobs: jobs})
	t.Cleanup(p.Close)
	return p
}

func TestARunThatIsStoppedAsItStartsIsInterrupted(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	s, run := &Soak{Dir: t.TempDir(), Record: &record.Soak{}}, record.Run{}
	if s.note(ctx, &run, exit{err: ctx.Err(), stopped: ctx.Err()}); run.Outcome != record.OutcomeInterrupted {
		t.Errorf("its outcome is %s: %s", run.Outcome, run.Reason)
	}
}

func TestASearchRunsTheSeedsThatItsRecordLacks(t *testing.T) {
	s := &Soak{
		Dir: t.TempDir(), Pool: newPool(t, 2),
		Record: &record.Soak{Seeds: "1..5", Wanted: 5, Runs: []record.Run{
			{Number: 2, Seed: 2, Outcome: record.OutcomeValid}, {Number: 3, Seed: 3, Outcome: record.OutcomeValid}, {Number: 5, Seed: 5, Outcome: record.OutcomeValid},
		}},
		Sources: []Source{{Run: func(n int) (Run, error) {
			return Run{Test: history.Test{Workload: "no-such", Seed: int64(n), Cluster: history.Simulated}}, nil
		}}},
	}
	if err := s.Work(t.Context()); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range s.Record.Runs {
		got = append(got, fmt.Sprint(r.Seed, " ", r.Outcome))
	}
	if want := []string{"1 unmade", "2 valid", "3 valid", "4 unmade", "5 valid"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if files, _ := os.ReadDir(s.Dir); len(files) > 0 || !strings.Contains(s.Record.Reason, "2 seeds did not run to the end") {
		t.Errorf("it has left %v, and says: %s", files, s.Record.Reason)
	}
}
