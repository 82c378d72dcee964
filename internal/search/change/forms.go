package change

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Blame takes about ten failures of the change, so a comparison prefers the tries that fail most
// often for their cost. Both builds get the same form and seed in each try, so that favours neither.

// A form is a way to repeat a failure.
type form struct {
	of     func(history.Test) history.Test // returns a try in this form
	failed int                             // on the changed build
	length history.Duration                // of its tries together
}

// A choice is the form and the seed of a try.
type choice struct {
	*form
	seed int64
}

// chooser holds what a comparison has learned about its tries.
type chooser struct {
	forms   []*form
	choices map[int]choice // by the number of the try
	// leader is the first one of the run that has failed. Faults that name nodes hit the same roles
	// only if it leads again, which the boot decides.
	leader string
	boot   int64 // of the latest try
	uses   int   // how many more tries may have that boot
}

func newChooser(run *history.Run) chooser {
	c := chooser{choices: make(map[int]choice), leader: firstLeader(run)}
	c.forms = []*form{{of: withoutLeadIn}, {of: func(t history.Test) history.Test { return t }}}
	if generated := run.Test; generated.Plan == "" && len(generated.Nemesis) > 0 { // its recorded faults may hit the wrong nodes
		c.forms = append(c.forms, &form{of: func(t history.Test) history.Test {
			generated.Seed, generated.Branch, generated.Brief = t.Seed, nil, history.Brief{}
			return generated
		}})
	}
	return c
}

func firstLeader(run *history.Run) string {
	return lists.First(run.Views, func(v history.View) bool { return v.Leader != "" }).Leader
}

// withoutLeadIn returns a test whose first fault comes soon after its start.
func withoutLeadIn(t history.Test) history.Test {
	const leadIn = history.Duration(1500 * time.Millisecond)
	faults, _ := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time)) // it has run
	if len(faults) == 0 || t.Ops != nil {
		return t
	}
	cut := max(0, slices.MinFunc(faults, func(a, b history.PlannedFault) int { return cmp.Compare(a.At, b.At) }).At-leadIn)
	for i := range faults {
		faults[i].At -= cut
	}
	t.Plan, t.Time = nemesis.Text(faults), t.Time-cut
	return t
}

// Timing implements [fix.Subject].
func (c *comparison) Timing(n int, onBase bool) (history.Test, error) {
	test, err := c.tries.Timing(n, onBase)
	if _, chosen := c.choices[n]; !chosen {
		c.choices[n] = c.choose(test)
	}
	test.Seed = c.choices[n].seed
	if test = c.choices[n].of(test); onBase {
		test = c.ForBase(test)
	}
	return test, err
}

// choose returns the most promising choice for a try. It keeps a boot for some tries, unless that
// has another leader, or decides where threads are held.
func (c *comparison) choose(t history.Test) choice {
	const triesPerBoot, overhead = 6, history.Duration(3 * time.Second)
	if c.uses--; c.uses >= 0 {
		t.Seed = runspec.WithSameBoot(c.boot, triesPerBoot-1-c.uses)
	} else if c.leader != "" && t.Nodes > 1 && t.Engine == history.Native && !c.holdsAnywhere(t) {
		c.boot, c.uses = t.Seed, triesPerBoot-1
	}
	length := func(f *form) history.Duration { return f.length + f.of(t).Time + overhead }
	best := slices.MaxFunc(c.forms, func(a, b *form) int {
		return cmp.Compare(float64(a.failed+1)/float64(length(a)), float64(b.failed+1)/float64(length(b)))
	})
	best.length = length(best)
	return choice{best, t.Seed}
}

// Classify implements [fix.Subject].
func (c *comparison) Classify(made trial.Outcome) (tally.Result, string) {
	if runspec.BootSeed(made.Run.Test.Seed) == c.boot && firstLeader(made.Run) != c.leader {
		c.uses = 0
	}
	return c.tries.Classify(made)
}

// Narrow implements [fix.Subject].
func (c *comparison) Narrow(failure *history.Run) {
	for _, chosen := range c.choices {
		if chosen.seed == failure.Test.Seed {
			chosen.failed++
		}
	}
}
