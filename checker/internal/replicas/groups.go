package replicas

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rift/checker/verdict"
	"rift/harness/history"
)

// EachGroup checks each group of a sharded system as a separate cluster, since terms, indexes and
// revisions are unrelated across groups. The worst verdict wins.
type EachGroup struct {
	Groups []string
	Of     func(group string) verdict.Checker
}

// Check implements Checker. The groups' checkers get no history, since it belongs to no single
// group.
func (c EachGroup) Check(ctx context.Context, _ history.History) verdict.Result {
	r := verdict.Result{Counts: make(map[string]int), Table: &verdict.Table{Columns: []string{"group", "verdict", "summary"}}}
	summaries := make(map[verdict.Verdict][]string)
	for _, group := range c.Groups {
		part := c.Of(group).Check(ctx, nil)
		r.Checker, r.Category, r.Method = part.Checker, part.Category, part.Method+", in each group"
		r.Anomalies = append(r.Anomalies, part.Anomalies...)
		r.Exercised.Add(part.Exercised)
		r.Table.Rows = append(r.Table.Rows, []string{group, part.Verdict.String(), part.Summary})
		for name, n := range part.Counts {
			r.Counts[name] += n
		}
		summaries[part.Verdict] = append(summaries[part.Verdict], fmt.Sprintf("Group %s: %s", group, part.Summary))
	}
	for _, v := range []verdict.Verdict{verdict.Invalid, verdict.Unknown, verdict.Valid} {
		if len(summaries[v]) > 0 {
			r.Verdict, r.Summary = v, strings.Join(summaries[v], " ")
			break
		}
	}
	return r
}

// GroupTrace returns the transitions of a group's members.
func GroupTrace(trace []Transition, t history.Test, group string) []Transition {
	return slices.DeleteFunc(slices.Clone(trace), func(tr Transition) bool { return t.Group(tr.Node) != group })
}
