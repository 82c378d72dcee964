package pick

import (
	"slices"
	"time"

	"rift/harness"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// candidates returns the options of the largest run, and the faults that it can have.
func (s Series) candidates() (runspec.Options, []string) {
	o := s.largest()
	spec, _ := runspec.New(o.WithoutUnfit(s.Options.Set, s.Cluster)) // without a test there are no candidates
	return o, lists.Filter(spec.Test.Nemesis, func(candidate string) bool { return !s.Stateless || !needsFiles(candidate) })
}

// Kinds returns the kinds of fault that the runs pick from.
func (s Series) Kinds() (kinds []string) {
	_, candidates := s.candidates()
	for _, candidate := range candidates {
		if kind := nameOf(candidate); !nemesis.Composite(kind) && kind != runspec.NoFaults {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// FailsOver reports whether the store's design and the faults of the series call for a failover.
// Two nodes need none, since one of them is no majority.
func (s Series) FailsOver() bool {
	o, candidates := s.candidates()
	l, asked := s.System.(interface{ TellsLeader() bool })
	owed := harness.TraitsOf(s.System).Design.OwesFailover(!asked || l.TellsLeader())
	return owed && s.isReplicated() && o.Nodes > nemesis.SmallCluster && choice{candidates: candidates}.takeover() != ""
}

// Only returns a series of short runs that have just some of its kinds of fault. With failover,
// they also take away enough nodes, one at a time, to hit even a hidden leader.
func (s Series) Only(kinds []string, failover bool) Series {
	o, candidates := s.candidates()
	if failover {
		kinds = append(slices.Clip(kinds), choice{candidates: candidates}.takeover())
	}
	o.Nemesis, o.Swarm = slices.DeleteFunc(candidates, func(candidate string) bool {
		return !slices.Contains(kinds, nameOf(candidate)) && !slices.Contains(kinds, kindOf(candidate))
	}), false
	length := max(anyLength[0].value, o.FittingTime())
	if failover {
		const perNode = 6 * time.Second
		length = time.Duration(o.Nodes)*perNode + portionLength(len(o.Nemesis))
		o.Nemesis = append(o.Nemesis, nemesis.Scenario+":failovers+"+nemesis.EachFault)
	}
	if !o.Fixed.Time {
		o.Time = min(o.Time, length)
	}
	o.Fixed.Nodes = true
	s.Options, s.Workloads = o, s.Workloads[:1]
	return s
}
