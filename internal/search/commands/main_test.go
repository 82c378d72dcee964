package commands

import (
	"context"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, trial.WorkerCommand) {
		os.Exit(m.Run())
	}
	if err := trial.Serve(context.Background(), os.Stdin, os.Stdout, simulator(os.Stderr)); err != nil {
		panic(err)
	}
}

func simulator(warnings io.Writer) runner.Runner {
	return runner.Runner{Cluster: history.Simulated, Out: io.Discard, Err: warnings, Progress: io.Discard, Log: slog.Default()}
}

// A bench runs commands in one directory, on one worker.
type bench struct {
	*testing.T
	pool     *trial.Pool
	dir      string
	warnings strings.Builder
}

// newBench returns a bench in whose directory a script has run.
func newBench(t *testing.T, script string) *bench {
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	b := &bench{T: t, dir: t.TempDir()}
	b.pool = trial.NewPool(simulator(&b.warnings), trial.Limits{Jobs: 1})
	t.Cleanup(b.pool.Close)
	if out, err := exec.Command("sh", "-ec", `cd "$0"; `+script, b.dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return b
}

func (b *bench) must(err error) {
	if b.Helper(); err != nil {
		b.Fatal(err, b.warnings.String())
	}
}

// survey surveys a script. The check may be empty.
func (b *bench) survey(disk, check, script string) *Subject {
	b.Helper()
	programs, err := suite.Build(b.Context(), suite.Command{Args: []string{"sh", "-ec", script}, Dir: b.dir, Check: check}, io.Discard)
	b.must(err)
	c, err := Survey(b.Context(), b.pool, runspec.Options{Seed: 1, Disk: disk}, programs)
	if err != nil {
		b.Fatalf("%s: %v", script, err)
	}
	return c
}

func (b *bench) inMemory(t history.Test) trial.Outcome {
	b.Helper()
	made, err := b.pool.InMemory(b.Context(), trial.Trial{Test: t, HasSiblings: true})
	if err != nil {
		b.Fatalf("%q with the plan %q: %v %s", t.Exec.Args, t.Plan, err, b.warnings.String())
	}
	return made
}

// withCheck returns a test with another check, which need not pass a survey.
func withCheck(t history.Test, check string) history.Test {
	t.Exec = new(*t.Exec)
	t.Exec.Check = check
	return t
}

// printed returns the output of a check that has failed.
func printed(made trial.Outcome) string {
	return strings.Join(lists.Map(made.Report.Results[0].Anomalies, func(a checker.Anomaly) string { return strings.Join(a.Steps, "\n") }), "")
}
