package runs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// KeyService measures the longest outage of a single key. In a sharded system other keys are still
// served, so Availability does not notice. A key is unavailable while clients request it and none
// gets a response.
//
// It reports two figures: one for the whole run, and one for the times when no fault but resharding
// was active. The verdict is invalid only if Max is set and the second figure exceeds it. It takes
// O(n log n + n·f) time for n operations and f faults.
type KeyService struct {
	Evidence []history.Evidence
	Max      time.Duration // the outage limit while no fault is active; 0: none
}

const (
	reshard        = "reshard" // the kind of fault that changes shards, and breaks nothing
	keyUnavailable = "key-unavailable"

	// maxPause is the longest pause between two attempts that belong to the same outage. Clients
	// back off for less.
	maxPause = 250 * time.Millisecond
	// aftermath is how long a healed fault still counts, while nodes start, reconnect and elect.
	aftermath = 3 * time.Second
)

// unmeasured lists the functions that say nothing about one key's availability: they block on
// purpose, read ranges, or routinely fail.
var unmeasured = []string{"watch", "list", "read-at", "compact", "acquire", "release", "resign", "open-watch", "read-watches"}

// keyOutage is an interval in which a key was requested but not served.
type keyOutage struct {
	interval
	last history.Operation // the operation that ended it
}

// Check implements Checker.
func (c KeyService) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "key-service", Category: verdict.Outage, Method: "time from a request for a key to the next response for that key"}
	ops, err := h.Operations()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(breach.Guarantee{
		Kind: keyUnavailable, Breaks: breach.Checked, Rule: fmt.Sprintf("While no fault is active, no key is unavailable for more than %s.", words.Lasting(c.Max)),
	})
	outages, broken := keyOutages(ops), c.broken()
	excused := merge(broken)
	var longest, calm time.Duration
	for _, o := range outages {
		longest = max(longest, o.length())
		o.interval = o.longestOutside(excused)
		calm = max(calm, o.length())
		if c.Max > 0 && o.length() > c.Max {
			b.Add(keyUnavailable, []history.Operation{o.last}, "Key %q was unavailable for %s, starting at %s, while no fault was active.",
				keyOf(o.last), words.Lasting(o.length()), words.Seconds(o.from))
		}
	}
	r.Counts = c.changes(broken)
	r.Verdict, r.Summary = verdict.Valid, "Key availability could not be measured: there were no suitable operations."
	if len(outages) > 0 {
		r.Counts["longest_ms"] = int(longest.Milliseconds())
		r.Summary = fmt.Sprintf("The longest outage of a single key lasted %s.", words.Lasting(longest))
	}
	if calm > 0 {
		r.Counts["longest_unbroken_ms"] = int(calm.Milliseconds())
		r.Summary += fmt.Sprintf(" With no fault active, the longest lasted %s.", words.Lasting(calm))
	} else if c.Max > 0 {
		r.Verdict = verdict.Unknown
		r.Summary += " No key was requested while no fault was active, so the limit was not tested."
	}
	r.Summary += fmt.Sprintf(" %s, %s and %s took effect; %s began during a move.", words.Count(r.Counts["splits"], "split"),
		words.Count(r.Counts["merges"], "merge"), words.Count(r.Counts["moves"], "move"), words.Count(r.Counts["faults_in_moves"], "other fault"))
	b.Settle(&r)
	return r
}

func (i interval) overlaps(o interval) bool { return i.from <= o.to && o.from <= i.to }

// longestOutside returns the longest part of i that is in none of the others, which are merged.
func (i interval) longestOutside(others []interval) (longest interval) {
	for _, o := range others {
		if before := (interval{i.from, min(i.to, o.from)}); before.length() > longest.length() {
			longest = before
		}
		i.from = max(i.from, o.to)
	}
	if i.length() > longest.length() {
		return i
	}
	return longest
}

// broken returns the intervals of all faults except resharding, including their aftermath.
func (c KeyService) broken() (times []interval) {
	at := make(map[int]int)
	for _, e := range c.Evidence {
		switch i, in := at[e.Fault]; {
		case e.Step == history.StepInject && !e.Skipped && e.Kind != reshard:
			at[e.Fault] = len(times)
			times = append(times, interval{e.Time, history.Never})
		case e.Step == history.StepHeal && in && e.Error == "":
			times[i].to = e.Time + e.Took + aftermath
		}
	}
	return times
}

// changes counts the shard changes that took effect, and the faults that began during a move.
func (c KeyService) changes(broken []interval) map[string]int {
	counts := make(map[string]int)
	var moves []interval
	for _, e := range c.Evidence {
		if e.Kind != reshard || !e.Proven {
			continue
		}
		for _, name := range []string{"splits", "merges", "moves"} {
			counts[name] += int(e.Measures[name])
		}
		if e.Measures["moves"] > 0 {
			moves = append(moves, interval{e.Time, e.Time + e.Took})
		}
	}
	for _, fault := range broken {
		if slices.ContainsFunc(moves, interval{fault.from, fault.from}.overlaps) {
			counts["faults_in_moves"]++
		}
	}
	return counts
}

// keyOf returns the key of an operation. Each element of a set is a key of its own.
func keyOf(o history.Operation) string {
	if o.F == "add" {
		return o.Key + "/" + string(o.Input)
	}
	return o.Key
}

// keyOutages returns the outages of all keys. The operations are sorted by invocation.
func keyOutages(ops []history.Operation) (all []keyOutage) {
	var keys []string
	asked := make(map[string][][]history.Operation) // by key: attempts without a pause between them
	until := make(map[string]time.Duration)
	for _, o := range ops {
		if o.Completed == history.Never || slices.Contains(unmeasured, o.F) {
			continue
		}
		key := keyOf(o)
		series := asked[key]
		if series == nil {
			keys = append(keys, key)
		}
		if series == nil || o.Invoked > until[key]+maxPause {
			series = append(series, nil)
		}
		series[len(series)-1] = append(series[len(series)-1], o)
		asked[key], until[key] = series, max(until[key], o.Completed)
	}
	for _, key := range keys {
		for _, attempts := range asked[key] {
			all = append(all, outagesIn(attempts)...)
		}
	}
	return all
}

// outagesIn returns the outages in a series of attempts on one key, sorted by invocation. An outage
// begins with the first request after a response, and ends with the next response or the last
// attempt.
func outagesIn(attempts []history.Operation) (all []keyOutage) {
	byEnd := slices.SortedFunc(slices.Values(attempts), func(a, b history.Operation) int { return cmp.Compare(a.End, b.End) })
	for i, o := range byEnd {
		if !answered(o) && i < len(byEnd)-1 {
			continue
		}
		if len(attempts) > 0 && attempts[0].Index < o.End {
			all = append(all, keyOutage{interval{attempts[0].Invoked, o.Completed}, o})
		}
		for len(attempts) > 0 && attempts[0].Index < o.End {
			attempts = attempts[1:]
		}
	}
	return all
}
