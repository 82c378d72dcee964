package fix

import (
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/search/trial"
)

type sixtyTries struct{ Subject }

func (sixtyTries) Limits() Limits { return Limits{Tries: 60} }

// compare returns a comparison once it has reached its goal. Each letter of old and new is the
// result of a try, and the last repeats: passed, failed, other violation, no verdict, untested, or
// hidden by failing reads.
func compare(cluster, old, new string) counts {
	met, missed := func() []string { return nil }, func() []string { return []string{`got the kill fault while syncing "log"`} }
	tries := map[byte]try{
		'p': {trial.Passed, met}, 'f': {trial.Failed, met}, 'o': {trial.FailedOtherwise, met},
		'?': {trial.Inconclusive, met}, 'u': {trial.Passed, missed}, 'h': {trial.Unreadable, met},
	}
	t := &test{Subject: sixtyTries{}, original: history.Test{Cluster: cluster}}
	if old != "" {
		t.old = &trial.Build{}
	}
	for g, i := t.comparing(), 0; i < g.limit && !g.reached(t.count()); i++ {
		if g.compares(t.count()) {
			t.tally.old = append(t.tally.old, old[min(i, len(old)-1)] == 'f')
		}
		t.tally.new = append(t.tally.new, tries[new[min(i, len(new)-1)]])
	}
	return t.count()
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
		{sim, "f", "op", FixedBut, 8, "another violation in 1 of 8 tries"},
		{sim, "f", "o", OtherViolation, 6, "another violation in 6 of 6 tries"},
		{sim, "f", "?", Unknown, 6, "no verdict in 6 of 6 tries"},
		{sim, "f", "h", Unknown, 6, "final reads fail with other timing"},
		{sim, "f", "php", Unknown, 21, "final reads fail with other timing"},
		{sim, "f", "hf", NotFixed, 2, "the new one 1 of 1"},
		{sim, "f", "u", Unknown, 6, `never got the kill fault while syncing "log"`},
		{sim, "f", "ppu", Unknown, 56, `In 54 of 56 tries, the new build never got the kill fault`},
		{sim, "p", "p", Unknown, 20, "That may be chance"},
		{sim, "ffffffp", "p", Unknown, 60, "That may be chance"},
		{sim, "", "p", Unknown, 20, "without the old build"},
	} {
		counted := compare(c.cluster, c.old, c.new)
		if got, why := counted.decide(0); got != c.want || len(counted.new) != c.tries || !strings.Contains(why, c.mention) {
			t.Errorf("old %s, new %s: %s after %d tries, %q; want %s after %d, and %q", c.old, c.new, got, len(counted.new), why, c.want, c.tries, c.mention)
		}
	}
}

func TestAFixMustSurviveAFaultInItsWork(t *testing.T) {
	counted := compare(history.Simulated, "f", "p")
	counted.spared = `It had no fault while renaming "snap".`
	if got, why := counted.decide(0); got != Unknown || !strings.Contains(why, `renaming "snap"`) {
		t.Errorf("against the old build: %s, %q", got, why)
	}
	if got, why := counted.decide(6); got != Unknown {
		t.Errorf("as a regression test: %s, %q", got, why)
	}
}
