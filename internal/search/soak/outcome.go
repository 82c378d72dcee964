package soak

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/reports"
	"rift/reports/store"
)

// errKilled is the error of a run that was in progress when its soak was killed.
var errKilled = errors.New("the run was killed along with the soak")

// Runs that pass in memory end by the hundred each second. So only some of them cause a review, and
// only the first are printed.
const reviewEvery, maxPrinted = 64, 1000

// finish reads a run that has ended, and returns the function that records it.
func (s *Soak) finish(ctx context.Context, run ledger.Run, t trial.Trial, made trial.Outcome, failed error) func() error {
	suspected := made.Suspected
	if made = s.note(ctx, &run, made, failed); suspected && run.Outcome != ledger.OutcomeInvalid {
		run.Incomplete, run.Reason = true, "it failed in memory, and no run from boot has confirmed that"
	}
	learn, reads, timeUp := s.Subject.Examine(made), Reads(made.Run), errors.Is(ctx.Err(), context.DeadlineExceeded)
	lines := finding.Lines(made.Run, made.Report)
	return func() error {
		s.running--
		if s.errors++; run.Outcome != ledger.OutcomeUnmade {
			s.errors = 0
		}
		if run.Outcome == ledger.OutcomeInterrupted && s.seemsToHang(run) {
			run.Incomplete, run.Reason = true, "it seemed to hang when it was stopped"
		}
		for _, r := range made.Report.Results {
			s.Record.AddAssertions(checker.Held(r), checker.NeverHeld(r))
		}
		learn(&run)
		s.keepEvidence(&run)
		ledger.KeepClues(s.Record, &run, made.Run, lines)
		if t.Repeat.Later && failed == nil && s.hasNewSymptom(run) {
			t.Repeat.Of, run.Unconfirmed = trial.Unconfirmed{Dir: made.Dir, Restored: made.Restored}, made.Restored
			s.repeats = append(s.repeats, repeat{run.Number, t})
		} else {
			s.addSymptoms(run)
		}
		cutShort := timeUp && run.Outcome == ledger.OutcomeInterrupted && !run.Incomplete
		if cutShort || s.Limits.DropValid && run.Outcome == ledger.OutcomeValid && run.Difference == "" {
			s.remove([]ledger.Run{run})
			run.Dir, run.Size = "", 0
		} else if run.Dir != "" && s.isLatest(run) {
			s.latest = s.folder(&run)
		}
		err := errors.Join(s.addFiles(reads), s.ledger.Append(ledger.Entry{Run: &run}))
		routine := made.Dir == "" && run.Outcome == ledger.OutcomeValid
		if !routine || s.Record.Counts.Valid%reviewEvery == 0 {
			s.unreviewed++
		}
		if !cutShort && !s.isQuiet(run) && (!routine || s.Record.Counts.Valid <= maxPrinted) {
			s.printRun(&run)
		}
		return err
	}
}

// keepEvidence reduces a run's Showed to what counts, and what the soak still lacks.
func (s *Soak) keepEvidence(run *ledger.Run) {
	run.Showed = slices.Compact(slices.Sorted(slices.Values(slices.DeleteFunc(run.Showed, func(name string) bool {
		return !ledger.Checked(*run) || ledger.HasUnpromised(*run) || !ledger.Lacks(s.Record, name)
	}))))
}

func (s *Soak) addSymptoms(run ledger.Run) {
	for _, f := range run.Failures {
		if !run.Unconfirmed {
			s.symptoms = lists.AddOnce(s.symptoms, f.Symptom)
		}
	}
}

// note fills in the entry of a run that has ended, and returns as much of the run as there is. If
// it has failed to finish, note checks its history, but accepts only a violation as a verdict.
func (s *Soak) note(ctx context.Context, run *ledger.Run, made trial.Outcome, failed error) trial.Outcome {
	if failed != nil {
		made = salvage(context.WithoutCancel(ctx), cmp.Or(made.Dir, s.find(run)))
	}
	if !s.Record.IsSearch() {
		made.Report = judge.ForSoak(made.Report, s.Record.IsGate())
	}
	report, loaded := made.Report, made.Run
	run.Outcome, run.Reason, run.Took = outcome(report, failed), report.Reason, history.Duration(time.Since(run.Started))
	if errors.Is(failed, errKilled) {
		run.Took = history.Duration(lastWrite(made.Dir, run.Started).Sub(run.Started))
	}
	if failed != nil && run.Outcome != ledger.OutcomeInvalid {
		// Hide the path, so that equal errors group.
		run.Reason = strings.ReplaceAll(strings.Join(strings.Fields(failed.Error()), " "), cmp.Or(made.Dir, "RUN_DIR"), "RUN_DIR")
		if errors.Is(failed, trial.ErrTimeout) {
			run.Reason = "the run took longer than --give-up allows, and was stopped"
			if run.Simulated {
				run.Reason += "; the program may be in an endless loop"
			}
		}
	}
	run.Suspicions = report.Suspicions
	if run.Exercised = nil; failed == nil && run.Outcome != ledger.OutcomeUnmade {
		run.Exercised = report.Exercised()
	}
	if made.Dir == "" {
		if failed == nil {
			run.Length, run.Cost = history.Duration(loaded.Length()), history.Duration(trial.Cost(loaded))
		}
		return made
	}
	run.Command = cmp.Or(loaded.Test.Command, run.Command)
	run.Length, run.Repeated, run.Difference = history.Duration(loaded.Length()), loaded.Simulation.Repeated, loaded.Simulation.Difference
	run.Violations, run.Alike, run.Failures = store.Violations(report), finding.Causes(report), finding.Of(loaded, report)
	run.Dir, run.Cost, run.Incomplete = filepath.Base(made.Dir), history.Duration(trial.Cost(loaded)), finding.HasMore(report) || judge.WasCut(report)
	if run.Size, run.Misbehaviour = s.size(run), nil; run.Outcome == ledger.OutcomeUnknown {
		run.Misbehaviour = finding.Misbehaviour(loaded, report)
	}
	run.Succeeded = lists.First(report.Results, func(r checker.Result) bool { return r.Checker == "stats" }).Counts["ok"]
	return made
}

// noteTrial records a trial of a job. If a test fails there for the first time, it gets a run.
func (s *Soak) noteTrial(j job, t trial.Trial, made trial.Outcome, failed error) error {
	e := ledger.Entry{Trial: new(TrialOf(j.purpose, t, made, failed))}
	e.Trial.Run, e.Trial.Build = j.of.Number, j.of.Build
	for _, symptom := range finding.Symptoms(made.Report) {
		if symptom.IsTest() && !slices.ContainsFunc(s.symptoms, symptom.Like) && !slices.Contains(s.Record.Sighted, symptom.FullDetail()) {
			e.Sighted = append(e.Sighted, symptom.FullDetail())
		}
	}
	if len(e.Sighted) > 0 {
		s.plan.First = append(s.plan.First, Run{Test: t.Test, Confirms: e.Sighted})
	}
	return s.ledger.Append(e)
}

// TrialOf returns the ledger's entry for a trial that has ended.
func TrialOf(purpose string, t trial.Trial, made trial.Outcome, failed error) ledger.Trial {
	symptoms := lists.Map(finding.Symptoms(made.Report), finding.Symptom.String)
	return ledger.Trial{Purpose: purpose, Seed: t.Test.Seed, Outcome: outcome(made.Report, failed), Symptoms: symptoms}
}

// salvage reads as much of a run directory as it can, and checks the run if its worker has not.
func salvage(ctx context.Context, dir string) trial.Outcome {
	if dir == "" {
		return trial.Outcome{Run: new(history.Run)}
	}
	run, unreadable := history.Load(dir)
	report, unchecked := reports.ReadResults(dir)
	if unreadable != nil {
		run = history.LoadRecords(dir)
	} else if w, err := runspec.FindWorkload(run.Test.Workload); err == nil && unchecked != nil {
		complete := slices.ContainsFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
		checked, _ := judge.Write(ctx, run, w, !complete) // it then has no verdict
		report = checked.Report
	}
	return trial.Outcome{Dir: dir, Run: run, Report: report, Tests: judge.Tests(run)}
}

func outcome(r checker.Report, failed error) ledger.Outcome {
	switch {
	case r.Verdict == checker.Invalid:
		return ledger.OutcomeInvalid
	case errors.Is(failed, errKilled), errors.Is(failed, harness.ErrInterrupted):
		return ledger.OutcomeInterrupted
	case failed != nil, reports.Interrupted(r): // the soak has not asked for that
		return ledger.OutcomeUnmade
	case r.Verdict == checker.Valid:
		return ledger.OutcomeValid
	}
	return ledger.OutcomeUnknown
}

// find returns a run's directory, or "" if it has created none.
func (s *Soak) find(run *ledger.Run) string {
	found, _ := filepath.Glob(filepath.Join(escapeGlob(s.Dir), fmt.Sprintf("*-%d", run.Seed)))
	slices.Sort(found)
	for _, dir := range found {
		began, _, _ := strings.Cut(filepath.Base(dir), "-")
		at, err := time.Parse(history.FolderTime, began)
		if err == nil && !at.Before(run.Started.Truncate(time.Millisecond)) && (run.Key == "" || run.Key == Key(history.LoadRecords(dir).Test)) {
			return dir // the others only have the same seed
		}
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
