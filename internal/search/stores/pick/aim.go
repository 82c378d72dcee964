package pick

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/history/lastwrite"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// MaxNodes returns the size of the largest cluster in the series.
func (s Series) MaxNodes() int { return s.largest().Nodes }

// An Aim describes a short run for some items of a checklist.
type Aim struct {
	Workload string
	Group    string   // of scenarios
	Kinds    []string // of fault; none for a run without faults
	OnAll    []string // those that must hit all nodes
	// Lags means that an absent node must miss many writes, rather than stay away for long.
	Lags bool
	// Objects means that requests to the S3 service fail, in place of the Kinds. With Crashes, a
	// crash follows each.
	Objects, Crashes bool
	// LastWrites means that the only one of the Kinds must follow each write function in turn.
	LastWrites bool
	// Attempts counts the earlier runs for the same item. Each makes the next one longer.
	Attempts int
}

// Aimed returns the options of the run for an aim.
func (s Series) Aimed(a Aim, seed int64) (runspec.Options, error) {
	const usualNodes, longestFactor, lagTime, absenceTime = 3, 4, 15 * time.Second, 105 * time.Second
	factor := time.Duration(min(a.Attempts+1, longestFactor))
	st := &style{
		name: "aimed", faults: a.faults, scenarios: true, peers: true, maxNodes: usualNodes, loads: briefLoad,
		lengths: weights[time.Duration]{{1, factor * portionLength(len(a.Kinds))}}, thresholds: weights[thresholds]{{1, lowLimits}},
	}
	t := turn{workload: a.Workload}
	switch {
	case a.Objects && a.Crashes:
		*st = *objectCrashes
		st.lengths = weights[time.Duration]{{1, factor * st.lengths[0].value}}
	case a.Objects:
		*st, t.name = *objectErrors, firstWithKills
		st.lengths = weights[time.Duration]{{1, factor * time.Minute}} // the rarer requests have their turn late
	case a.LastWrites: // with few clients, few operations overlap
		twoEach := runspec.Traffic{Clients: values{"2n"}, Rate: values{"50..60"}}
		st.loads, st.thresholds[0].value = weights[load]{{1, load{twoEach, twoEach}}}, usualLimits
	case a.Lags:
		st.lengths[0].value, st.thresholds[0].value, st.loads = factor*lagTime, mostLowest, weights[load]{{1, full}}
	case a.Group == nemesis.Absences:
		st.lengths[0].value, st.idle, st.loads = absenceTime, true, weights[load]{{1, trickle}}
	case a.Group == nemesis.FailingDisks:
		st.thresholds[0].value = usualLimits
	}
	if a.Workload == history.OwnWorkload && !st.idle {
		st.loads = applicationLoad
	}
	o, name := s.configure(st, t, seed)
	if name == "" {
		return o, fmt.Errorf("workload %s cannot run with the faults %s", a.Workload, strings.Join(a.Kinds, ", "))
	}
	if a.LastWrites {
		o = s.withLastWrites(o, lastCrashes*int(factor))
	}
	return o, nil
}

// lastCrashes is how many crashes it usually takes for one to follow each of three functions.
const lastCrashes = 16

// withLastWrites returns the options of an aim with one write function at a time, and with a plan
// that repeats its only fault. Each repetition waits until the store serves again.
func (s Series) withLastWrites(o runspec.Options, times int) runspec.Options {
	if w, _ := runspec.FindWorkload(o.Workload); slices.ContainsFunc(w.Options, func(o history.Option) bool { return o.Name == lastwrite.Option }) {
		o = o.WithDefaults(map[string]string{lastwrite.Option: lastwrite.InTurn})
	}
	kind, targets, _ := strings.Cut(o.Nemesis[1], ":")
	target, _, _ := strings.Cut(cmp.Or(targets, nemesis.One), "+")
	o = s.withPlan(o, nil, time.Duration(times+1)*time.Second/2)
	o.Plan = fmt.Sprintf("lane %s at 200ms..500ms every 500ms times %d %s %s for 20ms\n", history.ProvokeLane, times, kind, target)
	return o
}

// faults returns the value of --nemesis for the aim, or nil if the candidates do not allow it.
func (a Aim) faults(c choice) []string {
	if len(a.Kinds) == 0 {
		return []string{runspec.NoFaults}
	}
	var faults []string
	for _, kind := range a.Kinds {
		faults = append(faults, c.where(func(candidate string) bool { return nameOf(candidate) == kind })...)
	}
	for i, fault := range faults {
		if slices.Contains(a.OnAll, fault) { // unless the user has chosen its targets
			faults[i] += ":" + nemesis.All
		}
	}
	if len(choice{candidates: faults}.kindsOf(a.Group)) == 0 {
		return nil
	}
	return append([]string{nemesis.Scenario + ":" + a.Group}, faults...)
}
