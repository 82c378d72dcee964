package guarantee

import (
	"maps"
	"slices"
	"time"
	"unicode"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
)

// A streak is a series of requests to one node that have all failed in the same way.
type streak struct {
	since time.Duration
	last  history.Op
}

// stuckNode returns a streak that has lasted long, and until the final reads. The followers of many
// stores refuse all requests, so an error that occurred before the first fault does not count.
func stuckNode(run *history.Run) (streak, bool) {
	const long = 10 * time.Second
	faults := injection.Effective(run.Evidence)
	final, ended := lists.Find(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	if !ended || len(faults) == 0 {
		return streak{}, false
	}
	usual, streaks := make(map[string]bool), make(map[string]streak)
	for _, op := range run.History {
		switch s, failing := streaks[op.Node]; {
		case op.Type == history.Invoke, op.Nemesis():
		case op.Type == history.OK, usual[gist(op.Error)]:
			delete(streaks, op.Node)
		case op.Time < faults[0].Time:
			usual[gist(op.Error)] = true
		case failing && gist(s.last.Error) == gist(op.Error):
			streaks[op.Node] = streak{s.since, op}
		default:
			streaks[op.Node] = streak{op.Time, op}
		}
	}
	for _, node := range slices.Sorted(maps.Keys(streaks)) {
		s := streaks[node]
		healthy := s.since
		for _, f := range faults {
			if slices.Contains(f.Nodes, node) {
				healthy = max(healthy, injection.Healed(run.Evidence, f))
			}
		}
		// If no node has refused anything before, the final reads tell whether all must serve.
		if len(usual) > 0 && s.last.Time >= final.Start && s.last.Time-healthy >= long {
			return s, true
		}
	}
	return streak{}, false
}

// gist returns the first letters of an error. The rest often names a node or a key.
func gist(message string) string {
	const length = 12
	letters := make([]rune, 0, length)
	for _, r := range message {
		if unicode.IsLetter(r) && len(letters) < length {
			letters = append(letters, r)
		}
	}
	return string(letters)
}
