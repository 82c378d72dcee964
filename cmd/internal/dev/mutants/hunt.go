package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"rift/harness/history"
	"rift/reports"
)

// A finding is the first run of a soak that failed.
type finding struct {
	real bool // on real nodes
	run  reports.SoakRun
}

// hunt searches for a mutant in the simulation, and then on real nodes. It returns nil if no run
// within the budget is invalid.
func hunt(ctx context.Context, m mutant) (*finding, error) {
	work := filepath.Join(*dir, m.name)
	defer os.RemoveAll(filepath.Join(work, "build"))
	for _, real := range []bool{false, true} {
		cluster, runs := history.Simulated, *seeds
		if real {
			cluster, runs = "local", *realRuns
		}
		failed, done := firstFailure(filepath.Join(work, cluster), runs)
		if failed == nil && done < runs {
			program, err := build(ctx, m, filepath.Join(work, "build"), real)
			if err != nil {
				return nil, err
			}
			if failed, err = soak(ctx, work, program, cluster, runs); err != nil {
				return nil, fmt.Errorf("%s: %w", m.name, err)
			}
		}
		if failed != nil {
			return &finding{real, *failed}, nil
		}
	}
	return nil, nil
}

// build builds the node with a mutant in a directory, and returns the program's path. The node's
// source stays as it is.
func build(ctx context.Context, m mutant, dir string, real bool) (string, error) {
	overlay := struct{ Replace map[string]string }{make(map[string]string)}
	program, command := filepath.Join(dir, "node"), []string{"build"}
	if !real {
		program, command = program+".wasm", []string{"run", "-trimpath", "./harness/sim/engine", "-schedule", filepath.Join(dir, "runtime")}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	if m.file != "" {
		source, err := m.source(".")
		overlay.Replace[m.path(".")] = filepath.Join(dir, "source.txt")
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "source.txt"), source, 0o644)); err != nil {
			return "", err
		}
	}
	if err := history.WriteJSON(filepath.Join(dir, "overlay.json"), overlay); err != nil {
		return "", err
	}
	command = append(command, "-overlay="+filepath.Join(dir, "overlay.json"), "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./cmd/node")
	cmd := exec.CommandContext(ctx, "go", command...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if printed, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", m.name, err, printed)
	}
	return program, nil
}

// soak starts or resumes a soak of a program in the directory work, and stops it at its first
// failure. Nothing in its command line depends on the mutant.
func soak(ctx context.Context, work, program, cluster string, runs int) (*reports.SoakRun, error) {
	running, stop := context.WithCancel(ctx)
	defer stop()
	cmd := exec.CommandContext(running, *rift, "soak", "--resume", "--system", "node", "--bin", program, "--cluster", cluster,
		"--seed", fmt.Sprint(*seed), "--runs", strconv.Itoa(runs), "--run-time", length.String(), "--keep", "0", "--store", work, "--name", cluster)
	cmd.Env = append(os.Environ(), "XDG_CACHE_HOME="+filepath.Dir(program)) // for the compiled WebAssembly
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	last := ""
	for lines := bufio.NewScanner(out); lines.Scan(); last = lines.Text() {
		if failed, _ := firstFailure(filepath.Join(work, cluster), runs); failed != nil {
			stop()
		}
	}
	err = cmd.Wait()
	if failed, done := firstFailure(filepath.Join(work, cluster), runs); failed != nil || done >= runs {
		return failed, nil
	}
	return nil, cmp.Or(ctx.Err(), fmt.Errorf("the soak ended early: %w: %s", err, last))
}

// firstFailure returns the first invalid run of the soak in dir, if it is within the budget, and
// how many runs have ended.
func firstFailure(dir string, budget int) (failed *reports.SoakRun, done int) {
	record, err := reports.ReadSoak(dir)
	if err != nil {
		return nil, 0 // it has not begun
	}
	if at := slices.IndexFunc(record.Runs, func(r reports.SoakRun) bool { return r.Outcome == reports.OutcomeInvalid }); at >= 0 && at < budget {
		failed = &record.Runs[at]
	}
	return failed, record.Counts.Ended()
}
