package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// basicKinds are the kinds of fault without which a soak says little about a store that they apply
// to.
var basicKinds = []string{"kill", "power", "partition", "s3-error"}

// Failover is among [Soak.Required] if the store's design and the soak's flags allow one. A run
// shows it if its other nodes have taken over, or if the store has shown that it needs no leader.
const Failover = "failover"

// RealNodes is among [Soak.Required] if the soak also has simulated runs, which would outnumber
// the others.
const RealNodes = "real nodes"

// LossyDisk is among [Soak.Required] if the machine cannot test power failures. No run shows it,
// since a store that never syncs would pass.
const LossyDisk = "lossy disk"

// Requirement returns the name of a run's workload and deployment in [Soak.Required].
func Requirement(r Run) string { return r.Workload + " on " + r.Deployment }

// Offer records the kinds of fault that a soak's runs pick from.
func (s *Soak) Offer(kinds []string) {
	for _, kind := range kinds {
		s.AddFault(kind, false)
	}
	s.Basic = slices.DeleteFunc(slices.Clone(basicKinds), func(kind string) bool { return !slices.Contains(kinds, kind) })
}

// sentence shortens an error, and ends it with a full stop.
func sentence(text string) string {
	const limit = 200
	return strings.TrimSuffix(prose.Clip(text, limit), ".") + "."
}

// Tried says in a sentence how much a soak's runs have tried, of what there is to try.
func Tried(s *Soak) string {
	if s.Command != nil {
		return s.triedOfCommand()
	}
	var parts []string
	of := func(tried, all int, unit string) {
		if all > 0 {
			parts = append(parts, fmt.Sprintf("%s of %s", plural.Thousands(tried), unit))
		}
	}
	operations := s.Omitted.Succeeded
	for _, r := range s.Runs {
		operations += r.Succeeded
	}
	states := s.Enumeration.Counts()
	of(lists.CountTrue(s.Faults), len(s.Faults), plural.Count(len(s.Faults), "kind")+" of fault")
	if len(s.Enumeration.Requests()) == 0 {
		of(states.Tried(), states.Total(), plural.Count(states.Total(), "known crash state"))
	}
	of(lists.CountTrue(s.Requests), len(s.Requests), plural.Count(len(s.Requests), "combination")+" of request and fault")
	had := plural.Count(operations, "successful operation")
	if n := s.Replication.Failovers; n > 0 {
		had += " and " + plural.Count(n, "failover")
	}
	if len(parts) == 0 {
		return fmt.Sprintf("The runs had %s.", had)
	}
	return fmt.Sprintf("Tried %s, with %s.", prose.List(parts), had)
}

// Ineffective returns the kinds of fault that some run planned, and that took effect in none.
func Ineffective(s *Soak) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Faults)), func(kind string) bool {
		return s.Faults[kind] || !slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Ended() && !Unfinished(r) && slices.Contains(r.Faults, kind) })
	})
}
