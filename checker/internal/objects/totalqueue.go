// Package objects checks queues, counters, locks, accounts and other objects, each against a few
// guarantees that matter and are fast to check.
package objects

import (
	"context"
	"encoding/json"
	"fmt"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// TotalQueue compares what is enqueued with what is dequeued, with one queue per key: no value is
// lost, duplicated or unexpected, and none is reordered if FIFO is set. "enqueue" takes a unique
// value, "dequeue" returns one or null if the queue is empty, and "drain" removes all values and
// returns them as an array. These are the patterns of Henzinger, Sezgin and Vafeiadis,
// "Aspect-oriented linearizability proofs", CONCUR 2013, found in O(n log n) time. Any of them
// proves that the queue is not linearizable. Their absence does not prove that it is; the Queue
// model decides that.
//
// "abandon" takes a value without acknowledging it, so the queue must deliver that again. Such a
// queue may look empty meanwhile and has no order, and only its last drain shows a loss.
type TotalQueue struct {
	FIFO bool
	// AtLeastOnce allows a value to be dequeued again. An indeterminate dequeue may hold one value
	// back for a while, during which the queue may look empty and other values may overtake it.
	// Without FIFO, any dequeue may then come back empty, since the values may be on other nodes.
	AtLeastOnce bool
}

const (
	queueLost       = "lost"
	queueDuplicated = "duplicated"
	queueReordered  = "reordered"
	queueUnexpected = "unexpected"
	queueNotEmpty   = "not-empty"
)

var queueGuarantees = []breach.Guarantee{
	{Kind: queueLost, Breaks: breach.Writes, Rule: "Every enqueued value is dequeued before the queue is found empty."},
	{Kind: queueUnexpected, Breaks: breach.Results, Rule: "Only enqueued values are dequeued."},
	{Kind: queueDuplicated, Breaks: breach.Results, Rule: "No value is dequeued twice."},
	{Kind: queueReordered, Breaks: breach.Results, Rule: "First in, first out: a value that was enqueued earlier is dequeued earlier."},
	{Kind: queueNotEmpty, Breaks: breach.Results, Rule: "A dequeue finds the queue empty only if it is empty."},
}

// queued is one value of a queue.
type queued struct {
	value string
	in    timeline.Span  // its enqueue; Start is timeline.Never if there is none
	out   timeline.Span  // its first removal; Start is timeline.Never if there is none
	ok    bool           // the enqueue was acknowledged
	left  *timeline.Span // the last abandon that took it; nil if there was none
}

// queueHistory holds the operations on one queue.
type queueHistory struct {
	timeline.View
	asked   TotalQueue
	found   *breach.List
	items   map[string]*queued
	order   []*queued // by their enqueues
	failed  map[string]timeline.Span
	empty   []timeline.Span // removals that found nothing
	pending []int32         // invocations of indeterminate removals
	drained bool            // one of these was a drain
	removed int
	// abandoned means that a consumer may have taken a value without acknowledging it.
	abandoned bool
}

// Check implements Checker.
func (c TotalQueue) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "total-queue", Category: verdict.Data, Method: "compares enqueued with dequeued values"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(queueGuarantees...)
	queues := v.Objects(all)
	put, removed, open, checked := 0, 0, 0, c
	var unseen []string // queues of which values are missing without an explanation
	for _, o := range queues {
		q := &queueHistory{View: v, asked: c, found: b, items: make(map[string]*queued), failed: make(map[string]timeline.Span)}
		for _, s := range o.Spans {
			if err := q.put(s); err != nil {
				return breach.Unreadable(r, err)
			}
		}
		for _, s := range o.Spans {
			if err := q.take(s); err != nil {
				return breach.Unreadable(r, err)
			}
		}
		if q.allowsEmptyPolls() {
			q.keepLastDrain()
		}
		checked.FIFO = checked.FIFO && !q.abandoned
		put, removed, open = put+len(q.order), removed+q.removed, open+q.lost()
		if n := q.unaccounted(); n > 0 {
			unseen = append(unseen, fmt.Sprintf("%s of %s", words.Count(n, "value"), named("queue", o.Key)))
		}
		if !q.allowsEmptyPolls() {
			q.notEmpty()
		}
		if c.FIFO && !q.abandoned {
			q.reordered()
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(queues), "enqueued": put, "dequeued": removed, "open": open}
	switch {
	case b.Settle(&r):
	case removed == 0:
		r.Summary = "Nothing was ever dequeued, so nothing was tested."
	case len(unseen) > 0:
		r.Summary = fmt.Sprintf("Some acknowledged values were never dequeued, and no drain completed to show whether they were lost: %s.",
			words.Few(len(unseen), func(i int) string { return unseen[i] }))
		r.Advice = "Make sure that each queue is drained at the end, within --op-timeout."
	default:
		breach.Pass(&r, "%s enqueued in %s and %s dequeued; none was %s.",
			words.Were(put, "value"), words.Count(len(queues), "queue"), words.Thousands(removed), checked.ruledOut())
		if open > 0 {
			r.Summary += fmt.Sprintf(" The fate of %s more is unknown.", words.Thousands(open))
		}
	}
	return r
}

func (q *queueHistory) allowsEmptyPolls() bool {
	return q.abandoned || q.asked.AtLeastOnce && !q.asked.FIFO
}

// ruledOut names the anomalies that the checker looked for.
func (c TotalQueue) ruledOut() string {
	s := "lost"
	if !c.AtLeastOnce {
		s += ", duplicated"
	}
	if c.FIFO {
		s += ", reordered"
	}
	return s + " or unexpected"
}

// put records an enqueue.
func (q *queueHistory) put(s timeline.Span) error {
	o := q.Operation(s)
	if q.abandoned = q.abandoned || o.F == "abandon" && o.Type != history.Fail; o.F != "enqueue" {
		return nil
	}
	value := decode.Text(o.Input)
	if o.Type == history.Fail {
		q.failed[value] = s
		return nil
	}
	if q.items[value] != nil || value == decode.Null {
		return decode.BadValue(o, fmt.Errorf("invalid value %s: must be non-null and unique", value))
	}
	item := &queued{value: value, in: s, out: timeline.Span{Start: timeline.Never, End: timeline.Never}, ok: o.Type == history.OK}
	q.items[value] = item
	q.order = append(q.order, item)
	return nil
}

// take records a removal.
func (q *queueHistory) take(s timeline.Span) error {
	o := q.Operation(s)
	var values []json.RawMessage
	switch {
	case o.F == "enqueue":
		return nil
	case o.F == "abandon":
		if item := q.items[decode.Text(o.Output)]; item != nil && o.Type == history.OK {
			item.left = &s
		}
		return nil
	case o.F != "dequeue" && o.F != "drain":
		return decode.BadValue(o, decode.UnknownFunction(o.F, "enqueue", "dequeue", "drain", "abandon"))
	case o.Type == history.Fail:
		return nil
	case o.Type == history.Info && o.F == "drain" && q.isEmptied(s):
		return nil
	case o.Type == history.Info:
		q.pending = append(q.pending, s.Start)
		q.drained = q.drained || o.F == "drain"
		return nil
	case o.F == "drain":
		if err := json.Unmarshal(o.Output, &values); err != nil {
			return decode.BadValue(o, fmt.Errorf("invalid value %.60s: must be an array", o.Output))
		}
		q.empty = append(q.empty, s)
	case decode.Text(o.Output) == decode.Null:
		q.empty = append(q.empty, s)
	default:
		values = []json.RawMessage{o.Output}
	}
	for _, v := range values {
		q.remove(decode.Text(v), o, s)
	}
	return nil
}

// remove records that one value was dequeued.
func (q *queueHistory) remove(value string, o history.Operation, s timeline.Span) {
	q.removed++
	item := q.items[value]
	failed, refused := q.failed[value]
	switch {
	case item == nil && refused:
		q.found.Add(queueUnexpected, []history.Operation{q.Operation(failed), o}, "%s dequeued %s from %s %s, although its enqueue failed.",
			words.Who(o), value, named("queue", o.Key), words.At(o.Completed))
	case item == nil:
		q.found.Add(queueUnexpected, []history.Operation{o}, "%s dequeued %s from %s %s, although it was never enqueued.",
			words.Who(o), value, named("queue", o.Key), words.At(o.Completed))
	case item.in.Start > s.End:
		q.found.Add(queueUnexpected, []history.Operation{o, q.Operation(item.in)}, "%s dequeued %s from %s %s, before its enqueue was invoked.",
			words.Who(o), value, named("queue", o.Key), words.At(o.Completed))
	case item.out.Start == timeline.Never:
		item.out = s
	case !q.asked.AtLeastOnce:
		first := q.Operation(item.out)
		q.found.Add(queueDuplicated, []history.Operation{q.Operation(item.in), first, o}, "%s dequeued %s from %s %s, although %s had already dequeued it %s.",
			words.Who(o), value, named("queue", o.Key), words.At(o.Completed), words.Who(first), words.At(first.Completed))
	}
}
