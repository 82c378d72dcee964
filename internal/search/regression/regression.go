// Package regression saves violations found in the simulation as regression tests.
package regression

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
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
	// Symptom is how that violation shows. Cases of earlier releases lack it.
	Symptom finding.Symptom `json:"symptom,omitzero"`
	// Fixed has the failures of the bug that a case without a Violation guards against. Such a case
	// is a [fix.Guard], with Tries and Bug. Cases of earlier releases lack the Bug.
	Fixed []finding.Want  `json:"fixed,omitempty"`
	Tries int             `json:"tries,omitempty"`
	Bug   json.RawMessage `json:"bug,omitempty"`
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
	if e := c.Test.Exec; e != nil {
		e.TypedIn = filepath.Join(filepath.Dir(path), e.TypedIn)
	}
	return c, err
}

// Program describes what the nodes of a case run, given its --bin, or returns "" if it has no file.
func (c Case) Program(path string) string {
	if s, err := runspec.FindSystem(c.Test.SystemFile, path); err == nil {
		return runspec.Describe(s, path)
	}
	return ""
}

// Check reruns a case with the node binary at path, or with the system's own if path is empty. The
// case must reproduce its violation with its planted bugs, and have none without them. If it does,
// the outcome is [fix.Fixed].
func Check(ctx context.Context, p *trial.Pool, c Case, path string) (fix.Result, error) {
	result, err := c.check(ctx, p, path)
	bugs := c.Test.Bugs
	if err != nil || result.Outcome != fix.Fixed || len(bugs) == 0 || c.Tries > 0 {
		return result, err
	}
	c.Test.Bugs, c.Violation, c.Symptom = nil, history.Violation{}, finding.Symptom{}
	healthy, err := c.check(ctx, p, path)
	if healthy.Outcome != fix.Fixed {
		result, result.Reason = healthy, fmt.Sprintf("without %v: %s", bugs, healthy.Reason)
	}
	return result, err
}

// check reruns the case as it is.
func (c Case) check(ctx context.Context, p *trial.Pool, path string) (result fix.Result, err error) {
	c.Test.Cluster = history.Simulated
	// A case that was adopted without its system file has brought along the files of its run.
	b := &trial.Build{SystemFile: c.Test.SystemFile, Program: path, Origin: runspec.OriginOfFile(c.Test.SystemFile)}
	if path != "" {
		b.Origin = b.Origin.ForOtherBuild()
	}
	s, err := SubjectOf(ctx, p, c.Test, c.Fixed, commandOf(c.Test))
	if err != nil {
		return result, err
	}
	if c.Test = s.Renew(c.Test); c.Tries == 0 && c.Violation != (history.Violation{}) {
		return c.reproduce(ctx, p, b)
	}
	result, err = fix.Guard{Test: c.Test, Subject: s, Bug: c.Bug, Tries: c.Tries}.Check(ctx, p, b)
	if result.Outcome.Verdict() == checker.Invalid {
		result.Reason = fmt.Sprintf("expected no violation, but found %v: %s", store.Violations(result.Report), result.Report.Reason)
	}
	return result, err
}

// maxSeeds is how many consecutive seeds to try before concluding that a case does not reproduce
// its violation. A different build of the node makes different random choices.
const maxSeeds = 5

// errNotReproduced is wrapped by the error of a case that lacks the violation that it expects.
var errNotReproduced = errors.New("not reproduced")

// reproduce looks for the violation that the case expects.
func (c Case) reproduce(ctx context.Context, p *trial.Pool, b *trial.Build) (fix.Result, error) {
	var found []history.Violation
	for made, err := range p.All(ctx, maxSeeds, replay.Of(c.Test, *b).WithLaterSeed) {
		if err != nil {
			return fix.Result{}, err
		}
		if found = store.Violations(made.Report); c.shownBy(made) {
			return fix.Result{Outcome: fix.Fixed, Reason: made.Report.Reason}, nil
		}
	}
	last := cmp.Or(lists.Join(found, ", ", history.Violation.String), "no violation")
	return fix.Result{}, fmt.Errorf("%v was %w with any of %d seeds; the last one found %s", c.Violation, errNotReproduced, maxSeeds, last)
}

// shownBy reports whether a run has the failure that the case expects.
func (c Case) shownBy(made trial.Outcome) bool {
	if c.Symptom.Checker == "" { // an earlier release saved too little to compare symptoms
		return slices.Contains(store.Violations(made.Report), c.Violation)
	}
	return finding.Recurs(made.Run, made.Report, finding.Want{Symptom: c.Symptom})
}
