package soak

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
)

// A standIn is a subject whose runs need no worker. Each has its number as its seed.
type standIn struct {
	program  string // its only file; may be empty
	opening  bool
	files    int // that each run writes
	required []string
	rechecks []Recheck
	// run returns the name of the test that fails in a run, if any. It may be nil.
	run func(ctx context.Context, number int) (string, error)

	dir string
}

func (s *standIn) Build(context.Context) (files, facts []string) {
	return strings.Fields(s.program), nil
}

func (s *standIn) Sources() []Source               { return []Source{{Share: 1, Opening: s.opening, Next: s.next}} }
func (s *standIn) Again(r ledger.Run) (Run, error) { return s.next(r.Number) }
func (s *standIn) Owed(int) (Run, error)           { return Run{}, ErrNoRun }

func (s *standIn) Begin(k *Soak) (Plan, error) {
	s.dir = k.Dir
	runOf := func(t history.Test) (Run, error) { return s.next(int(t.Seed)) }
	return Plan{Required: s.required, Rechecks: s.rechecks, RunOf: runOf}, nil
}

// Examine lets each run show its own number.
func (s *standIn) Examine(trial.Outcome) func(*ledger.Run) {
	return func(r *ledger.Run) { r.Showed = []string{fmt.Sprint(r.Number)} }
}

func (s *standIn) next(number int) (Run, error) {
	test := history.Test{Cluster: history.Simulated, Seed: int64(number)}
	return Run{Test: test, Do: func(ctx context.Context, _ *trial.Pool, _ trial.Trial) (made trial.Outcome, err error) {
		result, failed := checker.Result{Checker: finding.TestsChecker, Category: verdict.Command, Verdict: checker.Valid}, ""
		if s.run != nil {
			failed, err = s.run(ctx, number)
		}
		if err != nil {
			return made, err
		}
		if failed != "" {
			result.Verdict, result.Anomalies = checker.Invalid, []checker.Anomaly{{Kind: finding.FlakyTest, Quote: failed}}
		}
		made.Dir, made.Report = filepath.Join(s.dir, fmt.Sprint("run", number)), checker.NewReport([]checker.Result{result}, nil)
		made.Run, err = &history.Run{Test: test}, os.MkdirAll(made.Dir, 0o755)
		for i := range s.files {
			err = errors.Join(err, os.WriteFile(filepath.Join(made.Dir, fmt.Sprint(i)), []byte("x"), 0o644))
		}
		return made, err
	}}, nil
}

func newSoak(t testing.TB, subject Subject, runs, jobs int) *Soak {
	log, dir := slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "night")
	p := trial.NewPool(runner.Runner{Cluster: history.Simulated, Out: io.Discard, Progress: io.Discard, Log: log}, trial.Limits{Jobs: jobs})
	t.Cleanup(p.Close)
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return &Soak{Subject: subject, Dir: dir, Pool: p, Log: log, Limits: Limits{Keep: 20, Size: math.MaxInt64}, Record: &ledger.Soak{Version: ledger.Version, Wanted: runs}}
}

// resumed returns a soak as its directory has it.
func resumed(t testing.TB, s *Soak) *Soak {
	t.Helper()
	r, err := ledger.Read(s.Dir)
	if err != nil {
		t.Fatal(err)
	}
	return &Soak{Subject: s.Subject, Dir: s.Dir, Pool: s.Pool, Log: s.Log, Limits: s.Limits, Record: r}
}

func work(t testing.TB, s *Soak) *ledger.Soak {
	t.Helper()
	if err := s.Work(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s.Record
}

// everyTenth fails a test in every tenth run.
func everyTenth(_ context.Context, number int) (string, error) {
	return map[int]string{0: "often"}[number%10], nil
}
