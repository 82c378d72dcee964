package changes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// anyWatch selects the messages of all watches.
const anyWatch = -1

// A subject is what an anomaly is about. Responses are long, so its proof quotes only that part.
type subject struct {
	key   string // empty: any
	watch int
}

// excerpt returns the part of an operation's result that concerns the subject, in words.
func (s subject) excerpt(o history.Operation) []byte {
	if o.Type != history.OK {
		return nil
	}
	switch o.F { // the results have been parsed before
	case "scan":
		var got keyspace.Scanned
		_ = json.Unmarshal(o.Output, &got)
		return fmt.Appendf(nil, "%s at revision %d%s", words.Count(len(got.Items), "key"), got.Revision, s.among(got.Items))
	case "read-watches":
		var got []keyspace.Message
		_ = json.Unmarshal(o.Output, &got)
		return []byte(s.messages(got))
	}
	return o.Output
}

// among says what a list of items has for the subject's key.
func (s subject) among(items []keyspace.Item) string {
	items = slices.DeleteFunc(slices.Clone(items), func(it keyspace.Item) bool { return it.Key != s.key })
	switch {
	case s.key == "":
		return ""
	case len(items) == 0:
		return " (without " + s.key + ")"
	}
	return " (with " + words.Few(len(items), func(i int) string { return entryOf(items[i], timeline.Span{}).String() }) + ")"
}

// messages describes the subject's messages, and merges consecutive events.
func (s subject) messages(all []keyspace.Message) string {
	var parts []string
	var events []keyspace.Item
	flush := func() {
		if n := len(events); n > 0 {
			parts = append(parts, fmt.Sprintf("%s from revision %d to %d%s", words.Count(n, "event"), events[0].Revision, events[n-1].Revision, s.among(events)))
		}
		events = nil
	}
	note := func(what string, revision uint64) {
		if revision > 0 && s.watch != anyWatch {
			flush()
			parts = append(parts, fmt.Sprintf("%s at revision %d", what, revision))
		}
	}
	for _, m := range all {
		if s.watch == anyWatch || s.watch == m.Watch {
			note("a start", m.Start)
			events = append(events, m.Events...)
			note("progress", m.Progress)
			note("a compaction", m.Compacted)
		}
	}
	if flush(); len(parts) == 0 && s.watch != anyWatch { // it is another client's operation
		return subject{s.key, anyWatch}.messages(all)
	}
	return strings.Join(parts, ", then ")
}
