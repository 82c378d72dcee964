package stores

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
	"rift/internal/search/stores/provoke"
)

// A soak works through a list of items. It begins with their opening runs, and then gives each item
// a run before any gets another. Each item is the source of its own runs, so the ledger counts
// them.

// agenda returns the source for all items, or for the runs with the faults that the user has fixed.
func (s *Subject) agenda() soak.Source {
	if len(s.items) == 0 {
		return s.sourceOf(sequence{"", s.series.Run}, !s.series.OnlyStates)
	}
	from := soak.Source{Name: "search", Members: lists.Map(s.items, func(it pick.Item) string { return it.Name }), Opening: s.stage() == opening}
	from.Next = func(int) (run Run, err error) {
		for _, it := range s.byPriority() {
			if run, err = s.nextOf(s.sequenceOf(it)); err == nil {
				return s.boots.share(run), nil
			}
			s.log.Info("cannot try an item of the search", "item", it.Name, "error", err)
			s.unfit[it.Name]++
		}
		return run, err
	}
	return from
}

// turns returns how many turns an item has had in this soak.
func (s *Subject) turns(it pick.Item) int { return s.record.Turns[it.Name] + s.unfit[it.Name] }

// opens reports whether an item's next run belongs to the opening. Once a feature or some work has
// failed, further runs would probably show the same.
func (s *Subject) opens(it pick.Item) bool {
	failed := func(r ledger.Run) bool { return r.Source == it.Name && r.Outcome == ledger.OutcomeInvalid }
	return s.turns(it) < it.Opening && (it.Feature+it.Work.Name == "" || !slices.ContainsFunc(s.record.Runs, failed))
}

// byPriority returns the items in the order of their next runs. Among the untried ones, those that
// earlier soaks have tried least come first, and the parts of a soak begin with different ones.
// After that, a cheap item is repeated more often than an expensive one.
func (s *Subject) byPriority() []pick.Item {
	costs, ranks := s.usualCosts(), make(map[string][]float64)
	for i, it := range s.items {
		turns, earlier := float64(s.turns(it)), float64(s.memory.Earlier[it.Name])
		switch {
		case i == 0 && turns == 0 && it.Opening > 0: // the first one measures the store
			ranks[it.Name] = []float64{-1}
		case s.opens(it):
			ranks[it.Name] = []float64{0}
		case turns == 0 && s.part.Has(i+1):
			ranks[it.Name] = []float64{1, earlier}
		case turns == 0:
			ranks[it.Name] = []float64{2, earlier}
		case it.Hit.Name != "" && !slices.Contains(s.memory.Hit, it.Name) && turns < maxAimed: // a checklist lacks it
			ranks[it.Name] = []float64{3}
		default:
			ranks[it.Name] = []float64{3, turns / float64(it.Weight) * math.Sqrt(cmp.Or(costs[it.Name], costs[""], 1))}
		}
	}
	return slices.SortedStableFunc(slices.Values(s.items), func(a, b pick.Item) int { return slices.Compare(ranks[a.Name], ranks[b.Name]) })
}

// usualCosts returns the mean cost of each source's runs in seconds, and that of all under "".
func (s *Subject) usualCosts() map[string]float64 {
	means, counts := make(map[string]float64), make(map[string]float64)
	for _, r := range s.record.Runs {
		for _, source := range []string{r.Source, ""} {
			if r.Cost > 0 {
				counts[source]++
				means[source] += (time.Duration(r.Cost).Seconds() - means[source]) / counts[source]
			}
		}
	}
	return means
}

// sequenceOf returns the runs of an item. After its opening, they continue those of earlier soaks.
func (s *Subject) sequenceOf(it pick.Item) sequence {
	return sequence{name: it.Name, run: func(n int) (Run, error) {
		series := s.series
		if series.Without = s.ineffective(); n > it.Opening {
			n += s.memory.Earlier[it.Name]
		}
		series.Workloads = s.usableWorkloads()
		return series.try(it, n)
	}}
}

// try returns run number n of an item. If that cannot have the item's faults, as with a workload
// that rules out an admin operation, one of the next few takes its place.
func (s Series) try(it pick.Item, n int) (Run, error) {
	const attempts = 3
	p, r := s.picker(), history.Rand(s.Options.Seed, fmt.Sprintf("soak/%s/%d", it.Name, n))
	seed := int64(r.Uint32())
	// With a slow disk or network, the others may not get far enough ahead of an absent node.
	for it.Work.Activity == provoke.CatchUp && n <= max(1, it.Opening) && !native.Calm(seed, s.Options.Nodes+1) {
		seed = int64(r.Uint32())
	}
	o, err := p.Try(it, uint64(n-1), seed)
	for i := 0; i < attempts && errors.Is(err, pick.ErrUnfit); i++ {
		o, err = p.Try(it, uint64(n+i), seed)
	}
	if err != nil {
		return Run{}, err
	}
	return s.describe(o, it.Name)
}

// listItems lists the items anew, with all that the soak has learned about its store.
func (s *Subject) listItems() {
	s.series.Learned, s.series.Failover, s.series.Known = s.record.Replication, usualFailover(s.record.Runs), &s.memory.Knowledge
	p := s.series.picker()
	if s.stale, p.Without = false, s.ineffective(); s.series.OnlyStates {
		return
	}
	if items := p.Items(); len(items) > 0 {
		s.items, s.hasStorms, s.hasRaces, s.hasChains = items, p.HasStorms(), p.HasRaces(), p.HasChains()
	}
}

// hits returns the Hits and the Unhit of the [guarantee.Scope]. An item is done once its fault has
// hit its work in a run with a verdict.
func (s *Subject) hits() (done map[string]bool, unhit []string) {
	done = make(map[string]bool)
	for _, it := range s.items {
		if hit := slices.Contains(s.memory.Hit, it.Name); !hit && it.Hit.Name != "" && s.memory.Missed[it.Name]+s.unfit[it.Name] >= maxAimed {
			unhit = append(unhit, it.Name)
		} else if it.Hit.Name != "" {
			done[it.Name] = hit
		}
	}
	return done, unhit
}

// usualFailover returns how long a failover has usually taken in some runs, or 0. Each records only
// its slowest, and chains and storms prolong theirs.
func usualFailover(runs []ledger.Run) time.Duration {
	var times []time.Duration
	for _, r := range runs {
		if took := cmp.Or(r.Replication.Failover, r.Replication.Eviction); took > 0 && r.Source != pick.Chains.Name && r.Source != pick.Storms.Name {
			times = append(times, time.Duration(took))
		}
	}
	if slices.Sort(times); len(times) == 0 {
		return 0
	}
	return times[(len(times)-1)/3]
}
