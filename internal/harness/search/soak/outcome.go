package soak

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/judge"
	"rift/internal/harness/runspec"
	"rift/internal/harness/search/record"
	"rift/internal/harness/trial"
	"rift/reports"
	"rift/reports/store"
)

// errKilled is the error of a run that was in progress when its soak was killed.
var errKilled = errors.New("the run was killed along with the soak")

// note records the outcome of a run that has ended. If it did so before it was checked, note checks
// the history up to that point.
func (s *Soak) note(ctx context.Context, run *record.Run, e exit) {
	run.Outcome, run.Took = record.OutcomeUnmade, history.Duration(time.Since(run.Started))
	dir, loaded := e.made.Dir, cmp.Or(e.made.Run, new(history.Run))
	if dir == "" {
		dir = s.find(run)
	}
	defer func() { s.learn(run, loaded) }()
	stopped := e.err != nil && e.stopped != nil
	switch {
	case stopped:
		run.Outcome, run.Reason = record.OutcomeInterrupted, "the run was stopped as it was starting"
	case errors.Is(e.err, errKilled):
		run.Outcome, run.Reason = record.OutcomeInterrupted, e.err.Error()
		run.Took = history.Duration(lastWrite(dir, run.Started).Sub(run.Started))
	case errors.Is(e.err, trial.ErrTimeout):
		run.Reason = "the run took longer than --give-up allows, and was stopped"
	case e.err != nil:
		run.Reason = strings.Join(strings.Fields(e.err.Error()), " ")
	}
	if dir == "" {
		return
	}
	if run.Dir = filepath.Base(dir); e.made.Run == nil {
		loaded = load(dir)
	}
	if _, err := os.Stat(s.inputs(run.Number)); err == nil && loaded.Test.Command != "" {
		run.Command = loaded.Test.Command
		_ = os.RemoveAll(s.inputs(run.Number)) // it does no harm
	}
	run.Length, run.Repeated, run.Difference = history.Duration(loaded.Length()), loaded.Simulation.Repeated, loaded.Simulation.Difference
	run.Cost = history.Duration(trial.Cost(loaded))
	s.noteBoot(run, loaded)
	if len(loaded.Plan.Faults) > 0 && (run.Source == statesSource || run.Seed != runspec.BootSeed(run.Seed)) { // they were not known
		run.Faults = runspec.FaultKinds(loaded.Plan.Faults)
	}
	defer func() {
		if run.Outcome != record.OutcomeInterrupted || !errors.Is(e.stopped, errTimeUp) { // or it may be discarded
			s.addReach(run, loaded)
		}
	}()
	report, err := reports.ReadResults(dir)
	if errors.Is(err, fs.ErrNotExist) && e.err != nil {
		report, err = judgeKilled(context.WithoutCancel(ctx), dir)
	}
	switch {
	case err != nil && !stopped:
		run.Reason = strings.TrimPrefix(run.Reason+"; cannot check its history: "+err.Error(), "; ")
	case err != nil:
	case report.Verdict != checker.Invalid && e.err != nil && run.Outcome == record.OutcomeUnmade:
		// The error is more useful than the verdict. Hide the path, so that equal errors group.
		run.Reason = strings.ReplaceAll(run.Reason, dir, "RUN_DIR")
	default:
		s.noteVerdict(run, report)
		run.Failures = finding.Of(loaded, report)
	}
}

// noteVerdict records the results of a run.
func (s *Soak) noteVerdict(run *record.Run, report checker.Report) {
	run.Outcome, run.Reason, run.Violations, run.Alike = outcome(report), report.Reason, store.Violations(report), finding.Causes(report)
	for _, r := range report.Results {
		if r.Checker == "stats" {
			run.Succeeded = r.Counts["ok"]
		}
		s.Record.AddAssertions(checker.Held(r), checker.NeverHeld(r))
	}
}

// judgeKilled checks a run whose process died before doing so itself.
func judgeKilled(ctx context.Context, dir string) (checker.Report, error) {
	run, err := history.Load(dir)
	if err != nil {
		return checker.Report{}, err
	}
	w, err := runspec.FindWorkload(run.Test.Workload)
	if err != nil {
		return checker.Report{}, err
	}
	complete := slices.ContainsFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	judged, err := judge.Write(ctx, run, w, !complete)
	return judged.Report, err
}

func outcome(r checker.Report) record.Outcome {
	switch {
	case r.Verdict == checker.Invalid:
		return record.OutcomeInvalid
	case reports.Interrupted(r):
		return record.OutcomeInterrupted
	case r.Verdict == checker.Valid:
		return record.OutcomeValid
	}
	return record.OutcomeUnknown
}

// find returns a run's directory, or "" if it has created none.
func (s *Soak) find(run *record.Run) string {
	found, _ := filepath.Glob(filepath.Join(escapeGlob(s.Dir), fmt.Sprintf("*-%d", run.Seed)))
	slices.Sort(found)
	for _, dir := range found {
		began, _, _ := strings.Cut(filepath.Base(dir), "-")
		at, err := time.Parse(history.FolderTime, began)
		if err != nil || at.Before(run.Started.Truncate(time.Second)) {
			continue // an earlier run with the same seed
		}
		return dir
	}
	return ""
}

// lastWrite is when a file in the directory was last changed, and no earlier than the time given.
func lastWrite(dir string, last time.Time) time.Time {
	entries, _ := os.ReadDir(dir) // one that is gone has no files
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last
}

// escapeGlob is a pattern that matches nothing but the path.
func escapeGlob(path string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(path)
}
