package txn

import (
	"context"
	"fmt"

	"rift/checker/verdict"
	"rift/harness/history"
)

// bounds are two models of the lattice: one that a third implies, and one that implies it.
type bounds struct{ weaker, stronger Model }

// bounded holds the models of Elle that lie between two of the lattice.
var bounded = map[Model]bounds{
	"monotonic-view":          {ReadCommitted, ConsistentView},
	"monotonic-snapshot-read": {ReadCommitted, SnapshotIsolation},
	"forward-consistent-view": {ConsistentView, SnapshotIsolation},
	"update-serializable":     {ConsistentView, Serializable},
	"update-atomic":           {ReadAtomic, ParallelSnapshot},
	"causal-cerone":           {ReadAtomic, ParallelSnapshot},
	"prefix":                  {ReadAtomic, SnapshotIsolation},
}

// alsoImplies has a second model of the lattice that a bounded model implies, and that its weaker
// bound does not. Update atomicity forbids lost updates.
var alsoImplies = map[Model]Model{"update-atomic": CursorStability}

// checkBounded checks a model by its bounds. The verdict is unknown if the history lies between
// them.
func (c Checker) checkBounded(ctx context.Context, h history.History, b bounds) verdict.Result {
	model := c.Expect
	c.Expect = b.stronger
	if r := c.Check(ctx, h); r.Verdict == verdict.Valid {
		r.Summary += fmt.Sprintf(" So it also satisfies %s, which %s implies.", model, b.stronger)
		return r
	}
	c.Expect = b.weaker
	r := c.Check(ctx, h)
	if also := alsoImplies[model]; also != "" && r.Verdict == verdict.Valid {
		c.Expect = also
		if second := c.Check(ctx, h); second.Verdict == verdict.Invalid {
			r = second
		}
	}
	switch r.Verdict {
	case verdict.Invalid:
		r.Summary += fmt.Sprintf(" This also violates %s, which implies %s.", model, c.Expect)
	case verdict.Valid:
		r.Verdict = verdict.Unknown
		r.Summary = fmt.Sprintf("Cannot decide %s: the history satisfies the weaker %s, but is not known to satisfy the stronger %s.",
			model, b.weaker, b.stronger)
		r.Advice = fmt.Sprintf("Check it with --consistency-model %s to see its anomalies.", b.stronger)
	}
	return r
}
