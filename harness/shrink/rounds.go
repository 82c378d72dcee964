package shrink

import (
	"slices"
	"time"

	"rift/harness/history"
)

// roundRest is the time without faults before the first round, and after each.
const roundRest = history.Duration(time.Second)

// Repeated returns the case with as many rounds of its faults as fit into a main phase of the given
// length, and at least one. A fault at the right event may do its damage only now and then, since
// that also depends on what the node's other threads are doing.
func (c Case) Repeated(length time.Duration) Case {
	first, last := history.Duration(history.Never), history.Duration(0)
	ends := make(map[string]history.Duration) // by lane, in which faults wait for each other
	for _, f := range c.Faults {
		if f.Trigger.AtStart() {
			continue
		}
		end := max(f.At, ends[f.Lane]) + f.For
		if t := f.Trigger; t != nil {
			end += t.Within/3 + t.Delay // an event usually comes early in its wait
		}
		first, last, ends[f.Lane] = min(first, f.At), max(last, end), end
	}
	if len(ends) == 0 {
		return c
	}
	c.Period = time.Duration(last - first + roundRest).Round(time.Millisecond)
	c.Rounds = max(1, int((length-time.Duration(first))/c.Period))
	c.Time = max(c.Time, time.Duration(first)+time.Duration(c.Rounds)*c.Period)
	return c
}

// AllFaults returns the faults of all rounds, numbered in order.
func (c Case) AllFaults() []history.PlannedFault {
	all := slices.Clone(c.Faults)
	for round := 1; round < c.Rounds; round++ {
		for _, f := range c.Faults {
			if f.At += history.Duration(time.Duration(round) * c.Period); !f.Trigger.AtStart() {
				all = append(all, f)
			}
		}
	}
	for i := range all {
		all[i].ID = i + 1
	}
	return all
}
