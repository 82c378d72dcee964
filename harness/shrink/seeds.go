package shrink

import (
	"crypto/sha256"
	"encoding/json"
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

func (s Search) laterSeed(seed int64, n int) int64 {
	if s.LaterSeed == nil {
		return seed + int64(n)
	}
	return s.LaterSeed(seed, n)
}

// accept tries a candidate that is smaller than the best case. If it fails, it becomes the best
// case.
func (h *shrinker) accept(c Case) bool {
	if h.err != nil {
		return false
	}
	seeds := min(1, h.Seeds)
	if h.worthRetrying() {
		seeds = h.Seeds
	}
	var untried []Case
	for i := range seeds {
		one := c
		if one.Seed = h.laterSeed(c.Seed, i); !h.passed[one.digest()] {
			untried = append(untried, one)
		}
	}
	if len(untried) == 0 {
		return false
	}
	for _, one := range untried {
		if h.err == nil && h.acceptSeed(one) {
			if h.best.Seed != c.Seed {
				h.retries += retryAward
			}
			return true
		}
	}
	h.rejected, h.retries = h.rejected+1, max(0, h.retries-1)
	return false
}

// acceptSeed is like accept, but tries only the case's own seed.
func (h *shrinker) acceptSeed(c Case) bool {
	if h.err = h.ctx.Err(); h.err != nil {
		return false
	}
	found, err := h.Try(h.ctx, c)
	if h.runs, h.err = h.runs+1, err; err != nil {
		return false
	}
	if found.Use != nil {
		found.Use()
	}
	// so close to the end, the next run might miss it
	tooLate := c.Rounds == 0 && c.Time < h.best.Time && found.Witness+h.Late > c.Time
	if found.Fails && !tooLate {
		h.best, h.found, h.accepted = c, found, true
		return true
	}
	h.passed[c.digest()] = !found.Fails
	return false
}

// A digest identifies a case.
type digest [sha256.Size]byte

func (c Case) digest() digest {
	encoded, _ := json.Marshal(c) // its values come from JSON
	return sha256.Sum256(encoded)
}
