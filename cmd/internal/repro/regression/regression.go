// Package regression saves violations found in the simulation as regression tests.
package regression

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/cmd/internal/repro/replay"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/reports"
	"rift/reports/store"
)

// Dir is where `go test ./cmd/rift -run Regressions` looks for cases, from the top of the
// repository.
const Dir = "cmd/rift/testdata/regressions"

// InCheckout reports whether the current directory is the root of a Rift checkout.
func InCheckout() bool {
	info, err := os.Stat(Dir)
	return err == nil && info.IsDir()
}

// Case is a regression test: a simulated run and the violation that it must reproduce.
type Case struct {
	Doc string `json:"doc"` // what the violation is, in a sentence
	// Test includes the faults, as a plan, and the operations. Its system file, if any, is relative
	// to the case.
	Test history.Test `json:"test"`
	// Violation is what the run must reproduce. If it is zero, the run must have no violation.
	Violation history.Violation `json:"violation,omitzero"`
	// Fixed has the symptoms of the bug that a case without a Violation guards against. Such a case
	// also runs Tries neighbours of its test, with which the bug is unlikely to hide.
	Fixed []reports.Symptom `json:"fixed,omitempty"`
	Tries int               `json:"tries,omitempty"`
}

// Read reads a case. Errors name the file and the field.
func Read(path string) (Case, error) {
	var c Case
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &c)
	}
	if err != nil {
		return c, fmt.Errorf("case %s: %w", path, err)
	}
	if c.Test.System == "" || c.Test.Workload == "" {
		return c, fmt.Errorf("case %s: invalid test (system %q, workload %q): must name both", path, c.Test.System, c.Test.Workload)
	}
	if file := c.Test.SystemFile; file != "" && !filepath.IsAbs(file) {
		c.Test.SystemFile, err = filepath.Abs(filepath.Join(filepath.Dir(path), file))
	}
	return c, err
}

// Check reruns a case with the node binary at path, or with node.wasm if path is empty. The case
// must reproduce its violation with its planted bugs, and have none without them. Check returns a
// description of the violation.
func Check(ctx context.Context, r runner.Runner, c Case, path string) (shown string, err error) {
	return c.check(ctx, r, path, len(c.Test.Bugs) > 0)
}

// check reruns the case, and if twice is set, also reruns it without its planted bugs.
func (c Case) check(ctx context.Context, r runner.Runner, path string, twice bool) (shown string, err error) {
	program, err := runner.LoadProgram(ctx, c.Test.Engine, path)
	if err != nil {
		return "", err
	}
	defer program.Close(context.WithoutCancel(ctx))
	if shown, err = c.run(ctx, r, program, path); err == nil && c.Tries > 0 {
		return c.runNeighbours(ctx, r, path)
	}
	if err != nil || !twice {
		return shown, err
	}
	if _, err := c.withoutBugs().run(ctx, r, program, path); err != nil {
		return shown, fmt.Errorf("without %v: %w", c.Test.Bugs, err)
	}
	return shown, nil
}

// withoutBugs is the case without its planted bugs, which must show no violation.
func (c Case) withoutBugs() Case {
	c.Test.Bugs, c.Violation = nil, history.Violation{}
	return c
}

// maxSeeds is how many consecutive seeds to try before concluding that a case does not reproduce
// its violation. A different build of the node makes different random choices.
const maxSeeds = 5

// run simulates the case with a program that was loaded from path, and returns the verdict's
// reason. It returns an error if the result is not the expected one.
func (c Case) run(ctx context.Context, r runner.Runner, program *sim.Program, path string) (string, error) {
	var found []history.Violation
	for i := range int64(maxSeeds) {
		t := c.Test
		t.Seed += i
		s, err := runspec.FromTest(t, path)
		if err != nil {
			return "", err
		}
		s.Origin = c.origin(path)
		_, report, err := r.TrySimulated(ctx, s, program)
		if err != nil {
			return "", err
		}
		found = store.Violations(report)
		switch none := c.Violation == (history.Violation{}); {
		case none && len(found) > 0:
			return "", violated(report)
		case none || slices.Contains(found, c.Violation):
			return report.Reason, nil
		}
	}
	return "", fmt.Errorf("%v was not reproduced with any of %d seeds; the last one found %v", c.Violation, maxSeeds, found)
}

// ErrViolated is wrapped by the error of a case that must have no violation, and has one.
var ErrViolated = errors.New("expected no violation")

func violated(report checker.Report) error {
	return fmt.Errorf("%w, but found %v: %s", ErrViolated, store.Violations(report), report.Reason)
}

// neighbours returns the variations of the case's test, and the build with the program at path.
func (c Case) neighbours(r runner.Runner, path string) (replay.Neighbours, *replay.Build) {
	return replay.Neighbours{Runner: r, Test: c.Test}, &replay.Build{SystemFile: c.Test.SystemFile, Program: path, Origin: c.origin(path)}
}

// origin returns the files that a case has brought along, for the program at path. It is zero
// unless the case was adopted without its system file.
func (c Case) origin(path string) runspec.Origin {
	o := runspec.OriginOfFile(c.Test.SystemFile)
	if path != "" {
		return o.ForOtherBuild()
	}
	return o
}

// runNeighbours returns an error if one of the case's tries has a violation, or if fewer than half
// of them have a verdict.
func (c Case) runNeighbours(ctx context.Context, r runner.Runner, path string) (string, error) {
	neighbours, build := c.neighbours(r, path)
	if err := build.Load(ctx, c.Test); err != nil {
		return "", err
	}
	defer build.Close(ctx)
	tries, err := neighbours.Try(ctx, build, 1, c.Tries)
	if err != nil {
		return "", err
	}
	passed, unknown := 0, ""
	for _, made := range tries {
		switch replay.Classify(made.Report, c.Fixed) {
		case replay.Passed:
			passed++
		case replay.Inconclusive:
			unknown = made.Report.Reason
		default:
			return "", violated(made.Report)
		}
	}
	if 2*passed < c.Tries {
		return "", fmt.Errorf("only %d of %d tries have a verdict: %s", passed, c.Tries, unknown)
	}
	return fmt.Sprintf("No violation with the seed, or in %d tries with other timing.", passed), nil
}
