package fix

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
)

// A script is a subject whose tries need no worker. Each letter of old and new is the result of
// one, and the last repeats. They stand for passed, failed, other
// violation, no verdict, untested, and hidden by failing reads.
type script struct {
	Subject
	old, new string
}

func (script) Limits() Limits          { return Limits{Tries: 60} }
func (script) Narrow(*history.Run)     {}
func (script) Next() (Variation, bool) { return Variation{}, false }
func (script) Left() (int, string)     { return 0, "" }

func (s script) Around(context.Context, *trial.Build, *history.Run) (Variations, error) {
	return s, nil
}

func (s script) Timing(n int, isNew bool) (history.Test, error) {
	letters := map[bool]string{false: s.old, true: s.new}[isNew]
	return history.Test{Workload: string(letters[min(n, len(letters))-1])}, nil
}

func (script) Classify(made trial.Outcome) (tally.Result, string) {
	return map[string]tally.Result{"p": tally.Passed, "u": tally.Passed, "f": tally.Failed, "o": tally.Hidden, "h": tally.Unreadable}[made.Run.Test.Workload], ""
}

func (script) Missed(run *history.Run) func() []string {
	return func() []string {
		return map[string][]string{"u": {`got the kill fault while syncing "log"`}}[run.Test.Workload]
	}
}

// compare returns a comparison once it has ended.
func compare(t *testing.T, cluster, old, new string, jobs int) *test {
	p := trial.NewPool(runner.Runner{Progress: io.Discard, Log: slog.Default()}, trial.Limits{})
	defer p.Close()
	p.Jobs, p.Recorded = jobs, func(one trial.Trial) (trial.Outcome, error) {
		return trial.Outcome{Run: &history.Run{Test: one.Test}, Report: checker.Report{Reason: "Run " + one.Test.Workload + " ended. More follows."}}, nil
	}
	test := &test{Experiment: Experiment{Subject: script{old: old, new: new}, Pool: p, Build: &trial.Build{}, strict: true}}
	own := map[string]*history.Run{history.Simulated: {}}[cluster]
	if old != "" {
		test.Control = &trial.Build{}
	}
	if err := test.compare(t.Context(), own, 0); err != nil {
		t.Fatal(err)
	}
	return test
}

func TestAComparisonStopsOnceTheAnswerIsKnown(t *testing.T) {
	const sim, real = history.Simulated, "local"
	for _, c := range []struct {
		cluster, old, new string
		want              Outcome
		tries             int
		mention           string
	}{
		{real, "f", "p", Fixed, 7, "the old build fails 7 of 7 tries, the new one 0 of 7. The odds that this is chance are 1 in 128"},
		{sim, "f", "p", Fixed, 20, "the old build fails 10 of 10 tries, the new one 0 of 20"},
		{real, "f", "pu?p", Fixed, 9, "fails 7 of 7 tries, the new one 0 of 7 (and has no verdict in 2 more)"},
		{sim, "f", "pppf", NotFixed, 4, "the new one 1 of 4"},
		{sim, "f", "op", FixedBut, 8, "another violation in 1 of 8 tries. Run o ended. With other timing"},
		{sim, "f", "o", OtherViolation, 6, "another violation in 6 of 6 tries. Run o ended."},
		{sim, "f", "?", Unknown, 6, "The new build has no verdict in 6 of 6 tries"},
		{sim, "f", "h", Unknown, 6, "final reads fail with other timing"},
		{sim, "f", "php", Unknown, 21, "final reads fail with other timing"},
		{sim, "f", "hf", NotFixed, 2, "the new one 1 of 1"},
		{sim, "f", "u", Unknown, 6, `never got the kill fault while syncing "log"`},
		{sim, "f", "ppu", Unknown, 56, `In 54 of 56 tries, the new build never got the kill fault`},
		{sim, "p", "p", Unknown, 20, "That may be chance"},
		{sim, "ffffffp", "p", Unknown, 60, "That may be chance"},
		{sim, "", "p", Unknown, 20, "without the old build"},
	} {
		counted := compare(t, c.cluster, c.old, c.new, 1)
		if parallel := compare(t, c.cluster, c.old, c.new, 4); parallel.Counts != counted.Counts {
			t.Errorf("old %s, new %s: %s; with four jobs, %s", c.old, c.new, counted.rates(), parallel.rates())
		}
		if got, why := counted.decide(0); got != c.want || counted.OfBuild.All() != c.tries || !strings.Contains(why, c.mention) {
			t.Errorf("old %s, new %s: %s after %d tries, %q; want %s after %d, and %q", c.old, c.new, got, counted.OfBuild.All(), why, c.want, c.tries, c.mention)
		}
	}
}

func TestAFixMustSurviveAFaultInItsWork(t *testing.T) {
	counted := compare(t, history.Simulated, "f", "p", 1)
	counted.spared = `It had no fault while renaming "snap".`
	if got, why := counted.decide(0); got != Unknown || !strings.Contains(why, `renaming "snap"`) {
		t.Errorf("against the old build: %s, %q", got, why)
	}
	if got, why := counted.decide(6); got != Unknown {
		t.Errorf("as a regression test: %s, %q", got, why)
	}
}

func TestAShrunkRunNeedsMoreTriesNotMoreShrinking(t *testing.T) {
	for shrunk, want := range map[bool]string{false: "rift shrink run", true: "--times 200"} {
		var out strings.Builder
		counted := compare(t, history.Simulated, "p", "p", 1)
		counted.Pool.Out = &out
		c := Comparison{Run: &history.Run{Dir: "run"}, Shrunk: shrunk}
		c.print(counted, counted.result(t.Context(), 0))
		if got := out.String(); !strings.Contains(got, want) || shrunk && strings.Contains(got, "rift shrink") {
			t.Errorf("shrunk %t: want the advice %q in\n%s", shrunk, want, got)
		}
	}
}
