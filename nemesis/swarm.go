package nemesis

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// Swarm is like [Schedule], but varies more from seed to seed. It picks a random subset of the
// kinds and of their targets, the number of lanes, the density of each lane, and the window
// lengths. Leaving faults out matters as much as including them: a system that is always
// partitioned never reaches the states that only a pause exposes (Groce et al., Swarm Testing,
// ISSTA 2012). The result depends only on the arguments.
func Swarm(seed int64, length time.Duration, candidates []Choice) []history.PlannedFault {
	candidates, copies := withBases(candidates)
	if points, others := takeSweep(candidates); points != nil {
		return copies.apply(points.swarm(seed, length, others))
	}
	plan, candidates := drawContinual(seed, length, candidates)
	if len(candidates) == 0 {
		return copies.apply(numbered(plan))
	}
	r := history.Rand(seed, "nemesis/swarm")
	windows := drawWindows(r, length, drawTempo(r))
	for _, l := range drawLanes(r, drawChoices(r, candidates)) {
		plan = append(plan, l.draw(history.Rand(seed, "nemesis/swarm/lane/"+l.name), windows)...)
	}
	return copies.apply(numbered(plan))
}

// drawChoices picks up to half of the candidates at random, each with a subset of its targets.
func drawChoices(r *rand.Rand, candidates []Choice) []Choice {
	few := 1 + r.IntN((len(candidates)+1)/2)
	var chosen []Choice
	for _, i := range r.Perm(len(candidates))[:few] {
		c := candidates[i]
		places := r.Perm(len(c.Targets))[:1+r.IntN(len(c.Targets))]
		slices.Sort(places)
		some := Choice{Kind: c.Kind}
		for _, at := range places {
			some.Targets = append(some.Targets, c.Targets[at])
		}
		chosen = append(chosen, some)
	}
	return chosen
}

// drawLanes deals the choices out to lanes, at least one to each.
func drawLanes(r *rand.Rand, chosen []Choice) []lane {
	lanes := make([]lane, 1+r.IntN(len(chosen)))
	for i := range lanes {
		lanes[i] = lane{name: strconv.Itoa(i + 1), tempo: drawTempo(r)}
	}
	for i, c := range chosen {
		at := i
		if at >= len(lanes) {
			at = r.IntN(len(lanes))
		}
		lanes[at].choices = append(lanes[at].choices, c)
	}
	return lanes
}

// drawTempo picks a random tempo, from one that barely lets a system recover to one that it barely
// notices.
func drawTempo(r *rand.Rand) tempo {
	return tempo{
		noisy:  drawSpan(r, 2*time.Second, 12*time.Second),
		quiet:  drawSpan(r, 500*time.Millisecond, 4*time.Second),
		gap:    drawSpan(r, 200*time.Millisecond, 4*time.Second),
		chance: 0.4 + 0.6*r.Float64(),
	}
}

// drawSpan returns a random range. Its lower bound is log-uniform between lo and hi, and its upper
// bound is at most twice that.
func drawSpan(r *rand.Rand, lo, hi time.Duration) fault.Span {
	from := fault.LogUniform(r, lo, hi)
	return fault.Span{Min: from, Max: from + fault.Between(r, 0, from)}
}
