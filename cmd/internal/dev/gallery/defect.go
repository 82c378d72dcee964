package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/cmd/internal/dev/soakuntil"
	"rift/harness/history"
	"rift/internal/harness/finding"
	"rift/internal/harness/repro/fix"
	"rift/reports"
)

const (
	// maxRejected is after how many runs that also fail with the fix a search gives up.
	maxRejected = 20
	// fixTime limits the test of a fix. An interrupted test reports what it has seen so far.
	fixTime = 10 * time.Minute
)

// findDefect searches for a defect in the simulation. A run with its symptom does not count if the
// release with the fix fails in the same way, since it then shows another bug.
func findDefect(ctx context.Context, b bug) (r result, err error) {
	var rejected []int
	wanted := func(run reports.SoakRun) bool { return b.shownBy(run) && !slices.Contains(rejected, run.Number) }
	for len(rejected) < maxRejected {
		soakDir, runs, found, err := soak(ctx, b.Flags, history.Simulated, wanted, *limit)
		if err != nil {
			return r, err
		}
		if !found {
			_, r.took = soakuntil.CPU(soakDir, 0)
			break
		}
		run := runs[len(runs)-1]
		r.took, _ = soakuntil.CPU(soakDir, run.Number)
		if b.Fix == "" {
			return result{found: true, took: r.took, checked: "no release has a fix"}, nil
		}
		tested, err := testFix(ctx, b, soakDir, run)
		if err != nil {
			return r, err
		}
		if checked, same := describeFix(b, tested); !same {
			return result{found: true, took: r.took, checked: checked}, nil
		}
		rejected = append(rejected, run.Number)
	}
	if len(rejected) > 0 {
		r.checked = fmt.Sprintf("runs with the symptom that also fail with the fix: %d", len(rejected))
	}
	return r, nil
}

// testFix tests a bug's fix on a run that has its symptom. It saves the result for a gallery that
// is resumed.
func testFix(ctx context.Context, b bug, soakDir string, run reports.SoakRun) (tested fix.Result, err error) {
	saved := filepath.Join(soakDir, fmt.Sprintf("fix-%s-%d.json", b.Name, run.Number))
	if text, err := os.ReadFile(saved); err == nil && json.Unmarshal(text, &tested) == nil {
		return tested, nil
	}
	store, runDir := filepath.Join(*dir, "fixes", b.Name), filepath.Join(soakDir, run.Dir)
	tested, err = replayFix(ctx, store, runDir, "--bin", b.Fix, "--times", "1")
	if err == nil && !tested.SameSeed { // or it is not worth shrinking
		if err := runRift(ctx, store, "shrink", runDir, "--failure", fmt.Sprint(b.failureOf(run)), "--budget", "1m"); err == nil {
			runDir = filepath.Join(store, "latest") // a slow run may not shrink in that time
		}
		tested, err = replayFix(ctx, store, runDir, "--bin", b.Fix)
	}
	if err != nil {
		return tested, err
	}
	return tested, history.WriteJSON(saved, tested)
}

// replayFix runs rift replay with the flags that name a fix, and returns the result that it has
// recorded. That is empty if the time ran out before there was any.
func replayFix(ctx context.Context, store, runDir string, flags ...string) (fix.Result, error) {
	if err := os.RemoveAll(filepath.Join(runDir, fix.RecordFile)); err != nil {
		return fix.Result{}, err
	}
	limited, cancel := context.WithTimeout(ctx, fixTime)
	defer cancel()
	err := runRift(limited, store, append([]string{"replay", runDir}, flags...)...)
	if limited.Err() != nil {
		err = ctx.Err()
	}
	record, unread := fix.ReadRecord(runDir)
	if errors.Is(unread, fs.ErrNotExist) {
		unread = nil
	}
	return record.Result, errors.Join(err, unread)
}

// failureOf returns the number of a run's first failure with the bug's symptom, or else 1.
func (b bug) failureOf(run reports.SoakRun) int {
	return 1 + max(0, slices.IndexFunc(run.Failures, func(f finding.Failure) bool {
		run.Alike = f.Symptom.String()
		return b.shownBy(run)
	}))
}

// describeFix condenses the result of the test of a fix. It also reports whether the release with
// the fix has the same failure.
func describeFix(b bug, tested fix.Result) (cell string, same bool) {
	cell = b.Fix[strings.LastIndexByte(b.Fix, '-')+1:] + ": "
	switch tested.Outcome {
	case fix.NotFixed:
		return "", true
	case fix.OtherViolation:
		return cell + "has another violation instead", false
	case fix.Fixed:
		cell += "fixed"
	case fix.FixedBut:
		cell += "fixed, with another violation"
	case fix.Unknown:
		cell += "unknown"
	default:
		cell += "no verdict"
	}
	if tested.Old.Tries > 0 {
		cell += fmt.Sprintf(" (%d of %d, then %d of %d)", tested.Old.Failed, tested.Old.Tries, tested.New.Failed, tested.New.Tries)
	}
	return cell, false
}
