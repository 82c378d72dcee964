package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/search/trial/runspec"
)

// Repeat runs a test on unmodified programs a second time, from boot, and records in the first run
// whether both were the same. It returns the difference, or "".
func (r Runner) Repeat(ctx context.Context, s runspec.Spec, run *history.Run) (difference string, err error) {
	dir, err := ScratchDir()
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	s.Test.Cluster, r.Snapshots = history.Simulated, nil
	_, err = r.simulateNative(ctx, s, dir, nil)
	if errors.Is(err, harness.ErrInterrupted) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("repeat the run: %w", err)
	}
	if difference, err = Compare(run, dir); err != nil {
		return "", err
	}
	recorded := run.Simulation
	recorded.Repeated, recorded.Difference = true, difference
	return difference, history.WriteJSON(filepath.Join(run.Dir, history.SimulationFile), recorded)
}

// FirstViolation returns when the last operation of a run's first violation began and ended, if the
// report names its operations.
func FirstViolation(run *history.Run, report checker.Report) (began, ended time.Duration, ok bool) {
	first := len(run.History)
	for _, result := range report.Results {
		for _, anomaly := range result.Anomalies {
			if result.Verdict == checker.Invalid && len(anomaly.Ops) > 0 {
				first = min(first, slices.Max(anomaly.Ops))
			}
		}
	}
	if first == len(run.History) {
		return 0, 0, false
	}
	op, later := run.History[first], run.History[first+1:]
	if at := slices.IndexFunc(later, func(e history.Op) bool { return e.Process == op.Process }); at >= 0 && op.Type == history.Invoke {
		return op.Time, later[at].Time, true
	}
	return op.Time, op.Time, true
}

// recordedFiles are the files, besides the nodes' logs, that a simulated run repeats byte for byte.
// The most informative come first.
var recordedFiles = []string{history.HistoryFile, history.EvidenceFile, history.PhasesFile, history.ViewsFile, history.ClocksFile}

// Compare compares a simulated run with its repetition in a directory. It returns where they first
// differ, in words, or "" if they do not. For unmodified programs it adds the likely cause.
func Compare(run *history.Run, dir string) (difference string, err error) {
	if run.Test.OnWasm() {
		return compareRecords(run, dir)
	}
	if difference, err = native.FirstDifference(run.Dir, dir); errors.Is(err, fs.ErrNotExist) { // the run has been thinned out
		err = nil
	}
	if difference == "" && err == nil {
		difference, err = compareRecords(run, dir)
	}
	if difference == "" || err != nil {
		return "", err
	}
	const outside = "a program reads something that the simulation does not control, such as a file of this machine that has changed, " +
		"or RDRAND, or the processor's counters from generated code"
	changed := native.Changed(run.Simulation.Depends, history.LoadSimulation(dir).Depends)
	if changed != "" {
		changed = "these have changed: " + changed
	}
	return fmt.Sprintf("%s. The likely cause: %s", difference, cmp.Or(changed, outside)), nil
}

// SameRecords reports whether a simulated run and its repetition in a directory have the same
// history, faults and logs, whatever their system calls.
func SameRecords(run *history.Run, dir string) bool {
	difference, err := compareRecords(run, dir)
	return difference == "" && err == nil
}

func compareRecords(run *history.Run, dir string) (difference string, err error) {
	files := slices.Clone(recordedFiles)
	for _, log := range run.Logs {
		files = append(files, filepath.Join(history.NodesDir, filepath.Base(log)))
	}
	for _, name := range files {
		was, err := readRecords(run.Dir, name)
		if err != nil {
			return "", err
		}
		is, err := readRecords(dir, name)
		if err != nil {
			return "", err
		}
		if line := firstDifference(was, is); line > 0 {
			return fmt.Sprintf("line %d of %s", line, name), nil
		}
	}
	return "", nil
}

// readRecords reads a file in a run directory. A missing file counts as empty.
func readRecords(dir, name string) ([]byte, error) {
	b, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("compare runs: %w", err)
	}
	return b, nil
}

// firstDifference returns the first line, from 1, in which two files differ, or 0 if they are
// equal. A masked byte equals any other, since two machines may know different secrets.
func firstDifference(a, b []byte) int {
	if bytes.Equal(a, b) {
		return 0
	}
	for line := 1; ; line++ {
		x, restX, moreX := bytes.Cut(a, []byte("\n"))
		y, restY, moreY := bytes.Cut(b, []byte("\n"))
		if !slices.EqualFunc(x, y, func(c, d byte) bool { return c == d || c == '*' || d == '*' }) || moreX != moreY {
			return line
		}
		if !moreX {
			return 0
		}
		a, b = restX, restY
	}
}
