package replicas

import (
	"fmt"
	"slices"
	"strconv"
	"time"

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
		having, declared := lists.Filter(r.Views, func(v history.View) bool { return has(v, field) }), slices.Contains(r.Test.ViewFields, field)
		switch {
		case len(having) == 0 && requests > 0 && declared:
			o.miss(feature, requests, "Compare the paths in the system file's `view` with a node's response.")
		case len(having) == 0:
		case declared && field == history.HashField && hasLoneHash(r):
			o.miss(feature, requests, "Only one node reported a hash at the end, so the replicas could not be compared.")
		case declared && isConstant(having, field) && writesBetween(r.History, having) >= manyWrites:
			o.miss(feature, requests, fmt.Sprintf("The %s stayed the same while the data changed, so it says nothing about the replicas.", field))
		case declared && field == history.HashField && isConstant(having, field) && !isConstant(having, history.RevisionField):
			// The data may not have changed, so the hash has neither worked nor failed.
		default:
			o.Exercised.Count(feature, verdict.Tries{Tried: requests, Worked: len(having)})
		}
	}
}

// manyWrites is how many writes are unlikely to leave a store in one state whenever it is polled.
const manyWrites = 10

// isConstant reports whether a revision or a hash has the same value in all views. It is false for
// the other fields, which need not change.
func isConstant(views []history.View, field history.ViewField) bool {
	values := make(map[string]bool)
	for _, v := range views {
		if field == history.RevisionField {
			values[strconv.FormatUint(v.Revision, 10)] = true
		} else if field == history.HashField && v.StateHash != "" {
			values[v.StateHash] = true
		}
	}
	return len(values) == 1
}

// writesBetween counts the writes that were acknowledged between the first and the last view.
func writesBetween(h history.History, views []history.View) int {
	times := lists.Map(views, func(v history.View) time.Duration { return v.Time })
	first, last := slices.Min(times), slices.Max(times)
	return lists.Count(h, func(o history.Op) bool {
		return o.F == "write" && o.Type == history.OK && first+viewSkew < o.Time && o.Time < last-viewSkew
	})
}

// hasLoneHash reports whether several nodes reported a revision at the end of a run, but at most
// one of them a hash.
func hasLoneHash(r *history.Run) bool {
	final, ok := lists.Find(r.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	var reporting, hashing []string
	for _, v := range r.Views {
		if !ok || v.Time < final.Start || v.Revision == 0 || !v.Counts() {
			continue
		}
		if reporting = lists.AddOnce(reporting, v.Node); v.StateHash != "" {
			hashing = lists.AddOnce(hashing, v.Node)
		}
	}
	return len(reporting) > 1 && len(hashing) < 2
}
