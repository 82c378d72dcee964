package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// window is a part of the main phase in which faults are injected. Between windows there are none.
type window struct{ from, to time.Duration }

// tempo sets the density of a schedule.
type tempo struct {
	noisy, quiet fault.Span // length of a window, and of the time between two
	gap          fault.Span // between faults of one lane
	chance       float64    // that a lane takes part in a window
}

// defaultTempo is the tempo of Schedule. Swarm picks random ones.
var defaultTempo = tempo{
	noisy:  fault.Span{Min: 6 * time.Second, Max: 15 * time.Second},
	quiet:  fault.Span{Min: 2 * time.Second, Max: 5 * time.Second},
	gap:    fault.Span{Min: 500 * time.Millisecond, Max: 3 * time.Second},
	chance: 0.9,
}

// minLength is the minimum duration of a generated fault.
const minLength = 500 * time.Millisecond

// lane holds the parameters from which the faults of one lane are generated.
type lane struct {
	name    string
	choices []Choice // taken in turn
	tempo   tempo
}

// Schedule generates the faults for a main phase of the given length. Each kind gets its own lane,
// and all lanes share alternating noisy and quiet windows. Every kind occurs at least once, and
// every fault is healed by the end of the phase. The result depends only on the arguments.
func Schedule(seed int64, length time.Duration, choices []Choice) []history.PlannedFault {
	choices, copies := withBases(choices)
	windows := drawWindows(history.Rand(seed, "nemesis/windows"), length, defaultTempo)
	points, choices := takeSweep(choices)
	plan, choices := drawContinual(seed, length, choices)
	if points != nil {
		plan = append(plan, points.draw(history.Rand(seed, "nemesis/points"), length, denseSweep)...)
	}
	for _, c := range choices {
		l := lane{c.Kind.Name, []Choice{c}, defaultTempo}
		plan = append(plan, l.draw(history.Rand(seed, "nemesis/lane/"+c.Kind.Name), windows)...)
	}
	return copies.apply(numbered(plan))
}

// drawContinual fills the main phase with the faults of continual kinds, one right after the other.
// It returns them and those of Lag, the sweeps, Scenario and Burst, and the other choices.
func drawContinual(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	plan, choices = drawLag(seed, length, choices)
	swept, choices := drawMessageSweep(seed, length, choices)
	failed, choices := drawObjectSweep(seed, length, choices)
	plan = slices.Concat(plan, swept, failed)
	for _, c := range choices {
		if !c.Kind.Continual {
			others = append(others, c)
			continue
		}
		l := lane{name: c.Kind.Name, choices: []Choice{c}}
		plan = l.fill(plan, history.Rand(seed, "nemesis/lane/"+l.name), window{min(minLength, length/8), length})
	}
	staged, others := drawScenarios(seed, length, others)
	bursts, others := drawBursts(seed, length, others)
	return slices.Concat(plan, staged, bursts), others
}

// numbered sorts faults by start time and assigns their IDs.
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

// fill appends at least one fault, and as many as fit into the window.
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

// A Choice is a kind of fault that a test asks for, with the targets it may use.
type Choice struct {
	Kind    Kind
	Targets []string // a subset of the kind's targets; never empty
}

// ParseChoices parses the values of the --nemesis flag, such as "kill", "kill:leader" or
// "partition:ring+halves".
func ParseChoices(parts []string) ([]Choice, error) {
	var choices []Choice
	for _, part := range parts {
		name, targets, aimed := strings.Cut(part, ":")
		kind, err := findChoice(name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind.Name == name }) {
			return nil, fmt.Errorf("invalid --nemesis: %q appears twice; join several targets with +, as in kill:leader+one", name)
		}
		choice := Choice{Kind: kind, Targets: kind.Targets}
		if aimed {
			choice.Targets = strings.Split(targets, "+")
			for _, t := range choice.Targets {
				if err := fault.CheckTarget(name, t, slices.Concat(kind.Targets, kind.Named)); err != nil {
					return nil, err
				}
			}
		}
		choices = append(choices, choice)
	}
	return choices, nil
}

// Fitting returns every kind that a run with these settings can have, with all its targets. The
// last is [CrashPoints], if it fits.
func Fitting(s Setting) []Choice {
	var fitting []Choice
	for _, k := range slices.Concat(Kinds, SimulatedKinds, ObjectKinds, learnedKinds(), []Kind{crashPoints}) {
		if k.Fits == nil || k.Fits(s) == nil {
			fitting = append(fitting, Choice{Kind: k, Targets: k.Targets})
		}
	}
	return fitting
}
