package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/cmd/internal/dev/soakuntil"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/reports"
)

// stallTime is the CPU time after which a run has stalled. Most take a few seconds.
const stallTime = 25 * time.Second

func (b bench) soak(ctx context.Context, s search) (soaked, error) {
	return step(ctx, b, s, func(store string) (soaked, time.Duration, error) {
		w := watcher{search: s, dir: filepath.Join(store, "soak"), seen: make(map[int]bool)}
		w.Infected, w.Reached = make(map[string]int), make(map[string]int)
		// On a busy machine, the default hour may have less CPU time than the limit.
		args := []string{b.server.system, "--cluster", "sim", "--seed", fmt.Sprint(s.Seed), "--time", "1000h", "--set", setting(s.On)}
		err := soakuntil.Soak{Rift: b.program, Dir: w.dir, Args: args}.Run(ctx, w.enough)
		if errors.Is(err, soakuntil.ErrGaveUp) && w.Valid > 0 {
			err = nil // the system can run, so this is a miss
		} else if errors.Is(err, soakuntil.ErrGaveUp) && len(s.On) > 1 { // each of them starts alone
			if err, w.Blocking = nil, w.lastInfected(); len(w.Blocking) == 0 {
				w.Blocking = s.On
			}
		}
		if f := w.Failure; f != nil && f.Stalled {
			if ids := w.lastInfected(); len(ids) > 0 { // else it has left no logs
				f.Infected = ids
			}
		}
		return w.soaked, w.CPU, errors.Join(err, w.clean())
	})
}

// A watcher follows a soak.
type watcher struct {
	search
	soaked
	dir   string
	seen  map[int]bool  // the runs that have ended
	ended time.Duration // when the last of them did
}

// enough records the runs that have ended, and reports whether the soak is over.
func (w *watcher) enough(runs []reports.SoakRun, cpu time.Duration) bool {
	if w.CPU = cpu; cpu > w.Limit {
		return true
	}
	for _, run := range runs {
		if !run.Ended() || w.seen[run.Number] {
			continue
		}
		dir := filepath.Join(w.dir, run.Dir)
		infected := logged(dir, infectedLine)
		if broken := breaksPromise(run); broken || len(run.Suspicions) > 0 && run.Dir != "" {
			if !broken {
				run.Reason = "Suspicion: " + run.Suspicions[0].Summary
			}
			w.Failure = &failure{Command: run.Command, Dir: dir, Reason: run.Reason, CPU: cpu - w.ended, Infected: infected}
			return true
		}
		w.seen[run.Number], w.ended = true, cpu
		if run.Outcome == reports.OutcomeValid {
			w.Valid++
		} else {
			w.Unknown++
		}
		for _, id := range logged(dir, reachedLine) {
			w.Reached[id]++
		}
		for _, id := range infected {
			w.Infected[id]++
		}
	}
	if !w.Patient && cpu-w.ended > stallTime && len(runs) > 0 && !runs[len(runs)-1].Ended() {
		w.Failure = &failure{Command: runs[len(runs)-1].Command, Stalled: true, Infected: w.On}
	}
	return w.Failure != nil
}

// lastInfected returns the mutants that were infected in the run that the soak's end has
// interrupted.
func (w *watcher) lastInfected() []string {
	runs, _ := filepath.Glob(filepath.Join(w.dir, "*", history.NodesDir)) // their names begin with the time
	if len(runs) == 0 {
		return nil
	}
	return logged(filepath.Dir(runs[len(runs)-1]), infectedLine)
}

// breaksPromise reports whether a run is invalid, other than after faults for which the system file
// promises nothing.
func breaksPromise(run reports.SoakRun) bool {
	failures := run.Failures
	for i := range failures {
		if run.Failures = failures[i : i+1]; !ledger.HasUnpromised(run) {
			return run.Outcome == reports.OutcomeInvalid
		}
	}
	return run.Outcome == reports.OutcomeInvalid && len(failures) == 0
}

// clean removes what is not needed to repeat the soak's failure.
func (w *watcher) clean() error {
	if w.Failure == nil {
		return os.RemoveAll(filepath.Dir(w.dir))
	}
	entries, err := os.ReadDir(w.dir)
	for _, entry := range entries {
		path := filepath.Join(w.dir, entry.Name())
		if entry.IsDir() && path != w.Failure.Dir && !strings.Contains(w.Failure.Command, path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}
