package fix

import (
	"cmp"
	"context"
	"fmt"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/harness/finding"
	"rift/internal/harness/judge"
	"rift/internal/harness/repro/replay"
	"rift/internal/harness/runner"
	"rift/internal/prose"
)

// How many tries a fix gets by default. In the simulation they are cheap, so it gets more than a
// proof takes.
const (
	maxTries       = 60
	simulatedTries = 20
	simulatedProof = 10
)

// A Comparison asks whether a new build still has the violations of a run.
type Comparison struct {
	Run      *history.Run
	Symptoms []finding.Symptom // of the run
	New      replay.Build
	Old      *replay.Build // nil if the build that the run tested is gone
	Tries    int           // with other timing; 0: as many as it takes
	As       string        // on real nodes, replay.AsPlanned or replay.AsRan
	// Adopt, if not nil, has the arguments of the command that keeps the test once it has passed.
	Adopt []string
}

// Confirm tests a fix, prints what that shows, and saves it as the [Record] of the run. The verdict
// is valid if the violations are gone. r must be on the run's kind of cluster.
func Confirm(ctx context.Context, r runner.Runner, c Comparison) (checker.Verdict, error) {
	for _, b := range []*replay.Build{&c.New, c.Old} {
		if b == nil {
			continue
		}
		if err := b.Load(ctx, c.Run.Test); err != nil {
			return checker.Unknown, err
		}
		defer b.Close(ctx)
	}
	fmt.Fprintf(r.Out, "new build: %s\n", terminal.Escape(cmp.Or(c.New.Program, c.New.SystemFile)))
	if c.Old != nil {
		fmt.Fprintf(r.Out, "old build: %s\n", replay.Tested(c.Run))
	}
	own, err := c.sameSeed(ctx, r)
	if err != nil || ctx.Err() != nil {
		return checker.Unknown, err
	}
	if len(c.Symptoms) == 0 { // there is nothing to fix
		return own.Report.Verdict, nil
	}
	record := recordOf(c.Run)
	t, err := c.test(ctx, r, own, &record)
	if err != nil {
		return checker.Unknown, err
	}
	result := t.result(t.count().againstOld())
	record.setResult(result, c, own.Run)
	record.save(r, c.Run)
	c.print(r, t.count(), result)
	return result.Outcome.Verdict(), nil
}

// sameSeed runs the new build with the run's own seed. On real nodes, that would be a try like any
// other, so the outcome is empty unless there is nothing to fix.
func (c *Comparison) sameSeed(ctx context.Context, r runner.Runner) (judge.Outcome, error) {
	if c.Run.Test.Cluster != history.Simulated && len(c.Symptoms) > 0 {
		return judge.Outcome{}, nil
	}
	own, err := c.New.Repeat(ctx, r, c.Run, c.As)
	if err != nil || ctx.Err() != nil {
		return own, err
	}
	shown := prose.Lead(own.Report.Reason)
	if replay.Classify(own.Report, c.Symptoms) == replay.Passed && len(c.Symptoms) > 0 {
		shown = "The violation does not occur."
	}
	fmt.Fprintf(r.Out, "with the same seed: %s\ndirectory %s\n", terminal.Escape(shown), own.Dir)
	return own, nil
}

// test runs the rest of the test after the run with the same seed, and adds what it learns about
// the old build to a record. If it is interrupted, it returns what it has seen so far.
func (c *Comparison) test(ctx context.Context, r runner.Runner, own judge.Outcome, record *Record) (*test, error) {
	t, err := testOf(r, c.Run, c.Symptoms)
	if err != nil {
		return nil, err
	}
	defer t.end()
	t.new, t.old, t.tries = &c.New, c.Old, c.Tries
	t.repeat = func(ctx context.Context, b *replay.Build) (judge.Outcome, error) {
		return b.Repeat(ctx, r, c.Run, c.As)
	}
	if t.noteSameSeed(own); t.failedAtOnce {
		return t, nil
	}
	if err = t.resume(ctx, c.Run, record.Old); err == nil {
		err = t.run(ctx, own, t.comparing())
		record.Old = t.measurement()
	}
	if ctx.Err() != nil {
		return t, nil
	}
	return t, err
}

// noteSameSeed counts the new build's run with the test's own seed, if that has a violation.
func (t *test) noteSameSeed(own judge.Outcome) {
	with := fmt.Sprint("with the same seed, ", t.pattern.Seed)
	switch result := replay.Classify(own.Report, t.symptoms); result {
	case replay.Failed:
		t.tally.failedWith, t.examples[result], t.failedAtOnce = with, own, true
	case replay.FailedOtherwise:
		t.tally.otherWith, t.examples[result] = with, own
	}
}

// comparing returns the goal of a comparison with the old build.
func (t *test) comparing() goal {
	passes, oldFailures := proof, proof
	if t.simulated() {
		passes, oldFailures = simulatedTries, simulatedProof
	}
	g := goal{limit: cmp.Or(t.tries, maxTries)}
	g.compares = func(c counts) bool { return t.old != nil && (t.tries > 0 || c.oldFailed < oldFailures) }
	g.reached = func(c counts) bool {
		seen := failures(c.old[:min(len(c.old), len(c.new))])
		// Once the old build cannot give a proof, only a failure of the new one would be news.
		noProof := t.old == nil || c.oldFailed+g.limit-len(c.new) < proof || seen == 0 && len(c.new) >= giveUp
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
func (c *Comparison) print(r runner.Runner, n counts, result Result) {
	suggest := func(label string, args ...string) {
		_ = terminal.PrintCommand(r.Out, label, shell.Rift(args...)) // like the other lines
	}
	if n.around > 0 && !n.violated() {
		line := fmt.Sprintf("with other faults around the run's: The violation does not occur in %s", tries(n.around))
		if n.untried > 0 {
			line += fmt.Sprintf("; the limit left out at least %d more", n.untried)
		}
		fmt.Fprintln(r.Out, line+".")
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
		fmt.Fprintf(r.Out, "at this rate, --times %d should settle it; a shrunk run may need fewer\n", 2*proof*len(n.new)/n.oldFailed)
	case n.oldTries > 0 && n.oldFailed == 0:
		suggest("a shrunk run may fail more often: ", c.Run.Test.OnHosts("shrink", c.Run.Dir)...)
	}
	fmt.Fprintf(r.Out, "%s  %s\n", result.Outcome.headline(), terminal.Escape(result.Reason))
}
