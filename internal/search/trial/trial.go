// Package trial runs tests in worker processes. Soaks, searches, shrinking, replays and tests of
// fixes only choose the next [Trial], and leave the rest to a [Pool]:
//
//	pool := trial.NewPool(r, trial.Limits{})
//	defer pool.Close()
//	made, err := pool.Run(ctx, trial.Trial{Test: test, Build: build})
//	result, why := finding.Judge(made.Run, made.Report, wanted...)
package trial

import (
	"cmp"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

// A Build is a version of the system under test. The zero value is the one that a test names.
type Build struct {
	SystemFile string // in place of the test's; may be empty
	Program    string // in place of the system's own; may be empty
	Image      string // likewise
	Origin     runspec.Origin
}

// BuildOf returns the build that a spec tests.
func BuildOf(s runspec.Spec) Build {
	return Build{SystemFile: s.Test.SystemFile, Program: s.Program, Origin: s.Origin}
}

// A Trial is one run of a test on a build.
type Trial struct {
	Test  history.Test // its Cluster says where it runs
	Build Build
	// Faults, if not nil, replace those that the test would plan.
	Faults []history.PlannedFault
	// Store is the results directory that keeps the run. If it is empty, a simulated run is not
	// kept, and a run on real nodes goes into the pool's.
	Store string
	// Known holds the crash points that earlier runs have tried, for a run on real nodes.
	Known history.CrashPoints
	// Unshrunk is the command line of the run that this one is shrunk from, if any.
	Unshrunk string
	// EndEarly lets a simulated run end at its first violation.
	EndEarly bool
	Repeat   Repeat
	// A simulation of unmodified programs begins at a snapshot if its worker has one. A violation
	// is then confirmed from boot, if the run is kept or Confirm is set; but see [Repeat].
	Confirm bool
	// The worker saves a run that is not kept, unless it is Alone. It saves a kept one if it
	// HasSiblings: later trials that are the same for a while.
	Alone, HasSiblings bool
	UsualWork          time.Duration // see [native.Job]

	// Screen means that the test of a command runs in memory first. If it passes there, it usually
	// does not run again, and then has no directory even if it has a Store.
	Screen bool
}

// Repeat says when a kept simulation of unmodified programs runs a second time, to check that it
// repeats exactly. The zero value means never.
type Repeat struct {
	Always bool
	// IfNew means that it does if it has a symptom that is like none of those Seen.
	IfNew bool
	Seen  []finding.Symptom
	// Later means that it never does, even if it has failed from a snapshot. The caller then
	// repeats it with another trial, whose Of is the outcome of the first.
	Later bool
	Of    Unconfirmed
}

// Unconfirmed identifies a kept run that has yet to be repeated.
type Unconfirmed struct {
	Dir      string
	Restored bool // it has begun at a snapshot
}

func (r Repeat) applies(report checker.Report) bool {
	isNew := func(s finding.Symptom) bool { return !slices.ContainsFunc(r.Seen, s.Like) }
	return r.Always || r.IfNew && slices.ContainsFunc(finding.Symptoms(report), isNew)
}

// An Outcome is a trial's run and its report. Its Dir is empty unless the run was kept.
type Outcome = judge.Outcome

// Spec returns what the trial will do, or an error if its test does not fit its build.
func (t Trial) Spec() (runspec.Spec, error) {
	t.Test.SystemFile = cmp.Or(t.Build.SystemFile, t.Test.SystemFile)
	s, err := runspec.FromTest(t.Test, t.Build.Program)
	if err == nil && t.Build.Image != "" {
		s.System, err = runspec.WithImage(s.System, t.Build.Image)
	}
	s.Origin, s.Recorded, s.Test.Branch, s.Test.Brief = t.Build.Origin, t.Faults, t.Test.Branch, t.Test.Brief
	s.Unshrunk = t.Unshrunk
	return s, err
}

// WithLaterSeed returns the trial with the nth seed after its own.
func (t Trial) WithLaterSeed(n int) Trial {
	t.Test.Seed = runspec.LaterSeed(t.Test, n)
	return t
}

func (t Trial) simulated() bool { return t.Test.Cluster == history.Simulated }
