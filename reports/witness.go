package reports

import (
	"slices"
	"strings"

	"rift/harness/history"
)

// storedKinds are the kinds of anomaly in which the stored data may be wrong, so that every node
// would have given the same answer.
var storedKinds = []string{"duplicate-elements", "dirty-update", "G1a", "future-read", "too-high", "expired-early"}

// onlyWitness reports whether nothing points to the node that gave an answer.
func (s *scene) onlyWitness(answer *history.Operation, kind string) bool {
	if kind == unnamedKind {
		return s.fresh[answer.Node].missed == 0 && !s.lagged(answer)
	}
	return slices.Contains(storedKinds, kind)
}

// witness describes the node that showed an anomaly, and its leader, and blames neither.
func (s *scene) witness(answer *history.Operation, kind string) suspect {
	story := s.blame(answer, "showed it, but need not have caused it", kind).Story
	if leader, ok := strings.CutPrefix(s.role(answer.Node, answer.Completed), "followed "); ok {
		if all := s.troubles(leader, answer.Invoked, answer.Completed); len(all) > 0 {
			story += " " + strings.Replace(told("", all), "It", "The leader "+leader, 1)
		}
	}
	return suspect{Story: story, Cause: kindName(kind)}
}
