// Package logs checks append-only logs whose records have offsets.
package logs

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Kafka checks logs in the style of Kafka, with the operations and anomalies of Jepsen's,
// Maelstrom's and Rift's kafka workloads. It takes O(n log n) time for n records.
//
// Offsets may have gaps, and the sends of transactions may interleave. A record may take any time
// to become visible, so one that was never polled is lost only if a later one was polled, or if the
// whole log was read. Otherwise the verdict is unknown.
type Kafka struct{}

// The anomalies.
const (
	inconsistentOffsets = "inconsistent-offsets"
	lostWrite           = "lost-write"
	duplicate           = "duplicate"
	abortedRead         = "aborted-read"
	precommittedRead    = "precommitted-read"
	pollSkip            = "poll-skip"
	nonmonotonicPoll    = "nonmonotonic-poll"
	nonmonotonicSend    = "nonmonotonic-send"
	pollCycle           = "G1c"
	phantomCommit       = "phantom-commit"
	lostCommit          = "lost-commit"
)

var guarantees = []breach.Guarantee{
	{Kind: inconsistentOffsets, Breaks: breach.Writes, Rule: "All sends and polls agree on the value at an offset."},
	{Kind: lostWrite, Breaks: breach.Writes, Rule: "A record that was acknowledged or polled stays in its log."},
	{Kind: duplicate, Breaks: breach.Results, Rule: "A send appends its value once."},
	{Kind: abortedRead, Breaks: breach.Results, Rule: "A failed send has no effect, so no poll returns its value."},
	{Kind: breach.PhantomValue, Breaks: breach.Results, Rule: "A poll returns only values that were sent."},
	{Kind: breach.FutureRead, Breaks: breach.Results, Rule: "A poll never returns a value before it is sent."},
	{Kind: precommittedRead, Breaks: breach.Results, Rule: "A transaction's sends are invisible until it commits, even to itself."},
	{Kind: pollCycle, Breaks: breach.Results, Rule: "Transactions poll only committed records, so they cannot poll each other's in a cycle."},
	{Kind: pollSkip, Breaks: breach.Results, Rule: "A consumer skips no record of a key that stays assigned to it."},
	{Kind: nonmonotonicPoll, Breaks: breach.Results, Rule: "A consumer's offsets increase while the key stays assigned to it."},
	{Kind: nonmonotonicSend, Breaks: breach.Results, Rule: "A producer's records are appended in the order in which it sent them."},
	{Kind: phantomCommit, Breaks: breach.Results, Rule: "A committed offset is never beyond all offsets that consumers committed."},
	{Kind: lostCommit, Breaks: breach.Writes, Rule: "An acknowledged commit holds until another one replaces it."},
}

// analysis holds what a history shows about its logs.
type analysis struct {
	*breach.List
	ops     []*operation
	sends   map[message][]record        // whatever their outcome
	logs    map[string]map[int64]record // key and offset -> the first success that shows it
	offsets map[string][]int64          // key -> the offsets in logs, sorted
}

// Check implements Checker.
func (Kafka) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "kafka", Method: "rebuilds each log from the offsets, and compares sends and polls with it"}
	ops, err := parse(h)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	a := &analysis{
		List: breach.New(guarantees...), ops: ops,
		sends: make(map[message][]record), logs: make(map[string]map[int64]record), offsets: make(map[string][]int64),
	}
	a.findSends()
	a.rebuild()
	polled := a.checkSources()
	acknowledged, unseen := a.checkLosses()
	a.checkConsumers()
	a.checkRanges()
	a.checkProducers()
	a.checkCycles()
	a.checkCommits()
	a.checkLostCommits()
	r.Counts = map[string]int{
		verdict.CountOperations: len(ops), verdict.CountKeys: len(a.logs), "acknowledged": acknowledged, "polled": polled, "unseen": len(unseen),
	}
	switch {
	case a.Settle(&r):
	case polled == 0:
		r.Summary = "No record was polled, so nothing was tested."
	case len(unseen) > 0:
		r.Summary = fmt.Sprintf("%s never polled, and may be lost or only delayed: %s.", words.Were(len(unseen), "acknowledged record"),
			words.Few(len(unseen), func(i int) string { return unseen[i].String() }))
		r.Advice = "End the test by polling every key until it has caught up."
	default:
		breach.Pass(&r, "No record was lost, duplicated, reordered or skipped (%s acknowledged, %s).",
			words.Count(acknowledged, "record"), words.Count(len(a.logs), "key"))
	}
	return r
}

// String describes the record: "7 at offset 2 of key a".
func (r record) String() string {
	if r.offset == noOffset {
		return fmt.Sprintf("%s of key %s", r.value, r.key)
	}
	return fmt.Sprintf("%s at offset %d of key %s", r.value, r.offset, r.key)
}

// proof returns the operations of the records.
func proof(records ...record) []history.Operation {
	return lists.Map(records, func(r record) history.Operation { return r.op.Operation })
}

// findSends finds the sends of each message, and the indeterminate ones that a poll proves.
func (a *analysis) findSends() {
	for _, o := range a.ops {
		for _, r := range o.sent {
			a.sends[r.message] = append(a.sends[r.message], r)
		}
	}
	for _, o := range a.ops {
		for _, r := range o.polled {
			if sends := a.sends[r.message]; o.Type == history.OK && len(sends) == 1 && sends[0].op.Type == history.Info {
				sends[0].op.happened = true
			}
		}
	}
}

// rebuild puts the records of the operations that happened at their offsets. It finds offsets with
// two values, and values with more offsets than sends.
func (a *analysis) rebuild() {
	type place struct {
		message
		offset int64
	}
	seen, copies := make(map[place]bool), make(map[message][]record)
	for _, o := range a.ops {
		for _, r := range slices.Concat(o.sent, o.polled) {
			if !o.happened || r.offset == noOffset || seen[place{r.message, r.offset}] {
				continue
			}
			seen[place{r.message, r.offset}] = true
			if a.logs[r.key] == nil {
				a.logs[r.key] = make(map[int64]record)
			}
			if first, taken := a.logs[r.key][r.offset]; taken {
				a.Add(inconsistentOffsets, proof(first, r), "Offset %d of key %s held both %s and %s.", r.offset, r.key, first.value, r.value)
			} else {
				a.logs[r.key][r.offset] = r
			}
			copies[r.message] = append(copies[r.message], r)
			if all, sends := copies[r.message], len(a.sends[r.message]); len(all) == max(sends, 1)+1 {
				a.Add(duplicate, proof(all[0], r), "%s was sent to key %s %s, but is at %s, including %d and %d.",
					r.value, r.key, words.Times(sends), words.Count(len(all), "offset"), all[0].offset, r.offset)
			}
		}
	}
	for key, log := range a.logs {
		a.offsets[key] = slices.Sorted(maps.Keys(log))
	}
}

// checkSources checks that each polled record has a send that can explain it. It returns the number
// of records polled.
func (a *analysis) checkSources() (polled int) {
	reported := make(map[message]bool)
	for _, o := range a.ops {
		if o.Type != history.OK {
			continue
		}
		polled += len(o.polled)
		for _, r := range o.polled {
			sends := a.sends[r.message]
			explains := func(s record) bool { return s.op.Type != history.Fail && s.op != o && s.op.Index < o.End }
			if reported[r.message] || slices.ContainsFunc(sends, explains) {
				continue
			}
			reported[r.message] = true
			what := fmt.Sprintf("%s polled %s %s", words.Who(o.Operation), r, words.At(o.Completed))
			switch {
			case len(sends) == 0:
				a.Add(breach.PhantomValue, proof(r), "%s, although it was never sent.", what)
			case sends[0].op.Type == history.Fail:
				a.Add(abortedRead, proof(sends[0], r), "%s, although its send failed.", what)
			case sends[0].op == o:
				a.Add(precommittedRead, proof(r), "%s, in the transaction that sent it.", what)
			default:
				a.Add(breach.FutureRead, proof(sends[0], r), "%s, before it was sent.", what)
			}
		}
	}
	return polled
}

// checkLosses finds acknowledged records that no poll returned. It reports those before a polled
// one as lost, and returns the others. Polls that choose their offset prove no such loss.
func (a *analysis) checkLosses() (acknowledged int, unseen []record) {
	lost, polled, last := a.checkSurvivors(), make(map[message]bool), make(map[string]record)
	for _, o := range a.ops {
		for _, r := range o.polled {
			polled[r.message] = true // even a poll in a failed transaction shows that it exists
			if before, ok := last[r.key]; o.Type == history.OK && o.Key == "" && (!ok || r.offset > before.offset) {
				last[r.key] = r
			}
		}
	}
	for _, o := range a.ops {
		for _, r := range o.sent {
			if o.Type != history.OK && (!o.happened || r.offset == noOffset) {
				continue
			}
			acknowledged++
			switch later, ok := last[r.key]; {
			case polled[r.message] || lost[r.message]:
			case ok && r.offset != noOffset && later.offset > r.offset:
				a.Add(lostWrite, proof(r, later), "%s was acknowledged %s but never polled, although offset %d was.", r, words.At(o.Completed), later.offset)
			default:
				unseen = append(unseen, r)
			}
		}
	}
	return acknowledged, unseen
}
