package stores

import (
	"rift/harness/history"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
)

// Storms find most mistakes in a consensus protocol, so they need not wait for the end of the
// opening. During it, they may cost as much as all other runs together.
const stormsWeight = searchWeight

// storms returns the source of the storms, if the store can have them.
func (s *Subject) storms() (soak.Source, bool) {
	if !s.hasStorms {
		return soak.Source{}, false
	}
	from := soak.Source{Name: pick.Storms.Name, Weight: stormsWeight, Next: func(int) (Run, error) {
		run, err := s.draw(s.sequenceOf(pick.Storms))
		return s.boots.share(run), err
	}}
	var own, others history.Duration
	for _, r := range s.record.Runs {
		switch {
		case r.Source != from.Name:
			others += r.Cost
		case !r.Ended():
			return from, true
		default:
			own += r.Cost
		}
	}
	if own < others && len(s.items) > 0 && s.opens(s.byPriority()[0]) {
		from.Opening = len(s.record.Runs) + 1
	}
	return from, true
}
