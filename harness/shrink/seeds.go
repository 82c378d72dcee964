package shrink

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"sync"
)

// Most candidates lack something that the violation needs, and no seed makes them fail. So a
// candidate gets further seeds only now and then, and more often once that has paid off. Before the
// search ends, it tries each removal with all seeds.
const (
	retryOneIn = 6 // of the candidates that are rejected
	retryAward = 6 // how many more get further seeds after one of those seeds has failed
)

// luck decides which candidates get further seeds.
type luck struct {
	allSeeds bool // all do
	rejected int
	retries  int // that have been awarded, and are left
}

func (l *luck) worthRetrying() bool {
	return l.allSeeds || l.retries > 0 || l.rejected%retryOneIn == retryOneIn-1
}

// withAllSeeds calls f, whose candidates get all seeds.
func (l *luck) withAllSeeds(f func() bool) bool {
	l.allSeeds = true
	defer func() { l.allSeeds = false }()
	return f()
}

// accept tries a candidate that is smaller than the best case. If it fails, it becomes the best
// case.
func (h *shrinker) accept(c Case) bool {
	seeds, jobs := min(1, h.Seeds), max(1, h.Jobs)
	if h.worthRetrying() {
		seeds = h.Seeds
	}
	var untried []Case
	for i := range seeds {
		one := c
		if one.Seed += int64(i); !h.passed[one.digest()] {
			untried = append(untried, one)
		}
	}
	if len(untried) == 0 {
		return false
	}
	for ; len(untried) > 0 && h.err == nil; untried = untried[min(jobs, len(untried)):] {
		if h.acceptAny(untried[:min(jobs, len(untried))]) {
			if h.best.Seed != c.Seed {
				h.retries += retryAward
			}
			return true
		}
	}
	h.rejected, h.retries = h.rejected+1, max(0, h.retries-1)
	return false
}

// acceptAny runs some cases in parallel. If several fail, the first wins, even if it finishes last.
func (h *shrinker) acceptAny(cases []Case) bool {
	if h.err = h.ctx.Err(); h.err != nil {
		return false
	}
	ctx, cancel := context.WithCancel(h.ctx)
	var trying sync.WaitGroup
	defer trying.Wait()
	defer cancel()
	type result struct {
		found Found
		err   error
	}
	results := make([]chan result, len(cases))
	for i, c := range cases {
		results[i] = make(chan result, 1)
		trying.Go(func() {
			found, err := h.Try(ctx, c)
			results[i] <- result{found, err}
		})
	}
	for i, c := range cases {
		r := <-results[i]
		h.runs++
		if h.err = r.err; h.err != nil {
			return false
		}
		// so close to the end, the next run might miss it
		tooLate := c.Rounds == 0 && c.Time < h.best.Time && r.found.Witness+h.Late > c.Time
		if r.found.Fails && !tooLate {
			h.best, h.found, h.accepted = c, r.found, true
			return true
		}
		h.passed[c.digest()] = !r.found.Fails
	}
	return false
}

// A digest identifies a case.
type digest [sha256.Size]byte

func (c Case) digest() digest {
	encoded, _ := json.Marshal(c) // its values come from JSON
	return sha256.Sum256(encoded)
}
