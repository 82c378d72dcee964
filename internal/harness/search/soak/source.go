package soak

import (
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/harness/search/pick"
	"rift/internal/harness/search/record"
)

// A Source is a sequence of runs. A soak divides its time among its sources.
type Source struct {
	Name    string
	Weight  int // see [pick.Style]
	Opening int // likewise
	// Run returns its run number n, from 1. The same number gives the same run.
	Run func(n int) (Run, error)
}

// statesSource is the name of the [Enumeration] among a soak's sources.
const statesSource = "crash states"

// The weights of the enumeration. A store that has only one node has most of its bugs in recovery,
// so the enumeration then gets about as much time as all styles together.
const clusterStatesWeight, aloneStatesWeight = 8, 24

// sources returns the sources of a soak or a search. If a soak has an older version, it begins with
// upgrades from that, and gives them a third of its time.
func (s Series) sources() ([]Source, error) {
	all, err := s.styles()
	if s.Seeds != nil || s.Options.UpgradeFrom == "" || err != nil {
		return all, err
	}
	s.upgrades, s.Deployments = true, false
	upgrades := Source{Name: "upgrades", Weight: clusterStatesWeight / 2, Opening: 2, Run: s.Run}
	for _, other := range all {
		upgrades.Weight += (other.Weight + 1) / 2
	}
	return append([]Source{upgrades}, all...), nil
}

// styles returns a source for each style of a soak. A search has a single one without a name, and
// so does a soak without styles.
func (s Series) styles() ([]Source, error) {
	filled, err := s.filled()
	if err != nil {
		return nil, err
	}
	filled.Options.Swarm = true
	styles, err := filled.Styles()
	if s.Seeds != nil || len(styles) == 0 {
		return []Source{{Weight: 2 * clusterStatesWeight, Run: s.Run}}, err
	}
	var all []Source
	total := 0
	for _, st := range styles {
		all = append(all, Source{st.Name, st.Weight, st.Opening, func(n int) (Run, error) { return filled.runOf(st, n) }})
		total += st.Weight
	}
	if s.hasDeployments() {
		all = append(all, Source{Name: "deployments", Weight: total / (otherEvery - 1), Run: func(n int) (Run, error) { return s.Run(n * otherEvery) }})
	}
	return all, nil
}

// runOf returns run number n of a style.
func (s Series) runOf(st pick.Style, n int) (Run, error) {
	seed := history.Rand(s.Options.Seed, fmt.Sprintf("soak/%s/%d", st.Name, n)).Uint32()
	o, err := s.RunOf(st, uint64(n-1), int64(seed))
	if err != nil {
		return Run{}, err
	}
	run, err := s.describe(o)
	run.Style = st.Name
	return run, err
}

// sources returns those that can start a run now.
func (s *Soak) sources() []Source {
	switch e := s.Enumeration; {
	case !e.available():
		return s.Sources
	case e.leads: // its recording, and the first faults at its requests
		return append([]Source{{Name: statesSource, Weight: e.weight, Opening: 3}}, s.Sources...)
	default:
		return append(slices.Clone(s.Sources), Source{Name: statesSource, Weight: e.weight, Opening: 1})
	}
}

// opening reports whether some of the soak's opening runs have yet to begin.
func (s *Soak) opening() bool {
	_, left := nextOpening(s.sources(), s.Record.Runs)
	return left && !s.Enumeration.only()
}

// next returns the run with a number.
func (s *Soak) next(number int) (run Run, err error) {
	var from Source
	switch {
	case s.Record.IsSearch():
		return s.Sources[0].Run(number)
	case s.overtime() && s.owesBasics():
		return s.Basics(number, s.Record.Untried())
	case len(s.siblings) > 0:
		run, s.siblings = s.siblings[0], s.siblings[1:]
		return run, nil
	case s.Enumeration.only(), s.Enumeration.available() && s.narrowsNewFailure() && !s.opening():
		from.Name = statesSource
	default:
		from = schedule(s.sources(), s.Record.Runs)
	}
	if from.Name == statesSource {
		run, err = s.Enumeration.next(number, s.Record.Runs)
		run.Source = from.Name
		return run, err
	}
	run, err = s.draw(from)
	run.Source = from.Name
	return s.withSiblings(run), err
}

// nextTurn returns how many runs of a source have begun or were skipped.
func nextTurn(runs []record.Run, source string) (turn int) {
	for _, r := range runs {
		if r.Source == source {
			turn = max(turn, r.Turn) + 1
		}
	}
	return turn
}
