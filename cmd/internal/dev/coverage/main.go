// Command coverage measures the share of the reference node's statements that a night's soak
// reaches, by package and in total. `make coverage` builds what it needs, and runs it.
//
// It generates the runs of a night, and performs only enough of them, shortened, to try each
// feature once. So the result is a lower bound. Every package in node/... counts, also those that
// Rift does not link.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/cmd/internal/dev/tool"
	"rift/internal/search/soak"
)

var (
	dir    = flag.String("dir", "bin/coverage", "the directory of the instrumented rift; it gets the counters, the runs and the profile")
	seed   = flag.Int64("seed", 1, "the seed of the night")
	length = flag.Duration("run-time", 10*time.Second, "the length of each run")
	jobs   = flag.Int("jobs", 2, "how many runs to perform at once")
)

func main() { tool.Main("coverage", measure) }

func measure(ctx context.Context) error {
	base, err := filepath.Abs(*dir)
	if err != nil {
		return err
	}
	counters, store, profile := filepath.Join(base, "counters"), filepath.Join(base, "store"), filepath.Join(base, "profile.txt")
	runs, err := night(*seed, *length)
	if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(counters), os.RemoveAll(store), os.Mkdir(counters, 0o755)); err != nil {
		return err
	}
	runs = fewest(runs)
	fmt.Printf("%d of the night's %d runs\n", len(runs), nightRuns)
	var running errgroup.Group
	running.SetLimit(max(1, *jobs))
	for _, r := range runs {
		running.Go(func() error { return perform(ctx, r, counters, store) })
	}
	failed := running.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if printed, err := exec.Command("go", "tool", "covdata", "textfmt", "-i", counters, "-o", profile).CombinedOutput(); err != nil {
		return fmt.Errorf("merge the counters: %w: %s", err, printed)
	}
	text, err := os.ReadFile(profile)
	if err != nil {
		return err
	}
	files, err := parseProfile(text)
	if err == nil {
		err = addUnlinked(files)
	}
	if err == nil {
		fmt.Println()
		report(os.Stdout, files)
	}
	return errors.Join(err, failed)
}

// perform performs a run, and prints its verdict. It returns an error unless that is valid or
// unknown.
func perform(ctx context.Context, r soak.Run, counters, store string) error {
	cmd := tool.Command(ctx, filepath.Join(*dir, "rift"), append(r.Line().Args(), "--store", store)...)
	cmd.Env = append(os.Environ(), "GOCOVERDIR="+counters)
	began := time.Now()
	printed, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	code := cmd.ProcessState.ExitCode()
	verdict, known := map[int]string{0: "valid", 1: "invalid", 2: "unknown"}[code]
	if !known {
		verdict = "failed"
	}
	fmt.Printf("%-8s %-13s %-14s %4.0fs  %s\n", verdict, r.Test.System, r.Test.Workload, time.Since(began).Seconds(), strings.Join(r.Faults, ", "))
	if code == 0 {
		return nil
	}
	lines := strings.Split(strings.TrimSpace(string(printed)), "\n")
	fmt.Printf("  %s\n", strings.Join(lines[max(0, len(lines)-2):], "\n  "))
	if code == 2 {
		return nil
	}
	return fmt.Errorf("%s: %w", r.Line(), err)
}
