package changes

import (
	"fmt"
	"sort"

	"rift/checker/internal/timeline"
	"rift/internal/history/keyspace"
)

// checkWatches checks each watch against the log. It returns the revisions whose entries are all
// known, because a correct watch of all keys has delivered them.
func (k *check) checkWatches() (watched []interval) {
	all := k.written()
	for _, w := range k.watches {
		before := k.found.Total()
		c := cursor{check: k, watch: w, delivered: make(map[place]timeline.Span)}
		for _, m := range w.messages {
			c.receive(m)
		}
		c.findMissed()
		if k.found.Total() == before && w.Only == "" && w.From <= all.From && w.End() >= all.To && c.event.revision > 0 {
			watched = append(watched, interval{w.start, c.event.revision})
		}
	}
	return watched
}

// written returns the smallest range with all keys that writes tried to put.
func (k *check) written() (r keyspace.Range) {
	for _, w := range k.writes {
		for key := range w.Put {
			if r.To == "" || key < r.From {
				r.From = key
			}
			r.To = max(r.To, key+"\x00")
		}
	}
	return r
}

// A cursor follows one watch through its messages.
type cursor struct {
	*check
	watch     *watch
	delivered map[place]timeline.Span
	// the highest revisions that events, and progress notifications, have had so far
	event, progress mark
	// each value that these two have had
	eventMarks, progressMarks []mark
}

// A mark is a revision that a watch has reached, with the operation that showed it.
type mark struct {
	timeline.Span
	revision uint64
}

// report adds an anomaly of this watch.
func (c *cursor) report(kind, key string, proof []timeline.Span, format string, args ...any) {
	c.reportOn(subject{key, c.watch.Watch.Watch}, kind, proof, format, args...)
}

// name describes the watch as the subject of a sentence.
func (c *cursor) name(s timeline.Span) string {
	return fmt.Sprintf("On %s, a watch of %s from revision %d", c.who(s), c.watch.Range, c.watch.start)
}

func (c *cursor) receive(m message) {
	earlier := c.event // in earlier messages
	for _, it := range m.Events {
		c.receiveEvent(entryOf(it, m.Span), earlier)
	}
	if c.event != earlier {
		c.eventMarks = append(c.eventMarks, c.event)
	}
	if m.Progress > c.progress.revision {
		c.progress = mark{m.Span, m.Progress}
		c.progressMarks = append(c.progressMarks, c.progress)
	}
	// A store need not remember the progress that it has announced.
	if needed := max(c.watch.start, c.event.revision+1); m.Compacted > 0 && m.Compacted <= needed {
		c.report(falseCompaction, "", proof(c.watch.opened, m.Span),
			"%s failed because the revisions before %d were compacted, although it needed none before %d.", c.name(m.Span), m.Compacted, needed)
	}
}

func (c *cursor) receiveEvent(e *entry, earlier mark) {
	first, repeated := c.delivered[e.place]
	wrong := func(kind string, cause timeline.Span, format string, args ...any) {
		c.report(kind, e.key, proof(c.watch.opened, cause, e.shown), "%s delivered %s %s.", c.name(e.shown), e, fmt.Sprintf(format, args...))
	}
	switch {
	case !c.watch.Wants(e.key, e.value == deleted) || e.revision < c.watch.start:
		wrong(strayEvent, e.shown, "although it was not requested")
	case repeated:
		wrong(repeatedEvent, first, "a second time, after it had reached revision %d", c.event.revision)
		return
	case e.revision < c.event.revision:
		wrong(reorderedEvent, c.event.Span, "after an event at revision %d", c.event.revision)
	case e.revision == earlier.revision:
		wrong(splitRevision, earlier.Span, "in a later message than other events of that revision")
	case e.revision <= c.progress.revision:
		wrong(earlyProgress, c.progress.Span, "after it had announced progress up to revision %d", c.progress.revision)
	}
	c.delivered[e.place] = e.shown
	if e.revision > c.event.revision {
		c.event = mark{e.shown, e.revision}
	}
}

// findMissed reports the entries that the watch went past without ever delivering them.
func (c *cursor) findMissed() {
	first := sort.Search(len(c.entries), func(i int) bool { return c.entries[i].revision >= c.watch.start })
	for _, e := range c.entries[first:] {
		if e.revision > max(c.event.revision, c.progress.revision) {
			return
		}
		if _, ok := c.delivered[e.place]; ok || !c.watch.Wants(e.key, e.value == deleted) {
			continue
		}
		if e.revision <= c.event.revision {
			m := reaching(c.eventMarks, e.revision)
			c.report(missedEvent, e.key, proof(c.watch.opened, e.shown, m.Span),
				"%s never delivered %s, although it continued to revision %d.%s", c.name(m.Span), e, m.revision, c.compactedBetween(e.shown, m.Span))
		} else {
			m := reaching(c.progressMarks, e.revision)
			c.report(earlyProgress, e.key, proof(c.watch.opened, e.shown, m.Span),
				"%s announced progress up to revision %d, but had not delivered %s.", c.name(m.Span), m.revision, e)
		}
	}
}

// compactedBetween returns a sentence about the first compaction that began between two operations,
// or "". It may have removed an event that a watch had yet to deliver.
func (k *check) compactedBetween(from, to timeline.Span) string {
	i := sort.Search(len(k.compactions), func(i int) bool { return k.compactions[i].Start > from.Start })
	if i == len(k.compactions) || k.compactions[i].Start > to.End {
		return ""
	}
	return fmt.Sprintf(" A client had asked %s for a compaction in between.", k.who(k.compactions[i]))
}

// reaching returns the first mark at or after a revision. There must be one.
func reaching(marks []mark, revision uint64) mark {
	return marks[sort.Search(len(marks), func(i int) bool { return marks[i].revision >= revision })]
}
