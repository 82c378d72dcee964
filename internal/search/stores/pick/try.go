package pick

import (
	"cmp"
	"errors"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
	"rift/workloads"
)

// ErrUnfit means that a run's workload or settings rule out the faults of its item.
var ErrUnfit = errors.New("the run cannot have the faults that it is meant for")

// Try returns the options of an item's run that follows its first n, and has a seed.
func (s Series) Try(it Item, n uint64, seed int64) (o runspec.Options, err error) {
	switch {
	case it.style == nil:
		o, _ = s.Run(n, seed)
	case it.style == concentrated:
		o, err = s.provoking(it, n, seed)
	default:
		o = s.staging(it, n, seed)
	}
	if err != nil {
		return o, err
	}
	const slowFailover, quickTimers, shortest = 10 * time.Second, 4, 20 * time.Millisecond
	if s.Cluster == history.Simulated && n%quickTimers < quickTimers-1 && o.Nodes > 1 {
		o = o.WithRanges(s.System, s.Options.Set, func(option systemfile.Option) string {
			if d, err := time.ParseDuration(o.Set[option.Name]); err == nil && d > 0 && d < shortest {
				return "" // such a timer can make an idle simulation ten times as expensive
			}
			return o.Set[option.Name]
		})
	}
	if o.Holds == nil && o.Engine == history.Native && o.Nodes > 1 && seed%2 == 1 { // they are a quarter of a cluster's cost
		o.Holds = []string{history.NoHolds}
	}
	if took := s.Learned.Takeover(); took > slowFailover && runspec.HasAutoPace(o, s.System) {
		o.Pace = history.MeasuredPace(took.Round(time.Second))
	}
	return s.withSwitches(o, it, n), nil
}

// shortRuns is how many of an item's first runs have its shortest length, and low or usual limits.
const shortRuns = 2

// staging is like [Series.Try] for an item whose style generates its faults.
func (s Series) staging(it Item, n uint64, seed int64) runspec.Options {
	st := *it.style
	if it.set != nil {
		s.Options = s.Options.WithDefaults(it.set)
	}
	if n < uint64(max(it.Opening, shortRuns)) {
		limits := lowestLimits // the run has too few operations to reach higher ones often
		if st.scenarios && (n%2 == 0) == (st.opening == twice || it.Feature != "") {
			limits = usualLimits
		}
		st.lengths, st.thresholds = st.lengths[:1], weights[thresholds]{{1, limits}}
	}
	if s.Cluster == history.Simulated && st.opening == twice {
		st.lengths = halved(st.lengths)
	}
	// The disk that differs most from the default comes first, since other runs prefer the default.
	if disks := s.Options.CrashDisks(s.System); st.opening == perDisk && len(disks) > 1 {
		s.Options.Disk, s.Options.Fixed.Disk = disks[(n+1)%uint64(len(disks))], true
	}
	workload := cmp.Or(it.workload, s.workloadOf(&st, n, it.offset))
	if st.scenarios && !st.patient && runspec.FeatureOf(workload) == history.LargeValues { // it keeps writing new keys
		st.loads = crashLoad
	}
	o, _ := s.configure(&st, turn{style: n, name: n, workload: workload}, seed)
	return o
}

// halved returns some lengths for the simulation. A run costs little to start there, and two short
// ones have more settings than a long one.
func halved(lengths weights[time.Duration]) weights[time.Duration] {
	return lists.Map(lengths, func(l weighted[time.Duration]) weighted[time.Duration] { l.value /= 2; return l })
}

// workloadOf returns the workload of a style's run that follows its first n. Each round has those
// that the style prefers, and then one of all.
func (s Series) workloadOf(st *style, n, offset uint64) string {
	own := s.preferred(st)
	if st.keepsWorkloads && own != nil {
		return own[n%uint64(len(own))]
	}
	round := uint64(len(own) + 1)
	if n%round < round-1 {
		return own[n%round]
	}
	return s.broadWorkload(n/round + offset)
}

// withSwitches returns the options of an item's run that follows its first n, with each feature of
// their workload on or off. The opening has only those that an item needs, since each can hide the
// bugs of another.
func (s Series) withSwitches(o runspec.Options, it Item, n uint64) runspec.Options {
	const seldom = 4
	r, set := history.Rand(o.Seed, "soak/switches"), make(map[string]string)
	for _, sw := range switchesOf(o.Workload, s.System) {
		on := r.IntN(2) == 0 && n >= uint64(it.Opening)
		switch {
		case it.Feature != "":
			on = sw.Name == it.Feature
		case sw.Bulk && it.Work.Activity == provoke.CatchUp:
			on = true
		case sw.Bulk: // it is expensive
			on = on && r.IntN(seldom) == 0 && n > 0 && it.style == concentrated
		}
		if set[sw.Name] = workloads.Off; on {
			set[sw.Name] = workloads.On
		}
	}
	w, _ := runspec.FindWorkload(o.Workload) // it is one of the series
	if len(set) == 0 {
		return o
	}
	if _, sized := lists.Find(w.Options, func(o history.Option) bool { return o.Name == workloads.LargestOption }); sized && it.style != nil {
		set[workloads.LargestOption] = workloads.SmallValues // the runs with random faults have large ones
	}
	return o.WithDefaults(set)
}
