package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"rift/cmd/internal/dev/soakuntil"
	"rift/cmd/internal/dev/tool"
	"rift/harness/history"
	"rift/reports"
)

// A result is what was measured for one bug.
type result struct {
	found bool
	// took is the time until the end of the run that found it, or of the soak. For a defect, it is
	// CPU time.
	took    time.Duration
	checked string    // what the test of the fix or the replays showed
	control *outcomes // of the fixed version; nil if that was not soaked
}

// outcomes counts the runs of a soak.
type outcomes struct{ valid, unknown, invalid int }

// measure searches for a bug, checks the finding, and runs the fixed version.
func measure(ctx context.Context, b bug) (r result, err error) {
	if err := build(ctx, b); err != nil {
		return r, err
	}
	if b.Defect {
		r, err = findDefect(ctx, b)
	} else {
		r, err = findBehaviour(ctx, b)
	}
	if err != nil || b.Fixed == "" || *hunt == 0 {
		return r, err
	}
	_, runs, _, err := soak(ctx, b.Fixed, *cluster, func(reports.SoakRun) bool { return false }, *hunt)
	r.control = new(outcomes)
	for _, run := range runs {
		switch run.Outcome {
		case reports.OutcomeValid:
			r.control.valid++
		case reports.OutcomeInvalid:
			r.control.invalid++
		case reports.OutcomeInterrupted: // by stopping the gallery
		default:
			r.control.unknown++
		}
	}
	return r, err
}

// findBehaviour searches for a documented anomaly, and replays the run that shows it.
func findBehaviour(ctx context.Context, b bug) (r result, err error) {
	soakDir, runs, found, err := soak(ctx, b.Flags, *cluster, b.shownBy, *limit)
	for _, run := range runs {
		r.took += time.Duration(run.Took)
	}
	if r.found = found; err != nil || !found {
		return r, err
	}
	hits, total, err := replay(ctx, filepath.Join(soakDir, runs[len(runs)-1].Dir))
	r.checked = fmt.Sprintf("%d of %d", hits, total)
	return r, err
}

// locks holds a *sync.Mutex for make, and one for each soak. Bugs with the same flags share theirs.
var locks sync.Map

func lock(name string) (unlock func()) {
	mu, _ := locks.LoadOrStore(name, new(sync.Mutex))
	mu.(*sync.Mutex).Lock()
	return mu.(*sync.Mutex).Unlock
}

func build(ctx context.Context, b bug) error {
	if b.Make == "" {
		return nil
	}
	defer lock("make")()
	if printed, err := exec.CommandContext(ctx, "make", strings.Fields(b.Make)...).CombinedOutput(); err != nil {
		return fmt.Errorf("make %s: %w\n%s", b.Make, err, printed)
	}
	return nil
}

var punctuation = regexp.MustCompile(`[^\w.]+`)

// soak continues the soak with some flags until it has a wanted run, or reaches its limit.
func soak(ctx context.Context, flags, cluster string, wanted func(reports.SoakRun) bool, limit time.Duration) (soakDir string, runs []reports.SoakRun, found bool, err error) {
	args := append(strings.Fields(flags), "--seed", fmt.Sprint(*seed), "--cluster", cluster)
	soakDir = filepath.Join(*dir, punctuation.ReplaceAllString(strings.Join(args, " "), "-"))
	defer lock(soakDir)()
	runs, found, err = soakuntil.Run(ctx, *rift, soakDir, append(args, "--time", limit.String()), wanted)
	return soakDir, runs, found, err
}

// replay returns how many replays of a run have reproduced its violation, and how many there were.
func replay(ctx context.Context, run string) (hits, total int, err error) {
	defer lock(run)()
	if done := replaysOf(run); *replays > 0 && (done == nil || len(done.Replays) < *replays) {
		if err := runRift(ctx, filepath.Join(*dir, "replays"), "replay", run, "--times", fmt.Sprint(*replays)); err != nil {
			return 0, 0, err
		}
	}
	if done := replaysOf(run); done != nil {
		return done.Hits, len(done.Replays), ctx.Err()
	}
	return 0, 0, ctx.Err()
}

// runRift runs a command of rift that has a verdict.
func runRift(ctx context.Context, store string, args ...string) error {
	var stderr strings.Builder
	cmd := tool.Command(ctx, *rift, append(args, "--store", store)...)
	cmd.Stderr = &stderr
	err := cmd.Run()
	if code := cmd.ProcessState.ExitCode(); err != nil && code != 1 && code != 2 { // those are verdicts
		return fmt.Errorf("rift %s: %w\n%s", strings.Join(args, " "), err, &stderr)
	}
	return ctx.Err()
}

// replaysOf returns the record of a run's replays, or nil.
func replaysOf(run string) (done *history.Replays) {
	if text, err := os.ReadFile(filepath.Join(run, history.ReplaysFile)); err != nil || json.Unmarshal(text, &done) != nil {
		return nil
	}
	return done
}
