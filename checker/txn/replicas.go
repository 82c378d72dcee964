package txn

import (
	"context"
	"slices"
	"strings"

	"rift/checker/verdict"
	"rift/harness/history"
)

// replicaOperation is the function name of read-only transactions on replicas.
const replicaOperation = "replica-txn"

// checkReplicas checks the reads on replicas together with all other transactions.
//
// A replica applies whole transactions in commit order, and may lag. So a read sees all that the
// transactions it sees depend on, which is parallel snapshot isolation. More does not follow. The
// order of commits need not be the serial order, nor the one in which they became visible on the
// primary, as in PostgreSQL.
func (c Checker) checkReplicas(ctx context.Context, h history.History) verdict.Result {
	h, reads := slices.Clone(h), 0
	for i := range h {
		if h[i].F == replicaOperation {
			if h[i].F = operation; h[i].Type == history.OK {
				reads++
			}
		}
	}
	both := slices.DeleteFunc(Models(), func(m Model) bool {
		return !implies([]Model{c.Expect}, m) || !implies([]Model{ParallelSnapshot}, m)
	})
	if len(both) > 0 { // otherwise Check rejects the model
		c.Expect = both[len(both)-1]
	}
	c.Replicas = false
	r := c.Check(ctx, h)
	r.Checker = "replica-reads"
	switch {
	case r.Verdict != verdict.Valid:
	case reads == 0:
		r.Verdict, r.Summary = verdict.Unknown, "No read on a replica succeeded, so replicas were not tested."
	default:
		r.Summary = strings.Replace(r.Summary, "The history", "With the reads on replicas, the history", 1)
	}
	if r.Counts != nil {
		r.Counts["replica reads"] = reads
	}
	return r
}
