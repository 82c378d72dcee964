// Package soakuntil runs a soak until it has found what a measurement is looking for.
package soakuntil

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"rift/cmd/internal/dev/tool"
	"rift/reports"
)

// Run starts or resumes the soak in a directory, and stops it as soon as one of its invalid runs is
// wanted. It returns the soak's runs up to and including that one, or else all of them. The soak
// has one job, so that their times add up. [CPU] returns what they have cost.
func Run(ctx context.Context, rift, dir string, args []string, wanted func(reports.SoakRun) bool) (runs []reports.SoakRun, found bool, err error) {
	state := func() (done bool) {
		record, err := reports.ReadSoak(dir)
		if err != nil {
			return false // it has not begun
		}
		at := slices.IndexFunc(record.Runs, func(r reports.SoakRun) bool { return r.Outcome == reports.OutcomeInvalid && wanted(r) })
		if runs, found = record.Runs, at >= 0; found {
			runs = runs[:at+1]
		}
		return record.State == reports.SoakDone
	}
	if state(); found {
		return runs, true, nil
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := tool.Command(running, rift, append([]string{"soak", "--resume", "--jobs", "1", "--store", filepath.Dir(dir), "--name", filepath.Base(dir)}, args...)...)
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err != nil {
		return nil, false, err
	}
	if err := cmd.Start(); err != nil {
		return nil, false, err
	}
	last, used := "", readUsage(dir)
	before := used.Total
	for lines := bufio.NewScanner(out); lines.Scan(); last = lines.Text() {
		if state(); found {
			stop()
		}
		_ = used.update(dir, runs, before+processCPU(strconv.Itoa(cmd.Process.Pid))) // the last one reports errors
	}
	err = cmd.Wait()
	if done := state(); done || found {
		return runs, found, used.update(dir, runs, before+cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
	}
	return runs, false, cmp.Or(ctx.Err(), fmt.Errorf("the soak in %s ended early: %w: %s", dir, err, last))
}
