package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/cmd/internal/dev/soakuntil"
	"rift/harness/history"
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
		printed, err := testFix(ctx, b, soakDir, run)
		if err != nil {
			return r, err
		}
		if checked, same := describeFix(b, printed); !same {
			return result{found: true, took: r.took, checked: checked}, nil
		}
		rejected = append(rejected, run.Number)
	}
	if len(rejected) > 0 {
		r.checked = fmt.Sprintf("runs with the symptom that also fail with the fix: %d", len(rejected))
	}
	return r, nil
}

// testFix tests a bug's fix on a run that has its symptom. It returns what rift printed, and saves
// that for a gallery that is resumed.
func testFix(ctx context.Context, b bug, soakDir string, run reports.SoakRun) (string, error) {
	saved := filepath.Join(soakDir, fmt.Sprintf("fix-%s-%d.txt", b.Name, run.Number))
	if printed, err := os.ReadFile(saved); err == nil {
		return string(printed), nil
	}
	store, runDir := filepath.Join(*dir, "fixes", b.Name), filepath.Join(soakDir, run.Dir)
	printed, err := runRift(ctx, store, "replay", runDir, "--bin", b.Fix, "--times", "1")
	if err == nil && !strings.Contains(printed, "fails with the same seed") { // or it is not worth shrinking
		if _, err := runRift(ctx, store, "shrink", runDir, "--failure", fmt.Sprint(b.failureOf(run)), "--budget", "1m"); err == nil {
			runDir = filepath.Join(store, "latest") // a slow run may not shrink in that time
		}
		limited, cancel := context.WithTimeout(ctx, fixTime)
		defer cancel()
		if printed, err = runRift(limited, store, "replay", runDir, "--bin", b.Fix); limited.Err() != nil {
			err = ctx.Err()
		}
	}
	if err != nil {
		return "", err
	}
	return printed, os.WriteFile(saved, []byte(printed), 0o644)
}

// failureOf returns the number of a run's first failure with the bug's symptom, or else 1.
func (b bug) failureOf(run reports.SoakRun) int {
	return 1 + max(0, slices.IndexFunc(run.Failures, func(f reports.Failure) bool {
		run.Alike = f.Symptom.String()
		return b.shownBy(run)
	}))
}

var (
	fixVerdict = regexp.MustCompile(`(?m)^[✓✗?] (FIXED, BUT|FIXED|NOT FIXED|UNKNOWN)  (.*)`)
	fixTally   = regexp.MustCompile(`old build fails (\d+ of \d+) tr\w+, the new one (\d+ of \d+)`)
)

// describeFix condenses what the test of a fix has printed. It also reports whether the release
// with the fix has the same failure.
func describeFix(b bug, printed string) (cell string, same bool) {
	release := b.Fix[strings.LastIndexByte(b.Fix, '-')+1:]
	verdict := fixVerdict.FindStringSubmatch(printed)
	switch {
	case verdict == nil:
		return release + ": no verdict", false
	case verdict[1] == "NOT FIXED" && strings.Contains(verdict[2], "another violation"):
		return release + ": has another violation instead", false
	case verdict[1] == "NOT FIXED":
		return "", true
	}
	cell = release + ": " + strings.NewReplacer("FIXED, BUT", "fixed, with another violation", "FIXED", "fixed", "UNKNOWN", "unknown").Replace(verdict[1])
	if tally := fixTally.FindStringSubmatch(verdict[2]); tally != nil {
		cell += fmt.Sprintf(" (%s, then %s)", tally[1], tally[2])
	}
	return cell, false
}
