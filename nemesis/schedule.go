package nemesis

import (
	"math/rand/v2"
	"sort"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// window is a stretch of the main phase in which faults are put in; between windows it is quiet.
type window struct{ from, to time.Duration }

// tempo is how dense a schedule is.
type tempo struct {
	noisy, quiet fault.Span // lengths of windows, and of what is between them
	gap          fault.Span // between faults of one lane
	chance       float64    // that a lane takes part in a window
}

// defaultTempo is the tempo of Schedule. Swarm draws its own.
var defaultTempo = tempo{
	noisy:  fault.Span{Min: 6 * time.Second, Max: 15 * time.Second},
	quiet:  fault.Span{Min: 2 * time.Second, Max: 5 * time.Second},
	gap:    fault.Span{Min: 500 * time.Millisecond, Max: 3 * time.Second},
	chance: 0.9,
}

// minLength is the length of the shortest fault that is drawn.
const minLength = 500 * time.Millisecond

// lane is what faults of one lane are drawn from.
type lane struct {
	name    string
	choices []Choice // taken in turn
	tempo   tempo
}

// Schedule draws the faults of a main phase of the given length: a lane for each kind, noisy and
// quiet windows common to all. Every kind comes at least once, and all are healed by the end of the
// phase. It is a pure function of its arguments.
func Schedule(seed int64, length time.Duration, choices []Choice) []history.PlannedFault {
	windows := drawWindows(history.Rand(seed, "nemesis/windows"), length, defaultTempo)
	plan, choices := drawContinual(seed, length, choices)
	for _, c := range choices {
		l := lane{c.Kind.Name, []Choice{c}, defaultTempo}
		plan = append(plan, l.draw(history.Rand(seed, "nemesis/lane/"+c.Kind.Name), windows)...)
	}
	return numbered(plan)
}

// drawContinual fills the main phase with the faults of continual kinds, one right after the other.
// It returns them, and the other choices.
func drawContinual(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	for _, c := range choices {
		if !c.Kind.Continual {
			others = append(others, c)
			continue
		}
		l := lane{name: c.Kind.Name, choices: []Choice{c}}
		plan = l.fill(plan, history.Rand(seed, "nemesis/lane/"+l.name), window{min(minLength, length/8), length})
	}
	return plan, others
}

// numbered puts faults in the order of their times, and numbers them.
func numbered(plan []history.PlannedFault) []history.PlannedFault {
	sort.SliceStable(plan, func(a, b int) bool { return plan[a].At < plan[b].At })
	for i := range plan {
		plan[i].ID = i + 1
	}
	return plan
}

func drawWindows(r *rand.Rand, length time.Duration, t tempo) []window {
	var windows []window
	at := min(fault.Between(r, t.quiet.Min/2, t.quiet.Max/2), length/8)
	last := length - length/16
	for at < last {
		end := min(at+fault.Between(r, t.noisy.Min, t.noisy.Max), last)
		if end-at >= min(t.noisy.Min, length/2) || len(windows) == 0 {
			windows = append(windows, window{at, end})
		}
		at = end + fault.Between(r, t.quiet.Min, t.quiet.Max)
	}
	return windows
}

// draw fills windows with the lane's faults, at least one.
func (l lane) draw(r *rand.Rand, windows []window) []history.PlannedFault {
	var faults []history.PlannedFault
	for _, w := range windows {
		if r.Float64() < l.tempo.chance {
			faults = l.fill(faults, r, w)
		}
	}
	if len(faults) == 0 {
		faults = l.fill(faults, r, windows[r.IntN(len(windows))])
	}
	return faults
}

// fill puts faults into a window after those that there are, at least one.
func (l lane) fill(faults []history.PlannedFault, r *rand.Rand, w window) []history.PlannedFault {
	at := w.from + fault.Between(r, 0, min(l.tempo.gap.Max, (w.to-w.from)/4))
	for before := len(faults); at+minLength <= w.to || len(faults) == before; {
		c := l.choices[len(faults)%len(l.choices)]
		f := c.Kind.Draw(r, c.Targets)
		f.Kind, f.Lane, f.Seed = c.Kind.Name, l.name, int64(r.Uint64()>>12)
		f.At = history.Duration(at)
		f.For = min(f.For, history.Duration(max(w.to-at, minLength)))
		faults = append(faults, f)
		at += time.Duration(f.For) + fault.Between(r, l.tempo.gap.Min, l.tempo.gap.Max)
	}
	return faults
}
