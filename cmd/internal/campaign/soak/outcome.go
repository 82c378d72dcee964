package soak

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/reports"
	"rift/reports/store"
)

// errKilled is the error of a run that was killed with its soak.
var errKilled = errors.New("the run was killed along with the soak")

// exitFailed is the exit code of a test that could not run.
const exitFailed = 3

// note records the outcome of a run whose process has exited, given its standard error and its
// error. If the run exited before it was checked, note checks the history up to that point.
func (s *Soak) note(ctx context.Context, run *reports.SoakRun, stderr string, failed error) {
	run.Outcome, run.Took = reports.OutcomeUnmade, history.Duration(time.Since(run.Started))
	dir, last := s.find(run)
	loaded := new(history.Run)
	defer func() { s.Enumeration.learn(run, loaded) }()
	if errors.Is(failed, errKilled) {
		run.Outcome = reports.OutcomeInterrupted
		run.Took = history.Duration(max(0, last.Sub(run.Started)))
	}
	run.Reason = unmadeReason(stderr, failed)
	stopped := failed != nil && ctx.Err() != nil
	if stopped {
		run.Outcome, run.Reason = reports.OutcomeInterrupted, "the soak was stopped as the run was starting"
	}
	if dir == "" {
		return
	}
	run.Dir = filepath.Base(dir)
	loaded = load(dir)
	s.addReach(run.Number, loaded)
	report, err := reports.ReadResults(dir)
	if errors.Is(err, fs.ErrNotExist) && failed != nil {
		report, err = judgeKilled(context.WithoutCancel(ctx), dir)
	}
	if err != nil {
		if !stopped {
			run.Reason = strings.TrimSpace(run.Reason + "; cannot check its history: " + err.Error())
		}
		return
	}
	if exit := new(exec.ExitError); errors.As(failed, &exit) && exit.ExitCode() == exitFailed && report.Verdict != checker.Invalid {
		// The error is more useful than the verdict. Hide the path, so that equal errors group.
		run.Reason = strings.ReplaceAll(run.Reason, dir, "RUN_DIR")
		return
	}
	run.Reason, run.Violations = report.Reason, store.Violations(report)
	run.Alike = alike(report)
	for _, r := range report.Results {
		if r.Checker == "stats" {
			run.Succeeded = r.Counts["ok"]
		}
		s.Record.AddAssertions(checker.Held(r), checker.NeverHeld(r))
	}
	run.Outcome = outcome(report)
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

func outcome(r checker.Report) reports.SoakOutcome {
	switch {
	case r.Verdict == checker.Invalid:
		return reports.OutcomeInvalid
	case reports.Interrupted(r):
		return reports.OutcomeInterrupted
	case r.Verdict == checker.Valid:
		return reports.OutcomeValid
	}
	return reports.OutcomeUnknown
}

// advice matches the lines that follow an error, such as a pointer to the help.
var advice = regexp.MustCompile(`(?m)^rift: (see .* and .* list.|free some space, .*)$`)

// unmadeReason returns the error that a run's process reported.
func unmadeReason(stderr string, failed error) string {
	stderr = advice.ReplaceAllString(stderr, "")
	if at := strings.LastIndex(stderr, "rift: "); at >= 0 {
		return strings.Join(strings.Fields(stderr[at+len("rift: "):]), " ")
	}
	if failed != nil {
		return failed.Error()
	}
	return "the run exited without an error message"
}

// find returns a run's directory, or "" if it has created none, and when it was last written to.
func (s *Soak) find(run *reports.SoakRun) (dir string, last time.Time) {
	found, _ := filepath.Glob(filepath.Join(escapeGlob(s.Dir), fmt.Sprintf("*-%d", run.Seed)))
	slices.Sort(found)
	for _, dir := range found {
		began, _, _ := strings.Cut(filepath.Base(dir), "-")
		at, err := time.Parse(history.FolderTime, began)
		if err != nil || at.Before(run.Started.Truncate(time.Second)) {
			continue // an earlier run with the same seed
		}
		return dir, lastWrite(dir, run.Started)
	}
	return "", run.Started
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
