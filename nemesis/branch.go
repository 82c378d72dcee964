package nemesis

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"rift/harness/history"
)

// SetBranch sets Branch while faults are running.
func (r *Runner) SetBranch(b *history.Branch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Branch = b
}

func (r *Runner) branch() *history.Branch {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Branch
}

// AwaitSibling waits until the main phase may end, if the run is a [history.Sibling].
func (r *Runner) AwaitSibling(ctx context.Context) {
	if b := r.branch(); b != nil && b.Sibling != nil && r.Record.Now() < time.Duration(b.Sibling.Until) {
		r.waitUntil(ctx, time.Duration(b.Sibling.Until))
	}
}

// inBranch returns the first fault of a series, which is due, as the branch has it. It waits if the
// branch has that fault later, and returns false if the branch leaves it out.
func (r *Runner) inBranch(ctx context.Context, s *series) (_ history.PlannedFault, kept bool) {
	p, b := s.faults[0], r.branch()
	if b == nil || r.Record.Now() < time.Duration(b.At) {
		return p, true
	}
	if b.Sibling == nil {
		p.Seed = history.Rand(b.Seed, fmt.Sprint("nemesis/branch/", p.ID)).Int64()
		return p, p.Seed%2 != 0
	}
	change := b.Sibling.Change
	for i := range s.faults {
		switch f := &s.faults[i]; {
		case f.ID != b.Sibling.Fault:
		case change.Omit:
			s.faults = s.faults[:max(i, 1)] // the later ones wait for it
			return p, i > 0
		default:
			if f.For = cmp.Or(change.For, f.For); change.Kind != "" {
				f.Kind, f.Args = change.Kind, nil
			}
			if i == 0 && change.Later > 0 {
				f.At += change.Later
				return *f, r.waitUntil(ctx, r.Record.Now()+time.Duration(change.Later))
			}
		}
	}
	return s.faults[0], true
}
