package main

import (
	"context"
	"slices"
	"time"
)

const (
	falseAlarms = 3    // after which a group is given up
	seedStep    = 1000 // from the seed of a false alarm to the next
)

// A find is the evidence that a mutant fails alone.
type find struct {
	cpu         time.Duration // of the soak, until the invalid run
	dir, reason string
}

// A hunt finds out which mutants a soak catches, and soaks many of them at once to save time.
type hunt struct {
	tester
	limit  time.Duration // for each soak
	shared bool          // the limit is for all soaks and repeats together
	usual  []string      // the mutants that are infected even without faults
	logf   func(format string, args ...any)

	found    map[string]find
	infected map[string]bool
	deferred []string  // the mutants that have been taken out of their groups, in order
	slow     []string  // likewise, those that make a run stall
	alarms   []failure // invalid runs in which no mutant was infected
}

// A group is a set of mutants that share a soak.
type group struct {
	search
	puzzles, alarms int // failures that did not recur, and false alarms
}

// run soaks a group until each of its mutants is found or deferred, or has been through a soak
// without a failure. After a failure the soak begins again, so no mutant pays for another's.
func (h *hunt) run(ctx context.Context, ids []string, seed int) error {
	for g := (group{search: search{On: ids, Seed: seed}}); len(g.On) > 0 && g.alarms < falseAlarms && h.limit > 0; {
		g.Limit, g.Patient = h.limit, g.Patient || len(g.On) == 1
		result, err := h.soak(ctx, g.search)
		if err != nil {
			return err
		}
		h.charge(result.CPU)
		for id := range result.Infected {
			h.infected[id] = true
		}
		h.logf("%d on: %d valid and %d unknown runs in %.0f s%s", len(g.On), result.Valid, result.Unknown, result.CPU.Seconds(), result.Failure.summary())
		if n := len(result.Blocking); n > 0 {
			leaving := result.Blocking[:(n+1)/2]
			h.logf("%d of %d suspects are deferred, since the server does not start", len(leaving), n)
			h.deferred, g.On = append(h.deferred, leaving...), without(g.On, leaving...)
			continue
		}
		if result.Failure == nil {
			break
		}
		if err := h.resolve(ctx, &g, result); err != nil {
			return err
		}
	}
	return nil
}

// finish soaks the deferred mutants in ever smaller groups, and then each slow one alone.
func (h *hunt) finish(ctx context.Context, seed int) error {
	for done := 0; done < len(h.deferred); {
		ids := slices.Clone(h.deferred[done:min(done+mostOn, len(h.deferred))])
		if err := h.run(ctx, ids, seed); err != nil {
			return err
		}
		done += len(ids)
	}
	for _, id := range h.slow {
		if err := h.run(ctx, []string{id}, seed); err != nil {
			return err
		}
	}
	return nil
}

func (h *hunt) hasDeferred(id string) bool {
	return slices.Contains(h.deferred, id) || slices.Contains(h.slow, id)
}

func (h *hunt) charge(cpu time.Duration) {
	if h.shared {
		h.limit -= cpu
	}
}

// resolve accounts for the failure of a group's soak, and changes the group so that the next soak
// gets further.
func (h *hunt) resolve(ctx context.Context, g *group, result soaked) error {
	f := *result.Failure
	if len(f.Infected) == 0 {
		h.logf("no mutant was infected in that run")
		h.alarms, g.alarms, g.Seed = append(h.alarms, f), g.alarms+1, g.Seed+seedStep
		return nil
	}
	b, suspects := blame{hunt: h, failure: f}, h.rank(result)
	culprit, recurred := suspects[0], true
	switch {
	case f.Stalled && b.recurs(ctx, nil, 0): // it is only a long run
		g.Patient = true
		return nil
	case len(g.On) == 1:
		b.proof = f.Dir
	default:
		culprit, recurred = b.narrow(ctx, suspects)
	}
	leaving := []string{culprit}
	switch {
	case b.err != nil:
		return b.err
	case b.proof != "":
		h.logf("one of %d infected mutants fails alone", len(suspects))
		h.found[culprit], h.infected[culprit] = find{result.CPU, b.proof, f.Reason}, true
	case f.Stalled && b.recurs(ctx, leaving, 0):
		h.logf("one of %d suspects is deferred, since it stalls", len(suspects))
		h.slow = append(h.slow, culprit)
	case f.Stalled: // each further stall would cost a minute, so separate the mutants that it needs
		if at := slices.Index(suspects, culprit); at > 0 {
			leaving = suspects[:(at+1)/2]
		}
		h.logf("%d of %d suspects are deferred, since they stall only together", len(leaving), len(suspects))
		h.deferred = append(h.deferred, leaving...)
	case recurred:
		h.logf("one of %d suspects is deferred, since it fails only with others", len(suspects))
		h.deferred = append(h.deferred, culprit)
	default: // more suspects leave each time, in case the ranking is wrong
		leaving = suspects[:min(1<<g.puzzles, (len(suspects)+1)/2)]
		h.logf("%d of %d suspects are deferred, since the failure does not recur", len(leaving), len(suspects))
		h.deferred, g.puzzles = append(h.deferred, leaving...), g.puzzles+1
	}
	g.On = without(g.On, leaving...)
	return b.err
}
