package finding

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/checker/verdict"
)

// This file keeps what earlier releases have stored or printed working. It must not change.

// releasedID returns the ID that release 590ca806 gave to a failure, or "" if it gave none. Such an
// ID may stand for several bugs, but users have it in their lists of known findings.
func (f Failure) releasedID() string {
	needs := f.needs()
	failed := slices.IndexFunc(needs, Fault.failsCall)
	var words []string
	switch {
	case f.located(): // 62693ea9 gave a subtest the ID of its parent
		return idOf(f.Parent().family())
	case !f.Minimal:
		return ""
	case failed >= 0:
		return idOf(needs[failed].Class)
	case f.stops() && slices.ContainsFunc(needs, Fault.losesData):
		return idOf(f.family(), power)
	case f.stops() && slices.ContainsFunc(needs, Fault.damages):
		return idOf(f.family(), damage)
	case f.stops():
		return idOf(f.family())
	case len(needs) == 0 && len(f.heldFunctions()) > 0:
		return idOf(append([]string{"held"}, f.heldFunctions()...)...)
	case !slices.ContainsFunc(needs, Fault.kills) || f.family() == outage:
		words = append(words, f.family())
	case f.Nodes > 1:
		words = append(words, "cluster")
	}
	for _, x := range needs {
		words = append(words, x.Class+"@"+x.During)
	}
	slices.Sort(words)
	return idOf(words...)
}

// The checkers whose summaries quoted a node's log.
const nodeLogs, recovery = "node-logs", "recovery"

// releasedCategories has the categories of the checkers in release 590ca806 and earlier, whose
// results do not state them.
var releasedCategories = map[string]verdict.Category{
	"linearizable": verdict.Data, "set": verdict.Data, "set-full": verdict.Data, "durability": verdict.Data, "values": verdict.Data,
	"sequential": verdict.Data, "causal": verdict.Data, "sessions": verdict.Data, "prefix": verdict.Data, "stale-bound": verdict.Data,
	"list-append": verdict.Data, "rw-register": verdict.Data, "replica-reads": verdict.Data, "bank": verdict.Data,
	"counter-bounds": verdict.Data, "eventual-counter": verdict.Data, "total-queue": verdict.Data, "unique-ids": verdict.Data,
	"convergence": verdict.Replicas, "invariants": verdict.Replicas, nodeLogs: verdict.Crash, "assertions": verdict.Assertion,
	recovery: verdict.Outage, "availability": verdict.Outage, "liveness": verdict.Outage, "key-service": verdict.Outage,
}

// CategoryOf returns the category of a result, even if an earlier release has stored it.
func CategoryOf(r checker.Result) verdict.Category {
	return cmp.Or(r.Category, releasedCategories[r.Checker])
}

// releasedQuote matches a line of a node's log in the results of release 590ca806 and earlier.
var releasedQuote = regexp.MustCompile(`(?s)(?:'s log: |in a row with )(.*)`)

// AddQuotes fills in the Quote of each anomaly, if the report comes from a release that had the
// store's words only in the Summary.
func AddQuotes(report checker.Report) {
	for _, r := range report.Results {
		broken := checker.Broken(r)
		for i, a := range r.Anomalies {
			if a.Quote != "" || a.Exited {
				continue
			}
			if at := slices.IndexFunc(broken, func(message string) bool { return strings.Contains(a.Summary, message) }); at >= 0 {
				r.Anomalies[i].Quote = broken[at]
			} else if m := releasedQuote.FindStringSubmatch(a.Summary); m != nil && (r.Checker == nodeLogs || r.Checker == recovery) {
				r.Anomalies[i].Quote = m[1]
			}
		}
	}
}
