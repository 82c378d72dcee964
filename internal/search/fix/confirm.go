package fix

import (
	"cmp"
	"context"
	"fmt"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// How many tries a fix gets by default. In the simulation they are cheap, so it gets more than a
// proof takes: the new build must pass simulatedTries, and the old one fail simulatedProof.
const (
	simulatedTries = 20
	simulatedProof = 10
)

// A Comparison asks whether a new build still has the violations of a run.
type Comparison struct {
	Subject  Subject
	Run      *history.Run
	Symptoms []finding.Symptom // of the run
	New      trial.Build
	Command  []string     // that runs the new build, if one was given
	Old      *trial.Build // nil if the build that the run tested is gone
	Tries    int          // with other timing; 0: as many as it takes
	As       string       // on real nodes, replay.AsPlanned or replay.AsRan
	// Adopt, if not nil, has the arguments of the command that keeps the test once it has passed.
	Adopt []string
}

// Confirm tests a fix, prints what that shows, and saves it as the [Record] of the run. The verdict
// is valid if the violations are gone. p must be on the run's kind of cluster.
func Confirm(ctx context.Context, p *trial.Pool, c Comparison) (checker.Verdict, error) {
	fmt.Fprintf(p.Out, "new build: %s\n", terminal.Escape(cmp.Or(c.New.Program, c.New.SystemFile, shell.Line(c.Command))))
	if c.Old != nil {
		fmt.Fprintf(p.Out, "old build: %s\n", replay.Tested(c.Run))
	}
	t := newTest(p, c.Subject, c.Run.Test)
	t.new, t.old, t.tries, t.recorded, t.as = &c.New, c.Old, c.Tries, c.Run, c.As
	own, err := c.sameSeed(ctx, t)
	if ctx.Err() != nil {
		return checker.Unknown, nil
	} else if err != nil {
		return checker.Unknown, err
	}
	if len(c.Symptoms) == 0 { // there is nothing to fix
		return own.Report.Verdict, nil
	}
	record := recordOf(c.Run)
	if c.Run.Test.Exec != nil && c.Old != nil { // its secrets may have been others when it was measured
		record.Old = nil
	}
	if t.Classify(own) != trial.Failed {
		err = t.resume(ctx, c.Run, record.Old)
	}
	if t.noteSameSeed(own); !t.failedAtOnce && err == nil {
		err = t.run(ctx, own, t.comparing())
		record.Old = t.measurement()
	}
	if err == nil && t.simulated() && c.Old != nil && !t.tally.violated() && failures(t.tally.old) == 0 {
		err = t.checkOld(ctx)
	}
	if ctx.Err() != nil {
		t.tally.spared = "The test was interrupted."
	} else if err != nil && !t.tally.violated() {
		return checker.Unknown, err
	}
	result := t.result(t.count().decide(0))
	record.setResult(result, c, own.Run)
	record.save(p.Err, c.Run)
	c.print(p, t.count(), result)
	return result.Outcome.Verdict(), nil
}

// checkOld runs the old build with the run's own seed. If it passes, it lacks something that the
// run had, and a pass of the new build means nothing.
func (t *test) checkOld(ctx context.Context) error {
	made, err := t.pool.Run(ctx, replay.Of(t.original, *t.old))
	if err != nil || t.Classify(made) == trial.Failed {
		return err
	}
	if changed := native.Changed(t.recorded.Simulation.Depends, made.Run.Simulation.Depends); changed != "" {
		t.tally.spared = "The old build no longer fails here. These files were not saved with it, and have changed: " + changed + "."
	} else if lacks := replay.Lacks(t.original); lacks != "" {
		t.tally.spared = "The old build no longer fails here. " + prose.Capitalize(lacks) + "."
	} else if t.original.Version == build.Version() {
		t.tally.spared = "The old build no longer fails here, even with the run's seed. A secret or a private file may have changed."
	}
	return nil
}

// sameSeed runs the new build with the run's own seed. On real nodes, that would be a try like any
// other, so the outcome is empty unless there is nothing to fix.
func (c *Comparison) sameSeed(ctx context.Context, t *test) (trial.Outcome, error) {
	if c.Run.Test.Cluster != history.Simulated && len(c.Symptoms) > 0 {
		return trial.Outcome{}, nil
	}
	own, err := t.repeat(ctx, t.new)
	if err != nil {
		return own, err
	}
	shown := prose.Lead(own.Report.Reason)
	if len(c.Symptoms) > 0 && t.Classify(own) == trial.Passed {
		shown = "The violation does not occur."
	}
	fmt.Fprintf(t.pool.Out, "with the same seed: %s\ndirectory %s\n", terminal.Escape(shown), own.Dir)
	return own, nil
}

// noteSameSeed counts the new build's run with the test's own seed, if that has a violation.
func (t *test) noteSameSeed(own trial.Outcome) {
	with := fmt.Sprint("with the same seed, ", t.original.Seed)
	switch result := t.Classify(own); result {
	case trial.Failed:
		t.tally.failedWith, t.examples[result], t.failedAtOnce = with, own, true
	case trial.FailedOtherwise:
		t.tally.otherWith, t.examples[result] = with, own
	case trial.Unreadable:
		t.tally.unreadableWith, t.examples[result] = with, own
	}
}

// comparing returns the goal of a comparison with the old build.
func (t *test) comparing() goal {
	passes, oldFailures := proof, proof
	if t.simulated() {
		passes, oldFailures = simulatedTries, simulatedProof
	}
	g := goal{limit: cmp.Or(t.tries, t.Limits().Tries)}
	g.compares = func(c counts) bool { return t.old != nil && (t.tries > 0 || c.oldFailed < oldFailures) }
	g.reached = func(c counts) bool {
		seen := failures(c.old[:min(len(c.old), len(c.new))])
		// Once the old build cannot give a proof, only a failure of the new one would be news.
		noProof := t.old == nil || c.oldFailed+g.limit-len(c.new) < proof || seen == 0 && len(c.new) >= t.Limits().Tries/giveUpShare
		switch {
		case c.failedWith != "" || c.failed > 0:
			return true
		case t.tries > 0:
			return false
		case c.stuck(seen >= settled || noProof):
			return true
		case c.violated():
			return c.oldFailed >= proof || noProof && len(c.new) >= alike
		}
		return c.passed >= passes && c.oldFailed >= oldFailures || noProof && len(c.new) >= passes
	}
	return g
}

// print prints the result of a comparison, after what to do next.
func (c *Comparison) print(p *trial.Pool, n counts, result Result) {
	suggest := func(label string, args ...string) {
		_ = terminal.PrintCommand(p.Out, label, shell.Rift(args...)) // like the other lines
	}
	if n.around > 0 && !n.violated() && n.unreadableWith == "" && !n.exhausted {
		line := fmt.Sprintf("with other faults around the run's: The violation does not occur in %s", tries(n.around))
		if n.untried > 0 {
			line += fmt.Sprintf("; the limit left out at least %d more", n.untried)
		}
		fmt.Fprintln(p.Out, line+".")
	}
	switch {
	case result.Dir != "" && result.Outcome == Unknown:
		suggest("a try without a verdict: ", "report", result.Dir)
	case result.Dir != "":
		suggest("the failing run: ", "report", result.Dir, "--format", "summary")
	case result.Outcome == Fixed && c.Adopt != nil:
		suggest("keep the test: ", c.Adopt...)
	case result.Outcome != Unknown || n.untested > n.passed:
	case n.oldFailed > 0 && n.oldFailed < proof:
		fmt.Fprintf(p.Out, "at this rate, --times %d should settle it; a shrunk run may need fewer\n", 2*proof*len(n.new)/n.oldFailed)
	case n.oldTries > 0 && n.oldFailed == 0:
		suggest("a shrunk run may fail more often: ", c.Run.Test.OnHosts("shrink", c.Run.Dir)...)
	}
	fmt.Fprintf(p.Out, "%s  %s\n", result.Outcome.headline(), terminal.Escape(result.Reason))
}
