package stores

import (
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
)

// A stage is a part of a soak.
type stage int

const (
	opening   stage = iota // until the runs have had every kind of fault
	firstPass              // until each item has had a run
	repeating
)

// shares has a source's part of the time in each stage.
type shares [repeating + 1]int

// searchSources returns the sources that can start a run now. This list decides what runs next: the
// first source that is urgent, or else the one that is furthest behind its share.
func (s *Subject) searchSources() (all []soak.Source) {
	now, series := s.stage(), s.series
	for _, row := range []struct {
		soak.Source // without Next if it has no run
		shares
	}{
		{s.longAbsence(), shares{1, 1, 1}},
		{s.retries(), shares{}}, // always urgent
		{s.sourceOf(series.upgrading(), series.Options.UpgradeFrom != "" && !series.OnlyStates), shares{6, 6, 5}},
		{s.agenda(), shares{6, 6, 5}},
		{s.sourceOf(s.sequenceOf(pick.Storms), s.hasStorms), shares{3, 5, 5}}, // they find most mistakes in consensus
		{s.sourceOf(s.sequenceOf(pick.Races), s.hasRaces), shares{1, 2, 2}},
		{s.states(false), shares{1, 6, 10}}, // a single node has most of its bugs in recovery
		{s.states(true), shares{1, 1, 3}},
		{s.checklists(), shares{0, 2, 6}},
		{s.sourceOf(s.sequenceOf(pick.Chains), s.hasChains), shares{0, 4, 5}},
		{s.sourceOf(series.deploying(), len(s.items) > 0 && series.hasDeployments()), shares{0, 2, 2}},
	} {
		if row.Share = row.shares[now]; row.Next != nil {
			all = append(all, row.Source)
		}
	}
	return all
}

func (s *Subject) stage() stage {
	switch {
	case slices.ContainsFunc(s.items, s.opens):
		return opening
	case slices.ContainsFunc(s.items, func(it pick.Item) bool { return s.turns(it) == 0 }):
		return firstPass
	}
	return repeating
}

// A sequence is a source whose runs follow from their numbers.
type sequence struct {
	name string
	// run returns its run number n, from 1. The same number gives the same run, as long as the soak
	// has learned nothing new about its store.
	run func(n int) (Run, error)
}

// nextOf returns the next run of a sequence.
func (s *Subject) nextOf(q sequence) (Run, error) {
	turn := s.record.Turns[q.name]
	run, err := q.run(s.part.Number(turn))
	run.Source, run.Turn, run.RepeatsLater = q.name, turn, run.Test.Engine == history.Native
	return run, err
}

// sourceOf returns the source of a sequence's runs, if the soak has those.
func (s *Subject) sourceOf(q sequence, has bool) soak.Source {
	if !has {
		return soak.Source{}
	}
	return soak.Source{Name: q.name, Next: func(int) (Run, error) {
		run, err := s.nextOf(q)
		return s.boots.share(run), err
	}}
}

// sequenceNamed returns the item or the other sequence that has a name.
func (s *Subject) sequenceNamed(name string) (sequence, bool) {
	all := lists.Map(append(slices.Clip(s.items), pick.Storms, pick.Races, pick.Chains), s.sequenceOf)
	return lists.Find(append(all, sequence{"", s.series.Run}, s.series.upgrading(), s.series.deploying()), func(q sequence) bool { return q.name == name })
}

// upgrading returns the runs that start with the older version.
func (s Series) upgrading() sequence {
	s.upgrades = true
	return sequence{"upgrades", s.Run}
}

// deploying returns the runs of the reference node's other deployments.
func (s Series) deploying() sequence { return sequence{"deployments", s.Deployment} }

// statesSource is the name of the [Enumeration] among a soak's sources.
const statesSource = "crash states"

// states returns the source of the enumeration, if that is or is not one of a cluster.
func (s *Subject) states(ofCluster bool) soak.Source {
	e := s.enumeration
	if !e.available() || e.ofCluster != ofCluster || s.waitsForStorage() {
		return soak.Source{}
	}
	next := func(number int) (Run, error) { return e.next(number, s.record) }
	return soak.Source{Name: statesSource, Urgent: e.brancher != nil && e.brancher.LosesResponses(), Next: next}
}
