// Package pick picks the options of each run of a soak or a search. A soak works through
// [Series.Items], which depend on what it has learned. [Series.Run] depends only on a seed, and on
// the tables in weights.go. All picks are ordinary options, so a run's command line states them.
package pick

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// A Series is what the runs of a soak or a search have in common.
type Series struct {
	// Options are those of all runs. Their seed orders the styles, workloads and cluster sizes. If
	// they have no swarm, the faults do not vary.
	Options   runspec.Options
	System    harness.System // that they name
	Workloads []string
	Cluster   string // where nodes run, or history.Simulated
	// Learned is what the runs of a soak have shown so far. It is zero in a search.
	Learned replication.Summary
	// Stateless means that the nodes write no files, so that runs leave out the faults of those.
	Stateless bool
	// Failover is how long one has usually taken in those runs, or 0.
	Failover time.Duration
	// Known is what they have shown about the store's work. Items need it.
	Known *provoke.Knowledge
	// Without lists the kinds of fault that runs leave out, unless they would have none.
	Without []string
}

// Run returns the options of the run that follows the first n and has a seed, and the name of its
// style. They depend on nothing else. [runspec.New] reports most errors in them.
func (s Series) Run(n uint64, seed int64) (o runspec.Options, name string) {
	return s.runFrom(s.styles(), n, seed)
}

// runFrom is like [Series.Run], given one round of styles.
func (s Series) runFrom(round []*style, n uint64, seed int64) (o runspec.Options, name string) {
	styles := deck[*style]{seed: s.Options.Seed, stream: "styles", cards: round}
	picked := styles.card(n)
	return s.configure(picked, turn{
		style:    styles.count(n, func(other *style) bool { return other == picked }),
		name:     styles.count(n, func(other *style) bool { return other.name == picked.name }),
		workload: s.workload(styles, n),
	}, seed)
}

// A turn is what a run has by its place in the series, rather than by its seed.
type turn struct {
	style, name uint64 // how many earlier runs had its style, and any style of that name
	workload    string
}

// configure returns the options of a run, and the name of its style. That is empty if the run's
// other settings rule out the style's faults.
func (s Series) configure(picked *style, t turn, seed int64) (o runspec.Options, name string) {
	r := history.Rand(seed, "soak/style")
	o = s.Options.WithWorkload(t.workload)
	o.Seed = seed
	if length := picked.lengths.pick(r); length > 0 && !s.Options.Fixed.Time {
		switch {
		case picked.idle, picked.patient:
			o.Time = length
		case picked.scenarios:
			o.Time = min(o.Time, s.scenarioLength(picked, length))
		default:
			o.Time = min(o.Time, max(length, o.FittingTime()))
		}
	}
	if sizes := s.sizes(picked); len(sizes) > 0 {
		size := deck[string]{seed: s.Options.Seed, stream: "nodes/" + picked.name, cards: sizes}.card(t.style)
		o = o.Resized(values{size}.Pick(r))
		if s.OnWasm() && picked.maxNodes == 1 { // the options name faults that need more nodes
			o = o.OnOneNode()
		}
	}
	if s.variesFaults() {
		// The settings decide which faults fit, and those decide whether there is a disk to vary.
		c := s.choice(s.vary(o))
		c.turn, c.random = t.name, r
		styled := o
		if styled.Nemesis = picked.faults(c); styled.Nemesis != nil && isValid(s.vary(styled)) {
			o, name = styled, picked.name
		}
		if picked.opening == perPortion && !s.Options.Fixed.Time {
			o.Time = min(o.Time, portionLength(len(o.Nemesis)))
		}
	}
	var limits thresholds
	if o = s.vary(o); picked.scenarios || !s.OnWasm() { // VaryWasm picks those of the others
		limits = picked.thresholds.pick(r)
		o = s.withLimits(o, limits)
	}
	if picked.scenarios && runspec.FeatureOf(o.Workload) == history.LargeValues {
		o = withFewBytes(o, picked, limits)
	}
	if picked.patient && !o.Fixed.OpTimeout {
		o.OpTimeout = max(o.OpTimeout, sdkTime)
	}
	if picked.holds && s.Cluster == history.Simulated && o.Holds == nil {
		o.Holds = []string{history.AllHolds}
	}
	loads := s.loadsOf(picked)
	switch name {
	case Chains.Name:
		o, loads = s.forChains(o)
	case Storms.Name:
		o, loads = s.forStorm(o)
	}
	l := loads.pick(r)
	if s.Cluster == history.Simulated {
		l.real = l.simulated
	}
	return o.WithLoad(s.System, l.real).WithFewRequests().WithoutUnfit(s.Options.Set, s.Cluster), name
}

// OnWasm reports whether the nodes run as WebAssembly.
func (s Series) OnWasm() bool {
	return s.Cluster == history.Simulated && s.Options.Engine != history.Native
}

// variesFaults reports whether styles pick the faults. They do not if the user has asked for a
// style, such as lag, or for a planted bug.
func (s Series) variesFaults() bool {
	o := s.Options
	return o.Swarm && len(o.Bugs) == 0 && !slices.ContainsFunc(o.Nemesis, func(candidate string) bool {
		return nemesis.Composite(kindOf(candidate)) || candidate == runspec.NoFaults
	})
}

// isStore reports whether the system is a store, and not an application or a set of test templates.
// A soak provokes work only in a store.
func (s Series) isStore() bool {
	several := hasSeveral(harness.RolesOf(s.System, history.Test{Nodes: s.Options.Nodes}))
	return !s.hasTemplates() && (!several || s.isReplicated())
}

func (s Series) hasTemplates() bool {
	return slices.Equal(s.Workloads, []string{history.TemplatesWorkload})
}

// loadsOf returns the loads of a style, or those that the kind of system needs instead.
func (s Series) loadsOf(st *style) weights[load] {
	switch {
	case s.OnWasm() && !st.scenarios:
		return wasmLoad
	case s.hasTemplates():
		return commandLoad
	case !s.isStore() && !st.idle && !st.holds && !st.patient:
		return applicationLoad
	}
	return st.loads
}

// styles returns one round of the styles of [Series.Run].
func (s Series) styles() []*style {
	switch {
	case !s.variesFaults() || len(s.choice(s.largest()).candidates) == 0:
		return []*style{fixed}
	case s.OnWasm():
		return lists.Filter(wasm.cards(), s.fits())
	}
	return lists.Filter(unmodified.cards(), s.fits())
}

// fits returns a function that reports whether a style fits the series.
func (s Series) fits() func(*style) bool {
	largest := s.largest()
	c := s.choice(largest)
	c.random = history.Rand(0, "") // only whether there are faults matters
	return func(st *style) bool { return largest.Nodes >= st.minNodes && st.faults(c) != nil }
}

// largest returns the options of the first workload on the largest cluster.
func (s Series) largest() runspec.Options {
	o := s.Options.WithWorkload(s.Workloads[0])
	if !s.Options.Fixed.Nodes {
		for _, size := range s.Options.Sizes(s.System) {
			o = o.Resized(strconv.Itoa(max(o.Nodes, upperBound(size))))
		}
	}
	return o
}

// choice returns the faults that a run with some options can have.
func (s Series) choice(o runspec.Options) choice {
	spec, _ := runspec.New(o) // without a test there are no candidates
	named := len(o.Nemesis) > 0
	o.Nemesis = []string{nemesis.CrashPoints}
	c := newChoice(spec.Test.Nemesis, named, !s.OnWasm() && isValid(o))
	if s.Stateless {
		c.candidates = slices.DeleteFunc(c.candidates, needsFiles)
	}
	if left := c.where(func(candidate string) bool { return !slices.Contains(s.Without, nameOf(candidate)) }); len(left) > 0 {
		c.candidates = left
	}
	c.unpromised = runspec.Unpromised(s.System, spec.Test.Options)
	switch c.staged = []string{"crashes", "disk-errors"}; {
	case !s.OnWasm() && !s.isStore():
		c.staged = nil
	case o.Nodes > 1:
		c.staged = append(c.staged, "failovers")
	}
	c.seesCode, c.failsOver = s.Cluster == history.Simulated && !s.OnWasm(), o.Nodes > 1 && !s.waitsInVain()
	o.Nemesis = []string{nemesis.MessageSweep}
	several := hasSeveral(spec.Test.Roles) && len(spec.Test.Groups) == 0 || runspec.IsOwn(o.Workload)
	c.sweeps = several && !named && !s.OnWasm() && s.Cluster != history.Kubernetes && isValid(o)
	return c
}

// hasSeveral reports whether some nodes have different roles.
func hasSeveral(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return role != roles[0] })
}

func isValid(o runspec.Options) bool {
	_, err := runspec.New(o)
	return err == nil
}

// vary returns the options with random settings of the system and of Rift itself.
func (s Series) vary(o runspec.Options) runspec.Options {
	if s.OnWasm() {
		return o.VaryWasm(s.System)
	}
	o.Fixed.Nodes = true // the style has picked them
	return o.Vary()
}

// sizes returns the cluster sizes that a style picks from, or nil if the size does not vary.
func (s Series) sizes(st *style) []string {
	if _, sized := s.System.(harness.Sized); sized || s.Options.Fixed.Nodes || s.OnWasm() && !s.variesFaults() {
		return nil
	}
	all := s.Options.Sizes(s.System)
	if s.OnWasm() {
		all = values{strconv.Itoa(s.Options.Nodes)}
		if st.maxNodes > 0 {
			all = values{strconv.Itoa(min(st.maxNodes, s.Options.Nodes))}
		}
	}
	least := st.minNodes
	if st.peers {
		least = min(st.maxNodes, s.MaxNodes())
	}
	all = slices.DeleteFunc(all, func(size string) bool { return upperBound(size) < least })
	if small := slices.DeleteFunc(slices.Clone(all), func(size string) bool { return upperBound(size) > st.maxNodes }); len(small) > 0 {
		all = small
	} else if st.maxNodes == 1 && len(all) > 0 { // it wants the cheapest
		all = values{slices.MinFunc(all, func(a, b string) int { return upperBound(a) - upperBound(b) })}
	}
	if st.largest || st.opening == perPortion { // some faults need a cluster
		return values{strconv.Itoa(upperBound(slices.MaxFunc(all, func(a, b string) int { return upperBound(a) - upperBound(b) })))}
	}
	if st.opening == perDisk { // its first runs then have each size
		return lists.AddOnce(nil, all...)
	}
	return all
}

// upperBound returns the largest number of nodes that a size or a range of sizes allows.
func upperBound(size string) int {
	n, _ := strconv.Atoi(size[strings.LastIndex(size, ".")+1:]) // the system file's reader has checked it
	return n
}

// workload returns the workload of the run that follows the first n.
func (s Series) workload(styles deck[*style], n uint64) string {
	picked := styles.card(n)
	if own := s.preferred(picked); own != nil {
		turn := styles.count(n, func(other *style) bool { return slices.Equal(s.preferred(other), own) })
		return deck[string]{seed: s.Options.Seed, stream: "preferred", cards: own}.card(turn)
	}
	return s.broadWorkload(styles.count(n, func(other *style) bool { return s.preferred(other) == nil }))
}

// broadWorkload returns the workload that follows the first n, when all take turns.
func (s Series) broadWorkload(n uint64) string {
	return deck[string]{s.Options.Seed, "workloads", byBreadth(s.Workloads), broadestFirst}.card(n)
}

// preferred returns the workloads that a style uses in place of all, or nil.
func (s Series) preferred(st *style) []string {
	if st.allWorkloads {
		return s.Workloads
	}
	for _, group := range st.workloads {
		var able []string
		for _, pick := range group {
			able = append(able, pick(s.Workloads)...)
		}
		if len(able) > 0 && !s.Options.Fixed.Workload {
			return able
		}
	}
	return nil
}
