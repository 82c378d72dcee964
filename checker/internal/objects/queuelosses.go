package objects

import (
	"cmp"
	"fmt"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// lost finds values that were never dequeued, although the queue was found empty after they were
// acknowledged. Each indeterminate dequeue may have taken one of them. It returns the number of
// values whose fate is unknown.
func (q *queueHistory) lost() (open int) {
	missing := slices.DeleteFunc(slices.Clone(q.order), func(i *queued) bool { return !i.ok || i.out.Start != timeline.Never })
	end, excused, lost := q.emptyTooEarly(missing)
	if !lost || q.drained {
		return len(missing)
	}
	open = len(missing)
	missing = slices.DeleteFunc(missing, func(i *queued) bool { return i.in.End >= end.Start })
	open -= len(missing)
	q.found.Merge(queueLost, len(missing)-excused, func() verdict.Anomaly {
		first, empty := q.Operation(missing[0].in), q.Operation(end)
		doubt := ""
		if excused > 0 {
			doubt = fmt.Sprintf(" Only %s could have taken any of them.", words.Count(excused, "indeterminate dequeue"))
		}
		proof, fate := []history.Operation{first, empty}, " and never dequeued"
		if left := missing[0].left; left != nil {
			proof = slices.Insert(proof, 1, q.Operation(*left))
			fate = fmt.Sprintf(", abandoned by its consumer %s and never dequeued", words.At(proof[1].Completed))
		}
		a := breach.AnomalyOf(queueLost, proof,
			"%s lost from %s: %s. %s was acknowledged by %s %s%s, but %s found the queue empty %s.%s",
			lostOf(len(missing), excused), named("queue", first.Key), words.Few(len(missing), func(i int) string { return missing[i].value }),
			missing[0].value, words.Who(first), words.At(first.Completed), fate, words.Who(empty), words.At(empty.Completed), doubt)
		a.Key, a.Node = first.Key, empty.Node
		return a
	})
	return open
}

// unaccounted returns the number of acknowledged values that were never dequeued, if the
// indeterminate dequeues cannot account for them. Otherwise it returns 0.
func (q *queueHistory) unaccounted() int {
	missing := lists.Count(q.order, func(i *queued) bool { return i.ok && i.out.Start == timeline.Never })
	if missing <= len(q.pending) {
		return 0
	}
	return missing
}

// emptyTooEarly finds the last dequeue that found the queue empty, although it held more of the
// missing values than indeterminate dequeues could have taken.
func (q *queueHistory) emptyTooEarly(missing []*queued) (empty timeline.Span, excused int, found bool) {
	acked := lists.Map(missing, func(item *queued) int32 { return item.in.End })
	slices.Sort(acked)
	for _, e := range q.empty {
		in, _ := slices.BinarySearch(acked, e.Start)
		if taken := q.doubtful(e.End); in > taken && (!found || e.Start > empty.Start) {
			empty, excused, found = e, taken, true
		}
	}
	return empty, excused, found
}

// doubtful counts the indeterminate dequeues invoked before an index.
func (q *queueHistory) doubtful(before int32) int {
	n, _ := slices.BinarySearch(q.pending, before)
	return n
}

// heldBack reports whether indeterminate dequeues may have been holding every value that was in the
// queue when it was found empty.
func (q *queueHistory) heldBack(e timeline.Span) bool {
	if q.drained {
		return true
	}
	there := lists.Count(q.order, func(i *queued) bool { return i.ok && i.in.End < e.Start && i.out.Start > e.End })
	return there <= q.doubtful(e.End)
}

// lostOf says how many of the missing values are lost, given that some are excused.
func lostOf(missing, excused int) string {
	if excused == 0 {
		return words.Were(missing, "value")
	}
	return fmt.Sprintf("At least %d of %s were", missing-excused, words.Count(missing, "value"))
}

// notEmpty finds dequeues that found the queue empty while some value was in it throughout. Each is
// compared with one value: of those acknowledged before it began, the last to be dequeued.
func (q *queueHistory) notEmpty() {
	in := slices.DeleteFunc(slices.Clone(q.order), func(i *queued) bool { return !i.ok || i.out.Start == timeline.Never })
	slices.SortFunc(in, func(a, b *queued) int { return cmp.Compare(a.in.End, b.in.End) })
	slices.SortFunc(q.empty, func(a, b timeline.Span) int { return cmp.Compare(a.Start, b.Start) })
	var latest *queued
	n := 0
	for _, e := range q.empty {
		for ; n < len(in) && in[n].in.End < e.Start; n++ {
			if latest == nil || in[n].out.Start > latest.out.Start {
				latest = in[n]
			}
		}
		if latest != nil && latest.out.Start > e.End && !(q.asked.AtLeastOnce && len(q.pending) > 0 && q.heldBack(e)) {
			put, found, got := q.Operation(latest.in), q.Operation(e), q.Operation(latest.out)
			q.found.Add(queueNotEmpty, []history.Operation{put, got, found},
				"%s found %s empty %s, although %s had been in it since %s and was dequeued only later, %s.",
				words.Who(found), named("queue", found.Key), words.At(found.Completed), latest.value, words.Seconds(put.Completed), words.At(got.Completed))
		}
	}
}

// reordered finds overtaken values: they were enqueued before another value, but dequeued after it.
// Each is compared with one value: of those dequeued by then, the last to be enqueued.
func (q *queueHistory) reordered() {
	asked := slices.DeleteFunc(slices.Clone(q.order), func(i *queued) bool { return i.out.Start == timeline.Never })
	came := slices.Clone(asked)
	slices.SortFunc(asked, func(a, b *queued) int { return cmp.Compare(a.out.Start, b.out.Start) })
	slices.SortFunc(came, func(a, b *queued) int { return cmp.Compare(a.out.End, b.out.End) })
	var latest *queued
	n := 0
	var late, by []*queued // what was overtaken, and what overtook it
	for _, item := range asked {
		for ; n < len(came) && came[n].out.End < item.out.Start; n++ {
			if latest == nil || came[n].in.Start > latest.in.Start {
				latest = came[n]
			}
		}
		if item.ok && latest != nil && latest.in.Start > item.in.End {
			late, by = append(late, item), append(by, latest)
		}
	}
	if q.asked.AtLeastOnce && (q.drained || len(late) <= len(q.pending)) {
		return // an indeterminate dequeue may have held each one back
	}
	for k, item := range late {
		latest := by[k]
		put, got, late := q.Operation(item.in), q.Operation(latest.out), q.Operation(item.out)
		q.found.Add(queueReordered, []history.Operation{put, q.Operation(latest.in), got, late},
			"%s had been added to %s by %s, before the enqueue of %s began. But %s was dequeued first, %s, and %s only %s later.",
			item.value, named("queue", put.Key), words.Seconds(put.Completed), latest.value, latest.value,
			words.At(got.Completed), item.value, words.Lasting(late.Completed-got.Completed))
	}
}

// keepLastDrain forgets that the queue was found empty, except by its last drain.
func (q *queueHistory) keepLastDrain() {
	drains := lists.Filter(q.empty, func(e timeline.Span) bool { return q.Operation(e).F == "drain" })
	q.empty = drains[max(0, len(drains)-1):]
}

// isEmptied reports whether an earlier drain has left nothing for a removal to take.
func (q *queueHistory) isEmptied(removal timeline.Span) bool {
	return !q.allowsEmptyPolls() && slices.ContainsFunc(q.empty, func(e timeline.Span) bool {
		return e.End < removal.Start && q.Operation(e).F == "drain" &&
			!slices.ContainsFunc(q.order, func(i *queued) bool { return i.ok && i.in.End > e.Start })
	})
}
