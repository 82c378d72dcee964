package replicas

import (
	"slices"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

var viewFields = []history.ViewField{history.LeaderField, history.TermField, history.RevisionField, history.HashField}

// has reports whether a node's response to a view had a field, even if its value was empty.
func has(v history.View, field history.ViewField) bool {
	switch {
	case field == history.LeaderField && (v.Leader != "" || leads(v)),
		field == history.TermField && v.Term > 0,
		field == history.RevisionField && v.Revision > 0,
		field == history.HashField && v.StateHash != "":
		return true
	}
	return slices.Contains(v.Blank, field)
}

// countFields counts how many views had each field. A field that the system has not declared counts
// only if some view had it. A request without a usable response is a try too, since a value that
// cannot be parsed makes its node look unreachable.
func (o *Observation) countFields(r *history.Run) {
	requests := lists.Count(r.Views, func(v history.View) bool { return !v.Started })
	for _, field := range viewFields {
		feature := verdict.Feature{Kind: verdict.Field, Name: string(field)}
		if n := lists.Count(r.Views, func(v history.View) bool { return has(v, field) }); n > 0 {
			o.Exercised.Count(feature, verdict.Tries{Tried: requests, Worked: n})
		} else if requests > 0 && slices.Contains(r.Test.ViewFields, field) {
			o.miss(feature, requests, "Compare the paths in the system file's `view` with a node's response.")
		}
	}
}
