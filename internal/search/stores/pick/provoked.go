package pick

import (
	"cmp"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/workloads"
)

// concentrated has the settings of the runs that repeat one kind of work. With few operations
// between them, a run affords more repetitions.
var concentrated = staged(8*time.Second, style{name: "concentrated", faults: choice.all, peers: true, loads: weights[load]{{1, few}, {2, sparse}, {1, spells}}})

// Races is the item whose runs have only concurrent requests and held threads. It is not among
// [Series.Items], since a soak gives it a share of its own.
var Races = Item{Name: "races", Work: provoke.Requests, style: concentrated}

// HasRaces reports whether the series has [Races]. A cluster has [Storms] instead, and a user who
// has named some faults wants the time spent on those.
func (s Series) HasRaces() bool {
	return s.Cluster == history.Simulated && len(s.Options.Nemesis) == 0 && s.isStore() && s.MaxNodes() == 1
}

// storeOf returns what a plan may do in a run with some options. It leaves out the faults whose
// targets the user has chosen, and those that would excuse a violation.
func (s Series) storeOf(o runspec.Options) provoke.Store {
	o.Nemesis = s.Options.Nemesis
	spec, err := runspec.New(o)
	if err != nil {
		return provoke.Store{}
	}
	c := s.choice(o)
	store := provoke.Store{
		Nodes: o.Nodes, Refused: runspec.RefusedOperations(spec.System), HasRoles: len(spec.Test.Roles)+len(spec.Test.Groups) > 0,
		HasDisk: c.points != nil, SeesCode: c.seesCode, KeepsQuorum: spec.Test.KeepQuorum, FailsOver: !s.waitsInVain(),
	}
	store.CanAim = func(kind, target string) bool {
		return spec.CanAim(kind, target) && (target != nemesis.Grow || o.Spares > 0)
	}
	for _, name := range c.promised() {
		if k, err := nemesis.Find(name); err == nil {
			store.Kinds = append(store.Kinds, k)
		}
	}
	return store
}

// provoking is like [Series.Try] for an item that provokes some work.
func (s Series) provoking(it Item, n uint64, seed int64) (runspec.Options, error) {
	st := s.styleFor(it, n)
	workload := s.noticing(it, st, n)
	if large := largeValues(s.Workloads); it.Work.Activity == provoke.CatchUp && (n+it.offset)%2 == 1 && len(large) > 0 && !writesInBulk(workload, s.System) {
		s, workload = s.withMegabytes(st), large[0]
	} else if runspec.FeatureOf(workload) == history.LargeValues { // it keeps writing new keys
		st.loads = crashLoad
	}
	o, _ := s.configure(st, turn{style: n, workload: workload}, seed)
	plan := provoke.Plan{Store: s.storeOf(o), Work: it.Work, Hit: it.Hit, Known: s.Known, Turn: max(0, int(n)+1-max(1, it.Opening)) / 2}
	if !plan.Allows(it.Work, it.Hit) {
		return o, ErrUnfit
	}
	plan.Bulk = writesInBulk(o.Workload, s.System)
	if it.Hit.Name != "" {
		plan.Turn += int(it.offset / 2)
	}
	if plan.HasDisk && cmp.Or(o.Disk, runspec.AutoDisk) == runspec.AutoDisk { // it shows the file calls
		o.Disk = o.CrashDisks(s.System)[0]
	}
	faults, length := plan.Generate(history.Rand(seed, "soak/provoke"), o.Time)
	return s.withPlan(o, faults, length), nil
}

// withMegabytes returns the series for a catch-up that takes several messages, and changes its
// style to suit. It is for a store that has no cheaper way to write in bulk.
func (s Series) withMegabytes(st *style) Series {
	if s.Options.Set[workloads.LargestOption] != workloads.SmallValues {
		st.loads, st.thresholds = weights[load]{{1, bulky}}, weights[thresholds]{{1, lowestLimits}}
		s.Options = s.Options.WithDefaults(map[string]string{workloads.MixOption: workloads.BulkMix, workloads.LargestOption: "64kB"})
	}
	return s
}

// withPlan returns some options with a plan of some length in place of their faults.
func (s Series) withPlan(o runspec.Options, faults []history.PlannedFault, length time.Duration) runspec.Options {
	if o.Nemesis, o.Swarm, o.Plan = nil, false, nemesis.Text(faults); !s.Options.Fixed.Time {
		o.Time = length
	}
	if !o.Fixed.DurableAfter { // it was picked for faults that needed a disk
		o.DurableAfter = s.Options.DurableAfter
	}
	return o
}

// styleFor returns the cheapest settings that can show an item's work. If that needs no peers, a
// single node alternates with a cluster: no peer repairs the one, and the other can diverge.
func (s Series) styleFor(it Item, n uint64) *style {
	st, probes := *concentrated, it.Hit.Name == ""
	alone := (n+n/2+it.offset)%2 == 0
	if !probes && n < uint64(it.Opening) {
		alone = it.Work.Activity == provoke.Serving
	}
	if alone && !it.Work.NeedsPeers() && !it.Hit.NeedsPeers() {
		st.maxNodes = 1
	}
	if s.Cluster == history.Simulated {
		st.lengths = halved(st.lengths)
	}
	if n < shortRuns {
		st.lengths, st.thresholds = st.lengths[:1], weights[thresholds]{{1, someLow}}
	}
	switch {
	case it.Work.Activity == provoke.CatchUp, probes && n == 0 && it.Work.Activity != provoke.Stall: // the store must get to the work at all
		st.thresholds = weights[thresholds]{{1, lowLimits}}
	case n < uint64(it.Opening): // no other work gets in its way
		st.thresholds = weights[thresholds]{{1, usualLimits}}
	}
	if st.workloads, st.torn, st.waits = orderDetectors, it.Hit.Crashes(), it.Work.Activity == provoke.Failover; st.torn {
		st.workloads, st.loads = writeDetectors, crashLoad
	}
	switch short := (weights[time.Duration]{{1, 3 * time.Second}}); {
	case it.Work.Activity == provoke.Serving && probes: // requests race, also with the store's start
		st.lengths, st.loads, st.workloads, st.holds = short, weights[load]{{1, crowded}}, contended, true
	case it.Work.Activity == provoke.CatchUp:
		if st.loads = briefLoad; probes || s.Known.Misses[it.Work.Name] > 0 {
			st.lengths = short
		}
	case it.Work.Activity == provoke.Cancel && probes: // holds keep requests in progress
		st.lengths, st.loads, st.workloads, st.holds = weights[time.Duration]{{1, 2 * time.Second}}, briefLoad, strongest, true
	case it.Work.Activity == provoke.Stall: // each takes seconds, and blocks many clients
		st.lengths, st.loads = weights[time.Duration]{{1, 8 * time.Second}}, weights[load]{{1, few}}
	case it.Work.Activity == provoke.Admin && probes && n == 0:
		st.lengths, st.loads = short, briefLoad
	}
	return &st
}

// noticing returns the workload of a run that provokes some work. Two runs in three have the
// broadest one with switches, if there is any, since that checks many features against each other.
// But others come first for a lost or partial write, which they name most clearly.
func (s Series) noticing(it Item, st *style, n uint64) string {
	broadest := lists.First(broadestFirst(s.Workloads), func(name string) bool { return len(switchesOf(name, s.System)) > 0 })
	turn := n + it.offset
	if broadest != "" && (n > 0 || !it.Hit.LosesUnsynced() && it.Work.Activity != provoke.Cancel) {
		if turn%3 < 2 || it.Work.Activity == provoke.CatchUp && (n < uint64(it.Opening) || !s.Known.Provoked[it.Work.Name]) { // it has the bulk writes
			return broadest
		}
		turn /= 3
	}
	if own := s.preferred(st); n == 0 && own != nil {
		return own[turn%uint64(len(own))]
	}
	return s.workloadOf(st, turn, it.offset)
}

// Absence returns the options of the run that shows whether the store has a failover. It ends with
// some other kinds of fault. The error is [ErrUnfit] if the series cannot have such a run.
func (s Series) Absence(others []string, seed int64) (runspec.Options, error) {
	if s.OnWasm() || s.Options.Fixed.Time || !s.variesFaults() || !s.FailsOver() {
		return runspec.Options{}, ErrUnfit
	}
	st := staged(runspec.ShortTime, style{faults: choice.all, minNodes: nemesis.SmallCluster + 1, workloads: orderDetectors, loads: weights[load]{{1, trickle}}})
	st.lengths, st.thresholds = st.lengths[:1], weights[thresholds]{{1, usualLimits}}
	o, _ := s.configure(st, turn{workload: s.workloadOf(st, 0, 0)}, seed)
	faults, length := s.storeOf(o).Absence(history.Rand(seed, "soak/absence"), others)
	if len(faults) == 0 {
		return o, ErrUnfit
	}
	return s.withPlan(o, faults, length), nil
}
