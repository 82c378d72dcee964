package main

import (
	"cmp"
	"context"
	"slices"
)

// otherSeeds is the number of further seeds with which a suspect is tried alone, since the other
// mutants may only have changed the timing.
const otherSeeds = 2

// rank orders the mutants that were infected in a failure. Those that have been infected in the
// fewest other runs come first.
func (h *hunt) rank(result soaked) []string {
	others := func(id string) int {
		if slices.Contains(h.usual, id) {
			return result.Infected[id] + 1
		}
		return result.Infected[id]
	}
	return slices.SortedStableFunc(slices.Values(result.Failure.Infected), func(a, b string) int { return cmp.Compare(others(a), others(b)) })
}

// A blame looks for the mutant that has caused a failure.
type blame struct {
	hunt    *hunt
	failure failure
	proof   string // the directory of an invalid run with only one mutant on
	err     error  // the first
}

// recurs repeats the failed run with only some mutants on, and reports whether it fails again.
func (b *blame) recurs(ctx context.Context, on []string, offset int) bool {
	if b.err != nil || b.hunt.limit <= 0 {
		return false
	}
	var again repeated
	again, b.err = b.hunt.repeat(ctx, b.failure, on, offset)
	if b.hunt.charge(again.CPU); again.Fails && len(on) == 1 && !b.failure.Stalled {
		b.proof = again.Dir
	}
	return again.Fails
}

// narrow returns the mutant that the failure most likely needs, and sets the proof if that fails
// alone. It also reports whether the failure has recurred at all.
func (b *blame) narrow(ctx context.Context, suspects []string) (culprit string, recurred bool) {
	// The shortest prefix that fails ends with a mutant that is needed, even if others are too. The
	// search leans towards short prefixes, because a run that passes takes less time.
	passes, fails := 0, len(suspects)
	for n := 1; n < fails; n = passes + max(1, (fails-passes+1)/3) {
		if b.recurs(ctx, suspects[:n], 0) {
			fails, recurred = n, true
		} else {
			passes = n
		}
	}
	culprit = suspects[fails-1]
	if b.proof != "" || b.failure.Stalled || b.recurs(ctx, []string{culprit}, 0) {
		return culprit, true
	}
	if !recurred {
		culprit = suspects[0]
	}
	for offset := 1; offset <= otherSeeds && b.proof == ""; offset++ {
		b.recurs(ctx, []string{culprit}, offset)
	}
	return culprit, recurred
}
