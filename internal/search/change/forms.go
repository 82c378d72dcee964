package change

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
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

// forms holds those of a comparison, and which one each try has, by its seed.
type forms struct {
	all    []*form
	chosen map[int64]*form
}

func formsOf(run *history.Run) forms {
	f := forms{[]*form{{of: withoutLeadIn}, {of: func(t history.Test) history.Test { return t }}}, make(map[int64]*form)}
	if generated := run.Test; generated.Plan == "" && len(generated.Nemesis) > 0 { // its recorded faults may hit the wrong nodes
		f.all = append(f.all, &form{of: func(t history.Test) history.Test {
			generated.Seed, generated.Branch, generated.Brief = t.Seed, nil, history.Brief{}
			return generated
		}})
	}
	return f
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

// apply returns a try in the most promising form, or in the one that its seed has had before.
func (f forms) apply(t history.Test) history.Test {
	const overhead = history.Duration(3 * time.Second) // of the start and the final reads
	length := func(one *form) history.Duration { return one.length + one.of(t).Time + overhead }
	if f.chosen[t.Seed] == nil {
		best := slices.MaxFunc(f.all, func(a, b *form) int {
			return cmp.Compare(float64(a.failed+1)/float64(length(a)), float64(b.failed+1)/float64(length(b)))
		})
		best.length, f.chosen[t.Seed] = length(best), best
	}
	return f.chosen[t.Seed].of(t)
}

// Timing implements [fix.Subject].
func (c *comparison) Timing(n int, onBase bool) (history.Test, error) {
	test, err := c.tries.Timing(n, onBase)
	if test = c.forms.apply(test); onBase {
		test = c.ForBase(test)
	}
	return test, err
}

// Narrow implements [fix.Subject].
func (c *comparison) Narrow(failure *history.Run) {
	if f := c.forms.chosen[failure.Test.Seed]; f != nil {
		f.failed++
	}
}
