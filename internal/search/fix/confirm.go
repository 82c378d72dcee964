package fix

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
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
	Subject Subject
	Run     *history.Run
	Wanted  []finding.Want // the failures of the run
	New     trial.Build
	Command []string     // that runs the new build, if one was given
	Old     *trial.Build // nil if the build that the run tested is gone
	Tries   int          // with other timing; 0: as many as it takes
	As      string       // on real nodes, replay.AsPlanned or replay.AsRan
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
	t := newTest(p, c.Subject, c.Run.Test, &c.New, c.Old)
	t.recorded, t.as = c.Run, c.As
	own, err := c.sameSeed(ctx, t)
	if ctx.Err() != nil {
		return checker.Unknown, nil
	} else if err != nil {
		return checker.Unknown, err
	}
	if len(c.Wanted) == 0 { // there is nothing to fix
		return own.Report.Verdict, nil
	}
	record := recordOf(c.Run)
	if c.Run.Test.Exec != nil && c.Old != nil { // its secrets may have been others when it was measured
		record.Old = nil
	}
	if !t.fails(own) {
		err = t.resume(ctx, c.Run, record.Old)
	}
	if err == nil && own.Run != nil {
		err = t.noteSeed(ctx, example{Outcome: own})
	}
	if err == nil && !t.sameSeed {
		err = t.compare(ctx, own.Run, c.Tries)
		record.Old = t.measurement()
	}
	if err == nil && t.simulated() && c.Old != nil && !t.standing().violated() && !slices.Contains(t.failed, true) {
		err = t.checkOld(ctx)
	}
	if ctx.Err() != nil {
		t.spared = "The test was interrupted."
	} else if err != nil && !t.standing().violated() {
		return checker.Unknown, err
	}
	result := t.result(0)
	record.setResult(result, c, own.Run)
	record.save(p.Err, c.Run)
	c.print(p, t.standing(), result)
	return result.Outcome.Verdict(), nil
}

// checkOld runs the old build with the run's own seed. If it passes, it lacks something that the
// run had, and a pass of the new build means nothing.
func (t *test) checkOld(ctx context.Context) error {
	made, err := t.Pool.Run(ctx, replay.Of(t.original, *t.Control))
	if err != nil || t.fails(made) {
		return err
	}
	if changed := native.Changed(t.recorded.Simulation.Depends, made.Run.Simulation.Depends); changed != "" {
		t.spared = "The old build no longer fails here. These files were not saved with it, and have changed: " + changed + "."
	} else if lacks := replay.Lacks(t.original); lacks != "" {
		t.spared = "The old build no longer fails here. " + prose.Capitalize(lacks) + "."
	} else if t.original.Version == build.Version() {
		t.spared = "The old build no longer fails here, even with the run's seed. A secret or a private file may have changed."
	}
	return nil
}

// sameSeed runs the new build with the run's own seed. On real nodes, that would be a try like any
// other, so the outcome is empty unless there is nothing to fix.
func (c *Comparison) sameSeed(ctx context.Context, t *test) (trial.Outcome, error) {
	if c.Run.Test.Cluster != history.Simulated && len(c.Wanted) > 0 {
		return trial.Outcome{}, nil
	}
	own, err := t.repeat(ctx, t.Build)
	if err != nil {
		return own, err
	}
	shown := prose.Lead(own.Report.Reason)
	if result, _ := t.judge(ctx, example{Outcome: own}); len(c.Wanted) > 0 && result == tally.Passed {
		shown = "The violation does not occur."
	}
	fmt.Fprintf(t.Pool.Out, "with the same seed: %s\ndirectory %s\n", terminal.Escape(shown), own.Dir)
	return own, nil
}

// compare runs the last two stages against the old build. asked is how many tries with other timing
// the user has asked for, or 0.
func (t *test) compare(ctx context.Context, own *history.Run, asked int) error {
	passes, oldFailures, limit := tally.Proof, tally.Proof, cmp.Or(asked, t.Limits().Tries)
	if t.simulated() {
		passes, oldFailures = simulatedTries, simulatedProof
	}
	if asked == 0 {
		t.enough = oldFailures
	}
	return t.run(ctx, own, limit, func(s standing) bool {
		ran := s.Build.All()
		seen := plus(tally.Tally{}, t.failed[:min(len(t.failed), ran)]...).Failed
		// Once the old build cannot give a proof, only a failure of the new one would be news.
		noProof := t.Control == nil || s.Control.Failed+limit-ran < tally.Proof || seen == 0 && ran >= limit/giveUpShare
		switch {
		case s.with[tally.Failed] != "" || s.Build.Failed > 0:
			return true
		case asked > 0:
			return false
		case s.stuck(seen >= settled || noProof):
			return true
		case s.violated():
			return s.Control.Failed >= tally.Proof || noProof && ran >= alike
		}
		return s.Build.Passed() >= passes && s.Control.Failed >= oldFailures || noProof && ran >= passes
	})
}

// print prints the result of a comparison, after what to do next.
func (c *Comparison) print(p *trial.Pool, n standing, result Result) {
	suggest := func(label string, args ...string) {
		_ = terminal.PrintCommand(p.Out, label, shell.Rift(args...)) // like the other lines
	}
	if n.around > 0 && !n.violated() && n.with[tally.Unreadable] == "" && !n.exhausted {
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
	case result.Outcome != Unknown || n.untested > n.Build.Passed():
	case n.Control.Failed > 0 && n.Control.Failed < tally.Proof:
		fmt.Fprintf(p.Out, "at this rate, --times %d should settle it; a shrunk run may need fewer\n", 2*tally.Proof*n.Build.All()/n.Control.Failed)
	case n.Control.Tries > 0 && n.Control.Failed == 0:
		suggest("a shrunk run may fail more often: ", c.Run.Test.OnHosts("shrink", c.Run.Dir)...)
	}
	fmt.Fprintf(p.Out, "%s  %s\n", result.Outcome.headline(), terminal.Escape(result.Reason))
}
