package logs

import (
	"encoding/json"
	"fmt"
	"slices"

	"rift/checker/internal/decode"
	"rift/checker/internal/words"
	"rift/harness/history"
)

// This file handles the operations of Rift's own workload. Each has a key, and a poll names its
// offset, so that clients keep no state.

// readLog is the function that returns a whole log, up to date.
const readLog = "read-log"

// parseKeyed parses an operation on the log that its key names.
func (o *operation) parseKeyed() (err error) {
	ok := o.Type == history.OK
	switch o.F {
	case "send":
		r := record{message: message{o.Key, decode.Text(o.Input)}, offset: noOffset, op: o}
		if ok {
			r.offset, err = parseOffset(o.Output)
		}
		o.sent = []record{r}
	case "poll":
		if o.from, err = parseOffset(o.Input); err == nil && ok {
			err = o.parseRecords()
		}
	case readLog:
		if ok {
			err = o.parseRecords()
		}
	case "commit":
		o.offsets = make(map[string]int64)
		o.offsets[o.Key], err = parseOffset(o.Input)
	case "committed":
		o.offsets = make(map[string]int64)
		if ok && decode.Text(o.Output) != decode.Null {
			o.offsets[o.Key], err = parseOffset(o.Output)
		}
	default:
		err = decode.UnknownFunction(o.F, "send", "poll", readLog, "commit", "committed")
	}
	return err
}

func parseOffset(v json.RawMessage) (int64, error) {
	offset := int64(noOffset)
	if json.Unmarshal([]byte(decode.Text(v)), &offset) != nil || offset < 0 {
		return 0, fmt.Errorf("invalid offset %.80s: must be an integer, 0 or more", decode.Text(v))
	}
	return offset, nil
}

// parseRecords parses a result that is an array of records.
func (o *operation) parseRecords() error {
	var pairs []json.RawMessage
	if json.Unmarshal(o.Output, &pairs) != nil || pairs == nil {
		return fmt.Errorf("invalid result %.80s: must be [[offset, value], ...], or [] if there are no records", o.Output)
	}
	for _, pair := range pairs {
		offset, value, err := parseRecord(pair)
		if err != nil || offset == noOffset {
			return fmt.Errorf("invalid record %.80s: must be [offset, value], with an offset of 0 or more", pair)
		}
		o.polled = append(o.polled, record{message: message{o.Key, value}, offset: offset, op: o})
	}
	return nil
}

// checkRanges checks that each poll returns consecutive records, from the first one at or after its
// offset. It may stop anywhere.
func (a *analysis) checkRanges() {
	for _, o := range a.ops {
		if o.Key == "" || len(o.polled) == 0 {
			continue
		}
		first, offsets := o.polled[0], a.offsets[o.Key]
		switch at, _ := slices.BinarySearch(offsets, o.from); {
		case first.offset < o.from:
			a.Add(nonmonotonicPoll, proof(first), "%s returned %s for a poll from offset %d, %s.",
				words.Who(o.Operation), first, o.from, words.At(o.Completed))
		case offsets[at] < first.offset:
			skipped := a.logs[o.Key][offsets[at]]
			a.Add(pollSkip, proof(skipped, first), "%s skipped %s: a read from offset %d began at offset %d, %s.",
				words.Who(o.Operation), skipped, o.from, first.offset, words.At(o.Completed))
		}
		for i, r := range o.polled[1:] {
			a.checkNext(o.polled[i], r)
		}
	}
}

// checkSurvivors finds the records that were acknowledged or polled, and are missing from every
// later read of their whole log. One node may lag, but not all of them. It returns their messages.
func (a *analysis) checkSurvivors() (lost map[message]bool) {
	lastRead, lastSeen := make(map[string]*operation), make(map[message]*operation)
	for _, o := range a.ops {
		if o.F == readLog && o.Type == history.OK {
			lastRead[o.Key] = o
			for _, r := range o.polled {
				lastSeen[r.message] = o
			}
		}
	}
	lost = make(map[message]bool)
	for _, o := range a.ops {
		if o.F == readLog || o.Type != history.OK {
			continue
		}
		for _, r := range slices.Concat(o.sent, o.polled) {
			read, seen := lastRead[r.key], lastSeen[r.message]
			if read == nil || read.Index < o.End || seen != nil && seen.End > o.End || lost[r.message] {
				continue
			}
			lost[r.message] = true
			how := "acknowledged"
			if len(o.sent) == 0 {
				how = "polled"
			}
			a.Add(lostWrite, []history.Operation{o.Operation, read.Operation}, "%s was %s %s, but was missing when the whole log was read %s.",
				r, how, words.At(o.Completed), words.At(read.Completed))
		}
	}
	return lost
}

// checkLostCommits checks that a committed offset is not behind every commit that may be the
// latest. That holds whether a store keeps the last offset, as Kafka does, or the highest.
func (a *analysis) checkLostCommits() {
	commits := make(map[string][]*operation)
	for _, o := range a.ops {
		if o.F == "commit" && o.Key != "" && o.Type != history.Fail {
			commits[o.Key] = append(commits[o.Key], o)
		}
	}
	floors := make(map[string][]floor)
	for key, all := range commits {
		floors[key] = floorsOf(all)
	}
	for _, o := range a.ops {
		if o.F != "committed" || o.Type != history.OK {
			continue
		}
		n, _ := slices.BinarySearchFunc(floors[o.Key], o.Index, func(f floor, index int) int { return f.since - index })
		if n == 0 {
			continue
		}
		f := floors[o.Key][n-1]
		if got, has := o.offsets[o.Key]; !has || got < f.offset {
			a.Add(lostCommit, []history.Operation{f.latest.Operation, o.Operation},
				"%s returned %s as the committed offset of key %s %s, although the commit of offset %d was acknowledged %s.",
				words.Who(o.Operation), decode.Text(o.Output), o.Key, words.At(o.Completed), f.latest.offsets[o.Key], words.At(f.latest.Completed))
		}
	}
}

// A floor is the lowest offset that can be the committed one after an event of the history.
type floor struct {
	since  int
	offset int64
	latest *operation // of the commits that were acknowledged by then, the last to begin
}

// floorsOf returns the floor after each acknowledged commit of one key, in order. An indeterminate
// commit may take effect at any later time.
func floorsOf(commits []*operation) (floors []floor) {
	end := func(o *operation) int {
		if o.Type == history.Info {
			return history.Never
		}
		return o.End
	}
	slices.SortStableFunc(commits, func(a, b *operation) int { return end(a) - end(b) })
	lowest := make([]int64, len(commits)) // among the commits from that one on
	for i, o := range slices.Backward(commits) {
		if lowest[i] = o.offsets[o.Key]; i+1 < len(commits) {
			lowest[i] = min(lowest[i], lowest[i+1])
		}
	}
	var latest *operation
	replaced := 0 // how many commits ended before the latest one began
	for _, o := range commits {
		if o.Type != history.OK {
			break
		}
		if latest == nil || o.Index > latest.Index {
			latest = o
		}
		for commits[replaced].End < latest.Index {
			replaced++
		}
		floors = append(floors, floor{o.End, lowest[replaced], latest})
	}
	return floors
}
