package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
)

// misbehaviour groups that of all runs by its symptom.
func (s *Soak) misbehaviour(excuses map[Place]string) (groups []Group) {
	for _, r := range s.Runs {
		for i, f := range r.Misbehaviour {
			status := excuses[Place{r.Number, i}]
			if s.lists(f) {
				status = listedAsKnown
			} else if f.Baseline.Excuses() {
				status = string(finding.AlreadyPresent)
			}
			what := f.Symptom.String()
			at := slices.IndexFunc(groups, func(g Group) bool { return g.What == what && g.Status == status })
			if at < 0 {
				at, groups = len(groups), append(groups, Group{What: what, Reason: strings.Join(f.Story, " "), Status: status, Finding: finding.Finding{Example: f}, example: r.Number})
			}
			g := &groups[at]
			if g.Runs = append(g.Runs, r.Number); !g.isExcused() {
				g.cases = append(g.cases, casesOf(r, f, status)...)
			}
		}
	}
	return groups
}

// isExcused reports whether a group leaves the exit code alone.
func (g Group) isExcused() bool {
	return g.Status == listedAsKnown || g.Status == NotPromised || g.Status == string(finding.AlreadyPresent)
}

// isDoubtful reports whether it is open if a finding should fail the soak.
func (g Group) isDoubtful() bool {
	return g.Status == CauseUnknown || g.Status == string(finding.OriginUnknown)
}

// whyMisbehaved describes the first misbehaviour that nothing excuses, or returns "".
func (s *Soak) whyMisbehaved() string {
	g, ok := lists.Find(s.Misbehaviour, func(g Group) bool { return g.Status == "" })
	if !ok {
		return ""
	}
	return fmt.Sprintf("The store misbehaved in run %d: %s If it may do that, say so in its system file, or add this line to a file for --known: %s",
		g.Runs[0], sentence(cmp.Or(g.Example.Story...)), g.What)
}
