package judge

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/diskmodel"
	"rift/internal/history/testlog"
	"rift/internal/search/trial/runspec"
	"rift/reports"
	"rift/reports/store"
	"rift/workloads"
)

// Outcome is a checked run.
type Outcome struct {
	Dir    string
	Run    *history.Run
	Report checker.Report
	Tests  testlog.Log // see [Tests]; only the outcome of a trial has it
	// Restored means that the run has begun at a snapshot, and has not been repeated from boot.
	Restored bool
	// Suspected means that the run has failed in memory, and no run from boot has confirmed that.
	Suspected bool
	// Listings has the crash states of a command, if its trial has asked for them.
	Listings []*diskmodel.Listing
}

// Print prints the outcome, and the path of its report if it has a run directory.
func (o Outcome) Print(out io.Writer) error { return o.print(out, reports.Text) }

// PrintBriefly is like Print, but fits a violation on one screen.
func (o Outcome) PrintBriefly(out io.Writer) error {
	if o.Report.Verdict != checker.Invalid {
		return o.Print(out)
	}
	return o.print(out, reports.Summary)
}

func (o Outcome) print(out io.Writer, f reports.Format) error {
	if out == io.Discard { // as in a worker; the text takes as long as the report
		return nil
	}
	if err := f.Write(out, o.Run, o.Report); err != nil || o.Dir == "" {
		return err
	}
	_, err := fmt.Fprintln(out, "report", filepath.Join(o.Dir, history.ReportFile))
	return err
}

// Folder checks a run directory with the run's own workload, and writes the results and reports to
// it.
func Folder(ctx context.Context, dir string, interrupted bool) (Outcome, error) {
	return folder(ctx, dir, ending{interrupted: interrupted})
}

// Unstarted writes the reports of a run that failed before its main phase, with the cause as the
// reason, so that a CI job has a summary to show. It reports whether dir holds such a run.
func Unstarted(ctx context.Context, dir string, cause error) (bool, error) {
	run, err := history.Load(dir)
	if err != nil || len(run.Phases) == 0 || slices.ContainsFunc(run.Phases, func(p history.Phase) bool { return p.Name == history.MainPhase }) {
		return false, nil
	}
	_, err = folder(ctx, dir, ending{failure: cause})
	return true, err
}

// An ending says why a run stopped early, if it did.
type ending struct {
	interrupted bool
	failure     error // kept it from starting
}

func folder(ctx context.Context, dir string, end ending) (Outcome, error) {
	release, err := store.Hold(dir)
	if err != nil {
		return Outcome{}, err
	}
	defer release()
	run, err := history.Load(dir)
	if err != nil {
		return Outcome{}, err
	}
	w, err := runspec.FindWorkload(run.Test.Workload)
	if err != nil {
		return Outcome{}, err
	}
	return write(ctx, run, w, end)
}

// Write checks a loaded run, and writes the results and reports to its directory.
func Write(ctx context.Context, run *history.Run, w workloads.Workload, interrupted bool) (Outcome, error) {
	return write(ctx, run, w, ending{interrupted: interrupted})
}

func write(ctx context.Context, run *history.Run, w workloads.Workload, end ending) (Outcome, error) {
	var notes []string
	if end.interrupted {
		notes = append(notes, reports.InterruptedNote)
	}
	report := Run(ctx, run, w, notes...)
	if end.failure != nil && report.Verdict != checker.Invalid {
		report.Reason = "The test could not run: " + end.failure.Error()
	}
	if err := ctx.Err(); err != nil {
		return Outcome{}, fmt.Errorf("check interrupted; %s is unchanged: %w", run.Dir, err)
	}
	if err := writeRan(run); err != nil {
		return Outcome{}, err
	}
	if err := reports.Write(run.Dir, run, report); err != nil {
		return Outcome{}, err
	}
	return Outcome{Dir: run.Dir, Run: run, Report: report}, store.WriteSummary(run, report)
}

// Refresh writes the reports of a run again, after its directory has changed. It checks the run
// only if that has not been done.
func Refresh(ctx context.Context, run *history.Run) error {
	report, err := reports.ReadResults(run.Dir)
	if err != nil {
		_, err = Folder(ctx, run.Dir, false)
		return err
	}
	if err := reports.Write(run.Dir, run, report); err != nil {
		return err
	}
	return store.WriteSummary(run, report)
}

// writeRan writes the run's faults, with the targets they hit, to its directory as a plan.
func writeRan(run *history.Run) error {
	head := fmt.Sprintf("# The faults of %s with the targets they hit, as a plan; seed %d.\n", filepath.Base(run.Dir), run.Plan.Seed)
	if length := runspec.RanLength(run); runspec.WaitsForFailover(run.Plan.Faults) {
		head += fmt.Sprintf("# Their times include the waits for failovers, so they need --time %s.\n", length)
	}
	return history.WriteFile(filepath.Join(run.Dir, history.RanFile), []byte(head+runspec.RanPlan(run)))
}
