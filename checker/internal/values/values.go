// Package values checks the values that a key-value store returns: that they are intact, belong to
// their key, are not stale, and were allowed to be written.
package values

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// Values checks "write", "delete", "read" and "scan" on keys with any number of operations. Written
// values are unique across all keys, or empty. A scan counts as a read of each key in its range,
// and need not be atomic.
//
// A read is stale if, after its value had taken effect and before the read began, an entire other
// operation wrote or read a different value. That violates linearizability, but not every
// violation has this form. It takes O(n log n) time.
type Values struct{}

// The anomalies of values.
const (
	damagedValue = "damaged-value"
	foreignValue = "foreign-value"
	resurrected  = "resurrected"
	strayKey     = "stray-key"
)

var guarantees = slices.Concat([]breach.Guarantee{
	{Kind: damagedValue, Breaks: breach.Writes, Rule: "A value is returned exactly as it was written."},
	{Kind: foreignValue, Breaks: breach.Writes, Rule: "A key never has the value of another key."},
}, breach.Breaking(breach.Writes, breach.SoundReads), []breach.Guarantee{
	{Kind: breach.LostWrite, Breaks: breach.Writes, Rule: "A key exists from its write until it is deleted."},
	{Kind: resurrected, Breaks: breach.Writes, Rule: "A deleted key stays absent until it is written again."},
	{Kind: breach.StaleRead, Breaks: breach.Reads, Rule: "A read never returns a value that was replaced before the read began."},
	{Kind: strayKey, Breaks: breach.Results, Rule: "A scan returns each key once and in order, within its range and limit."},
})

// store holds the operations of a history by key.
type store struct {
	timeline.View
	found        *breach.List
	keys         map[string]*key
	unique       map[string]*access // the write of each unique value
	misses       []miss
	reads, acked int
}

// Check implements Checker.
func (Values) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "values", Category: verdict.Data, Method: "compares each read with the writes that could explain it"}
	s := &store{View: timeline.View{Events: h}, found: breach.New(guarantees...), keys: make(map[string]*key), unique: make(map[string]*access)}
	all, err := s.Spans()
	if err == nil {
		err = s.parse(all)
	}
	if err != nil {
		return breach.Unreadable(r, err)
	}
	present := 0
	for _, name := range slices.Sorted(maps.Keys(s.keys)) {
		present += s.check(s.keys[name])
	}
	s.reportMisses()
	r.Counts = map[string]int{verdict.CountOperations: len(all), verdict.CountKeys: len(s.keys), "acknowledged": s.acked, "reads": s.reads}
	switch {
	case s.found.Settle(&r):
	case present == 0:
		r.Summary = "No read returned a value, so nothing was tested."
	default:
		breach.Pass(&r, "%s of %s returned no damaged, foreign or stale value, over %s.",
			words.Count(s.reads, "read"), words.Count(len(s.keys), "key"), words.Count(s.acked, "acknowledged change"))
	}
	return r
}

func (s *store) key(name string) *key {
	if s.keys[name] == nil {
		s.keys[name] = &key{}
	}
	return s.keys[name]
}

// parse reads the operations. Scans come last, when all keys are known.
func (s *store) parse(all []timeline.Span) error {
	var scans []timeline.Span
	for _, x := range all {
		switch o := s.Operation(x); {
		case o.F == "write", o.F == "delete":
			if err := s.parseWrite(x, o); err != nil {
				return decode.BadValue(o, err)
			}
		case o.F != "read" && o.F != "scan":
			return decode.UnknownFunction(o.F, "read", "write", "delete", "scan")
		case o.Type != history.OK:
		case o.F == "read":
			s.addRead(x, o.Key, o.Output)
		default:
			scans = append(scans, x)
		}
	}
	names := slices.Sorted(maps.Keys(s.keys))
	for _, x := range scans {
		if err := s.parseScan(x, names); err != nil {
			return decode.BadValue(s.Operation(x), err)
		}
	}
	return nil
}

func (s *store) parseWrite(x timeline.Span, o history.Operation) error {
	w := &access{Span: x, key: o.Key, value: absent, done: timeline.Never}
	if o.F == "write" {
		w.value = decode.Text(o.Input)
	}
	if o.Type == history.OK {
		w.done = x.End
		s.acked++
	}
	if !anonymous(w.value) {
		if s.unique[w.value] != nil {
			return fmt.Errorf("invalid value %s: must be unique or empty", w.value)
		}
		s.unique[w.value] = w
	}
	if o.Type != history.Fail {
		k := s.key(o.Key)
		k.writes = append(k.writes, w)
	}
	return nil
}

func (s *store) addRead(x timeline.Span, name string, value json.RawMessage) {
	k := s.key(name)
	k.reads = append(k.reads, &access{Span: x, key: name, value: decode.Text(value)})
	s.reads++
}

// parseScan adds a read for each key that a scan returned, and for each of names that it skipped.
func (s *store) parseScan(x timeline.Span, names []string) error {
	var want keyspace.Scan
	var got keyspace.Scanned
	o := s.Operation(x)
	if err := cmp.Or(json.Unmarshal(o.Input, &want), json.Unmarshal(o.Output, &got)); err != nil || got.Items == nil {
		return fmt.Errorf("invalid scan %s with result %.200s: must have a range, and items", o.Input, o.Output)
	}
	held, end := make(map[string]bool), want.End()
	for i, it := range got.Items {
		if !want.Has(it.Key) || i > 0 && it.Key <= got.Items[i-1].Key || want.Limit > 0 && i >= want.Limit {
			s.found.Add(strayKey, []history.Operation{o}, "%s returned %s as item %d of a scan %s, which is out of order or was not requested.",
				words.Who(o), it.Key, i+1, o.Input)
			return nil
		}
		s.addRead(x, it.Key, it.Value)
		if held[it.Key] = true; got.More {
			end = it.Key
		}
	}
	first, _ := slices.BinarySearch(names, want.From)
	for _, name := range names[first:] {
		if name >= end {
			break
		}
		if !held[name] {
			s.addRead(x, name, nil)
		}
	}
	return nil
}
