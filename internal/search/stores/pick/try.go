package pick

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
	"rift/workloads"
)

// ErrUnfit means that a run's workload or settings rule out the faults of its item.
var ErrUnfit = errors.New("the run cannot have the faults that it is meant for")

// Try returns the options of an item's run that follows its first n, and has a seed.
func (s Series) Try(it Item, n uint64, seed int64) (o runspec.Options, err error) {
	system, err := runspec.FindSystem(s.Options.System, s.Options.Program)
	switch {
	case err != nil:
	case it.style == nil:
		o, _, err = s.Run(n, seed)
	case it.style == concentrated:
		o, err = s.provoking(it, n, system, seed)
	default:
		o = s.staging(it, n, system, seed)
	}
	if err != nil {
		return o, err
	}
	const slowFailover, quickTimers = 10 * time.Second, 4
	if s.Cluster == history.Simulated && n%quickTimers < quickTimers-1 && o.Nodes > 1 {
		o = o.WithSlowerTimers(system, s.Options.Set)
	}
	if took := s.Learned.Takeover(); took > slowFailover && runspec.HasAutoPace(o, system) {
		o.Pace = history.MeasuredPace(took.Round(time.Second))
	}
	return s.withSwitches(o, it, n, system), nil
}

// shortRuns is how many of an item's first runs have its shortest length, and low or usual limits.
const shortRuns = 2

// staging is like [Series.Try] for an item whose style generates its faults.
func (s Series) staging(it Item, n uint64, system harness.System, seed int64) runspec.Options {
	st := *it.style
	if it.set != nil {
		s.Options = withDefaults(s.Options, it.set)
	}
	if n < uint64(max(it.Opening, shortRuns)) {
		limits := lowLimits
		if st.scenarios && st.usualFirst == (n%2 == 0) && st.opening != onlyOnce {
			limits = usualLimits
		}
		st.lengths, st.thresholds = st.lengths[:1], weights[thresholds]{{1, limits}}
	}
	// The disk that differs most from the default comes first, since other runs prefer the default.
	if disks := s.Options.CrashDisks(system); st.opening == perDisk && len(disks) > 1 {
		s.Options.Disk, s.Options.Fixed.Disk = disks[(n+1)%uint64(len(disks))], true
	}
	o, _ := s.configure(&st, turn{style: n, name: n, workload: cmp.Or(it.workload, s.workloadOf(&st, n, it.offset))}, system, seed)
	return o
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
// their workload on or off. A feature that may have caused a known failure is seldom on. The
// opening has only those that an item needs, since each can hide the bugs of another.
func (s Series) withSwitches(o runspec.Options, it Item, n uint64, system harness.System) runspec.Options {
	const seldom = 4
	r, set := history.Rand(o.Seed, "soak/switches"), make(map[string]string)
	for _, sw := range switchesOf(o.Workload, system) {
		on := r.IntN(2) == 0 && n >= uint64(it.Opening)
		switch {
		case it.feature != "":
			on = sw.Name == it.feature
		case sw.Bulk && it.Work.Activity == provoke.CatchUp:
			on = true
		case sw.Bulk: // it is expensive
			on = on && r.IntN(seldom) == 0 && n > 0 && it.style == concentrated
		case slices.Contains(s.Suspects, sw.Name):
			on = on && r.IntN(seldom) == 0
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
	return withDefaults(o, set)
}

// withDefaults returns the options with further values for --set, unless they have their own.
func withDefaults(o runspec.Options, set map[string]string) runspec.Options {
	set = maps.Clone(set)
	maps.Copy(set, o.Set)
	o.Set = set
	return o
}
