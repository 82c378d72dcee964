package fix

import (
	"context"
	"encoding/json"

	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// A Measurement says how often a build has a failure with other timing, and what that needs.
type Measurement struct {
	Rate tally.Tally     `json:"rate,omitzero"`
	Bug  json.RawMessage `json:"bug,omitempty"` // see [Subject]
}

// Measure tries the build that a simulated run tested, up to limit times or until its rate is
// enough. If that build is nil, the result has only what the run itself shows.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, s Subject, own *trial.Build, limit int, enough func(tally.Tally) bool) (Measurement, error) {
	e := Experiment{Subject: s, Pool: p, Control: own}
	err := s.Study(ctx, run, own)
	if err == nil && own != nil {
		err = e.Run(ctx, limit, func() bool {
			p.Showf("the build that has failed: try %d of at most %d", e.OfControl.Tries+1, limit)
			return enough(e.OfControl)
		})
	}
	return e.measurement(), err
}

func (e *Experiment) measurement() Measurement {
	bug, _ := json.Marshal(e.Bug()) // it has only plain values
	return Measurement{e.OfControl, bug}
}
