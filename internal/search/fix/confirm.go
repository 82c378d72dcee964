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
	Shrunk  bool           // the run is the minimal one for a failure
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
	t := &test{Experiment: Experiment{Subject: c.Subject, Pool: p, Build: &c.New, Control: c.Old, strict: true, recorded: c.Run, as: c.As}}
	own, err := c.repeat(ctx, t)
	if ctx.Err() != nil {
		return checker.Unknown, nil
	} else if err != nil || len(c.Wanted) == 0 { // there is nothing to fix
		return own.Report.Verdict, err
	}
	if own.result != tally.Failed {
		if err = t.Study(ctx, c.Run, c.Old); err == nil {
			err = t.compare(ctx, own.Run, c.Tries)
		}
	}
	if err == nil && own.Run != nil && c.Old != nil && t.Failing() == nil && t.controls == 0 {
		err = t.checkOld(ctx)
	}
	if ctx.Err() != nil {
		t.spared = "The test was interrupted."
	} else if err != nil && t.Failing() == nil {
		return checker.Unknown, err
	}
	result := t.result(ctx, 0)
	c.save(t, result, own.Run)
	c.print(t, result)
	return result.Outcome.Verdict(), nil
}

// checkOld runs the old build with the run's own seed. If it passes, it lacks something that the
// run had, and a pass of the new build means nothing.
func (t *test) checkOld(ctx context.Context) error {
	made, err := t.Pool.Run(ctx, replay.Of(t.recorded.Test, *t.Control))
	if err != nil {
		return err
	}
	if result, _ := t.Classify(made); result == tally.Failed {
		return nil
	}
	if changed := native.Changed(t.recorded.Simulation.Depends, made.Run.Simulation.Depends); changed != "" {
		t.spared = "The old build no longer fails here. These files were not saved with it, and have changed: " + changed + "."
	} else if lacks := replay.Lacks(t.recorded.Test); lacks != "" {
		t.spared = "The old build no longer fails here. " + prose.Capitalize(lacks) + "."
	} else if t.recorded.Test.Version == build.Version() {
		t.spared = "The old build no longer fails here, even with the run's seed. A secret or a private file may have changed."
	}
	return nil
}

// repeat runs the new build with the run's own seed. On real nodes, that would be a try like any
// other, so the result is empty unless there is nothing to fix.
func (c *Comparison) repeat(ctx context.Context, t *test) (own try, err error) {
	if c.Run.Test.Cluster != history.Simulated && len(c.Wanted) > 0 {
		return own, nil
	}
	if own.Outcome, err = t.repeat(ctx, t.Build); err != nil {
		return try{}, err
	}
	own.test, own.how = c.Run.Test, fmt.Sprint("with the same seed, ", c.Run.Test.Seed)
	shown := prose.Lead(own.Report.Reason)
	if own = t.judge(ctx, own); len(c.Wanted) > 0 && own.result == tally.Passed {
		shown = "The violation does not occur."
	}
	fmt.Fprintf(t.Pool.Out, "with the same seed: %s\ndirectory %s\n", terminal.Escape(shown), own.Dir)
	return own, nil
}

// compare runs the last two stages against the old build. asked is how many tries with other timing
// the user has asked for, or 0.
func (t *test) compare(ctx context.Context, own *history.Run, asked int) error {
	passes, oldFailures, limit := tally.Proof, tally.Proof, cmp.Or(asked, t.Limits().Tries)
	if own != nil {
		passes, oldFailures = simulatedTries, simulatedProof
	}
	if asked == 0 {
		t.enough = oldFailures
	}
	return t.run(ctx, own, limit, func() bool {
		// Once the old build cannot give a proof, only a failure of the new one would be news.
		ran := len(t.tries)
		noProof := t.Control == nil || t.OfControl.Failed+limit-ran < tally.Proof || t.controls == 0 && ran >= limit/giveUpShare
		switch {
		case t.Example(tally.Failed) != nil:
			return true
		case asked > 0:
			return false
		case t.stuck(t.controls >= settled || noProof):
			return true
		case t.Failing() != nil:
			return t.OfControl.Failed >= tally.Proof || noProof && ran >= alike
		}
		return t.OfBuild.Passed() >= passes && t.OfControl.Failed >= oldFailures || noProof && ran >= passes
	})
}

// print prints the result of a comparison, after what to do next.
func (c *Comparison) print(t *test, result Result) {
	p := t.Pool
	suggest := func(label string, args ...string) {
		_ = terminal.PrintCommand(p.Out, label, shell.Rift(args...)) // like the other lines
	}
	if t.around > 0 && t.Failing() == nil && t.Example(tally.Unreadable) == nil && !t.exhausted {
		line := fmt.Sprintf("with other faults around the run's: The violation does not occur in %s", tries(t.around))
		if t.untried > 0 {
			line += fmt.Sprintf("; the limit left out at least %d more", t.untried)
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
	case result.Outcome != Unknown || t.results[tally.Untested] > t.OfBuild.Passed():
	case t.OfControl.Failed > 0 && t.OfControl.Failed < tally.Proof:
		fmt.Fprintf(p.Out, "at this rate, --times %d should settle it; a shrunk run may need fewer\n", 2*tally.Proof*t.OfBuild.All()/t.OfControl.Failed)
	case t.OfControl.Tries > 0 && t.OfControl.Failed == 0 && c.Shrunk:
		fmt.Fprintf(p.Out, "the run is already shrunk; with --times %d, the old build may fail often enough\n", 10*t.OfControl.Tries)
	case t.OfControl.Tries > 0 && t.OfControl.Failed == 0:
		suggest("a shrunk run may fail more often: ", c.Run.Test.OnHosts("shrink", c.Run.Dir)...)
	}
	fmt.Fprintf(p.Out, "%s  %s\n", headlines[result.Outcome], terminal.Escape(result.Reason))
}
