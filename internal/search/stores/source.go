package stores

import (
	"slices"

	"rift/internal/base/lists"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
)

// A sequence is a source whose runs follow from their numbers.
type sequence struct {
	name            string
	weight, opening int // see [soak.Source]
	// run returns its run number n, from 1, if possible without some kinds of fault. The same
	// number gives the same run, as long as the soak has learned nothing new about its store.
	run func(n int, without []string) (Run, error)
}

// withAllFaults returns the run function of a sequence that cannot leave out faults.
func withAllFaults(run func(n int) (Run, error)) func(int, []string) (Run, error) {
	return func(n int, _ []string) (Run, error) { return run(n) }
}

// statesSource is the name of the [Enumeration] among a soak's sources.
const statesSource = "crash states"

// The items of the search have searchWeight. Until each of them has had a run, any other source has
// about minorWeight. The exception is the enumeration for a store with a single node, which has
// most of its bugs in recovery.
const searchWeight, minorWeight = 48, 10

// sequences returns those that the soak has beside the items. If it has an older version, it begins
// with upgrades from that.
func (s *Subject) sequences() (all []sequence) {
	series := s.series
	if series.OnlyStates {
		return nil
	}
	if upgrades := series; series.Options.UpgradeFrom != "" {
		upgrades.upgrades, upgrades.Deployments = true, false
		all = append(all, sequence{"upgrades", searchWeight, 2, withAllFaults(upgrades.Run)})
	}
	if len(s.items) == 0 { // the user has fixed the faults
		return append(all, sequence{weight: searchWeight, run: withAllFaults(series.Run)})
	}
	if s.corpus != nil {
		all = append(all, sequence{pick.Chains.Name, s.chainsWeight(), 0, withAllFaults(func(n int) (Run, error) { return series.try(pick.Chains, n) })})
	}
	if series.hasDeployments() {
		all = append(all, sequence{"deployments", 2 * minorWeight, 0, withAllFaults(func(n int) (Run, error) { return series.Run(n * otherEvery) })})
	}
	return all
}

// sequenceNamed returns the item or the other sequence that has a name.
func (s *Subject) sequenceNamed(name string) (sequence, bool) {
	return lists.Find(append(s.sequences(), lists.Map(append(slices.Clip(s.items), pick.Storms), s.sequenceOf)...), func(q sequence) bool { return q.name == name })
}

// searchSources returns the sources that look for new failures, if they can start a run now.
func (s *Subject) searchSources() (all []soak.Source) {
	if s.stale || s.record.Replication != s.series.Learned {
		_ = s.listItems() // it has succeeded before
		s.record.Scope.Hits, s.record.Scope.Unhit = s.hits()
	}
	for _, q := range s.sequences() {
		all = append(all, soak.Source{Name: q.name, Weight: q.weight, Opening: q.opening, Next: func(int) (Run, error) {
			run, err := s.draw(q)
			return s.boots.share(run), err
		}})
	}
	if from, ok := s.storms(); ok {
		all = append(all, from)
	}
	if len(s.items) > 0 {
		all = append(all, s.agenda())
	}
	if s.needsAbsence() && (s.doubtsFailover || s.record.Counts.Ended() >= runsForFailover) {
		all = append(all, s.absence(nil))
	}
	if from, ok := s.kept(); ok {
		all = append(all, from)
	}
	e := s.enumeration
	if !e.available() || s.waitsForStorage() {
		return all
	}
	states := soak.Source{Name: statesSource, Weight: e.weight, Opening: 1, Narrows: s.narrowsNewFailure()}
	if s.lacksStates() {
		states.Weight = max(e.weight, s.checklistWeight())
	}
	if states.Next = func(number int) (Run, error) { return e.next(number, s.record) }; e.brancher != nil && e.brancher.LosesResponses() {
		states.Opening = len(s.record.Runs) + 1
		return slices.Insert(all, 0, states)
	}
	return append(all, states)
}
