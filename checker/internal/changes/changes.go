// Package changes checks stores that number their changes, and let clients scan and watch them.
//
// The store's log is not known, so the checker rebuilds it from all responses (log.go). It then
// compares each watch (watches.go) and each scan (scans.go) with the log, and requires a cause for
// each deletion (causes.go). Where indeterminate changes leave gaps in the log, it assumes whatever
// makes the history valid.
package changes

import (
	"context"
	"slices"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Changes checks that all responses agree on one log of puts and deletions, and that watches keep
// etcd's guarantees: ordered, unique, reliable, atomic, resumable and bookmarkable. Package
// [rift/internal/history/keyspace] defines the operations. It takes O(n log n) time, plus the size
// of the log for each watch and the size of its range for each scan.
type Changes struct {
	// LeaseBound is how long a lease may outlive its TTL while no fault is active. If it is
	// positive, a run in which no lease ended is unknown.
	LeaseBound time.Duration
}

// The anomalies of changes.
const (
	damagedValue    = "damaged-value"
	movedChange     = "moved-change"
	sharedRevision  = "shared-revision"
	revisionBack    = "revision-back"
	repeatedEvent   = "repeated-event"
	reorderedEvent  = "reordered-event"
	missedEvent     = "missed-event"
	splitRevision   = "split-revision"
	strayEvent      = "stray-event"
	earlyProgress   = "early-progress"
	falseCompaction = "false-compaction"
	phantomChange   = "phantom-change"
	expiredEarly    = "expired-early"
	outlivedLease   = "outlived-lease"
	missedChange    = "missed-change"
	strayKey        = "stray-key"
	wrongVersion    = "wrong-version"
)

var guarantees = slices.Concat([]breach.Guarantee{
	{Kind: damagedValue, Breaks: breach.Writes, Rule: "A value is returned exactly as it was written."},
}, breach.Breaking(breach.Results, breach.SoundReads), []breach.Guarantee{
	{Kind: movedChange, Breaks: breach.Results, Rule: "A change has a single revision, the same for all of its keys and in every response."},
	{Kind: sharedRevision, Breaks: breach.Results, Rule: "Different changes have different revisions."},
	{Kind: repeatedEvent, Breaks: breach.Results, Rule: "A watch never delivers an event twice."},
	{Kind: reorderedEvent, Breaks: breach.Results, Rule: "A watch delivers events in revision order."},
	{Kind: missedEvent, Breaks: breach.Results, Rule: "A watch delivers every event from its first revision on, without gaps."},
	{Kind: splitRevision, Breaks: breach.Results, Rule: "A watch delivers all events of one revision in one message."},
	{Kind: strayEvent, Breaks: breach.Results, Rule: "A watch delivers only the keys, revisions and kinds of event that were requested."},
	{Kind: earlyProgress, Breaks: breach.Results, Rule: "A progress notification comes after all events up to its revision."},
	{Kind: falseCompaction, Breaks: breach.Results, Rule: "A watch fails as compacted only if it needs a revision that was compacted."},
	{Kind: phantomChange, Breaks: breach.Results, Rule: "A key changes only if a client changes it, or if the lease of its last put ends."},
	{Kind: expiredEarly, Breaks: breach.Results, Rule: "Unless it is revoked, a lease lasts for its TTL after it was granted or last renewed."},
	{Kind: outlivedLease, Breaks: breach.Results, Rule: "When a lease is revoked or expires, its keys are deleted."},
	{Kind: missedChange, Breaks: breach.Results, Rule: "The state at a revision includes every put and deletion up to that revision."},
	{Kind: strayKey, Breaks: breach.Results, Rule: "A scan returns each key once and in order, within its range, limit and revision."},
	{Kind: revisionBack, Breaks: breach.Results, Rule: "Once a client has seen a revision, later changes get higher ones, and later scans see no lower one."},
	{Kind: wrongVersion, Breaks: breach.Results, Rule: "A key's version is the number of puts since it was last created."},
})

// check is the state of one check.
type check struct {
	timeline.View
	operations
	log
	found      *breach.List
	leaseEnded bool // a key was seen to vanish with its lease
}

// Check implements Checker.
func (c Changes) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "changes", Method: "rebuilds the store's log from all responses, and compares each response with it"}
	k := &check{View: timeline.View{Events: h}, found: breach.New(guarantees...)}
	if err := k.parse(); err != nil {
		return breach.Unreadable(r, err)
	}
	k.rebuild()
	k.findComplete(k.checkWatches())
	k.checkCauses()
	k.checkScans()
	k.checkLeasedKeys(c.LeaseBound)
	k.checkRealTime()
	k.checkVersions()
	r.Counts = map[string]int{
		verdict.CountOperations: k.total, verdict.CountKeys: len(k.keys), "revisions": len(k.revisions),
		"scans": k.scans, "watches": len(k.watches), "events": k.events,
	}
	switch {
	case k.found.Settle(&r):
	case len(k.entries) == 0 || k.scans == 0:
		r.Summary = "No change was both made and scanned, so too little was tested."
	case k.opened > 0 && k.events == 0:
		r.Summary = "No watch delivered an event, so watches were not tested."
	case c.LeaseBound > 0 && !k.leaseEnded:
		r.Summary = "No lease was seen to end with a key attached, so leases were not tested."
	default:
		breach.Pass(&r, "%s and %s agree on one log of %s.",
			words.Count(k.scans, "scan"), words.Count(k.events, "watch event"), words.Count(len(k.revisions), "revision"))
	}
	return r
}

// report adds an anomaly about a key. The last operation is the one with the wrong response.
func (k *check) report(kind, key string, proof []timeline.Span, format string, args ...any) {
	k.reportOn(subject{key, anyWatch}, kind, proof, format, args...)
}

func (k *check) reportOn(about subject, kind string, proof []timeline.Span, format string, args ...any) {
	k.found.Merge(kind, 1, func() verdict.Anomaly {
		ops := make([]history.Operation, len(proof))
		for i, s := range proof {
			ops[i] = k.Operation(s)
			ops[i].Output = about.excerpt(ops[i])
		}
		node := ops[len(ops)-1].Node
		a := breach.AnomalyOf(kind, ops, format, args...)
		a.Key, a.Node = about.key, node
		return a
	})
}

// who returns the node that served an operation.
func (k *check) who(s timeline.Span) string { return words.Who(k.Operation(s)) }

func proof(spans ...timeline.Span) []timeline.Span { return spans }
