package soak

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
)

// precedingSource is the source of [Soak.Preceding].
const precedingSource = "rift run"

// FindPreceding returns the directory of the run that a gate in dir continues, or "". That is the
// latest run in the results directory, if it has the gate's name, seed, system and planted bugs,
// and no earlier gate has seen it.
func FindPreceding(dir string, o runspec.Options) string {
	target, err := os.Readlink(filepath.Join(filepath.Dir(dir), "latest"))
	if err != nil || filepath.Dir(target) != filepath.Base(dir) {
		return ""
	}
	found := filepath.Join(dir, filepath.Base(target))
	t := history.LoadRecords(found).Test
	if t.Seed != o.Seed || t.System != o.System || !slices.Equal(t.Bugs, o.Bugs) {
		return ""
	}
	if earlier, err := ledger.Read(dir); !errors.Is(err, fs.ErrNotExist) && (err != nil || t.Started.Before(earlier.Updated)) {
		return ""
	}
	return found
}

// addPreceding records [Soak.Preceding] as the first run. The verdict then needs that of the run.
func (s *Soak) addPreceding(ctx context.Context) error {
	made := salvage(ctx, s.Preceding)
	t := made.Run.Test
	run := Run{Test: t, Source: precedingSource, Deployment: t.System, Faults: runspec.FaultKinds(made.Run.Plan.Faults)}.Entry(1)
	run.Command, run.Started, run.Build = t.Command, t.Started, s.Record.Build.Digest
	s.note(ctx, &run, made, nil)
	s.Subject.Examine(made)(&run)
	s.keepEvidence(&run)
	s.addSymptoms(run)
	run.Took, run.Incomplete = run.Length, run.Incomplete || !ledger.Checked(run)
	if run.Simulated {
		run.Took = history.Duration(lastWrite(made.Dir, t.Started).Sub(t.Started).Round(time.Millisecond))
		s.Record.LeftOut = append(s.Record.LeftOut, shell.Advice("Real nodes: even the first run was simulated. `rift doctor` shows whether this machine can run them."))
	}
	s.Record.Wanted, s.Record.Worked = s.Record.Wanted+1, run.Took
	return s.ledger.Append(ledger.Entry{Run: &run})
}

// isLatest reports whether a run that has just ended becomes the latest in the results directory.
// In a gate, only the first that has failed does, whichever has ended first.
func (s *Soak) isLatest(run ledger.Run) bool {
	return !s.Record.IsGate() || run.Outcome == ledger.OutcomeInvalid && !slices.ContainsFunc(s.Record.Runs, func(other ledger.Run) bool {
		return other.Number < run.Number && other.Outcome == ledger.OutcomeInvalid
	})
}
