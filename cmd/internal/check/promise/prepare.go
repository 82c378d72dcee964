package promise

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"rift/harness/history"
)

// transaction is the function name that the transaction checkers expect.
const transaction = "txn"

// onReplica is the function name of transactions on replicas, which have weaker guarantees.
const onReplica = "replica-txn"

// translate renames functions to those that the promise's checkers know. It modifies h and returns
// it.
func (p Promise) translate(h history.History) history.History {
	if p.transactions {
		markTransactions(h)
	}
	for i := range h {
		if f, other := p.synonyms[h[i].F]; other && !h[i].Nemesis() {
			h[i].F = f
		}
	}
	return h
}

// markTransactions renames to txn every operation whose value is a list of reads and writes. Elle
// also recognizes transactions by their values.
func markTransactions(h history.History) {
	open := make(map[int]bool) // processes whose open operation is a transaction
	for i := range h {
		o := &h[i]
		if o.Nemesis() {
			continue
		}
		if o.Type == history.Invoke {
			open[o.Process] = bytes.HasPrefix(o.Value, []byte(`[["`)) && o.F != onReplica
		}
		if open[o.Process] {
			o.F = transaction
		}
	}
}

// startWith gives every register an initial value, which a separate process writes before all other
// operations.
func startWith(h history.History, value json.RawMessage) history.History {
	var keys []string
	seen := make(map[string]bool)
	process := 0
	for i := range h {
		process = max(process, h[i].Process+1)
		if o := &h[i]; !o.Nemesis() && !seen[o.Key] {
			seen[o.Key] = true
			keys = append(keys, o.Key)
		}
	}
	begun := make(history.History, 0, len(h)+2*len(keys))
	for _, key := range keys {
		first := history.Op{Process: process, Type: history.Invoke, F: "write", Key: key, Value: value, Time: h[0].Time}
		begun = append(begun, first)
		first.Type = history.OK
		begun = append(begun, first)
	}
	begun = slices.Concat(begun, h)
	for i := range begun {
		begun[i].Index = i
	}
	return begun
}

// infer adds a bank's total to the settings if it is missing, taking it from the first read.
func (p Promise) infer(h history.History, given map[string]string) map[string]string {
	byFirstRead := func(s Setting) bool { return s.Name == bankTotal && s.Default == firstRead }
	if !slices.ContainsFunc(p.Settings, byFirstRead) || given[bankTotal] != "" {
		return given
	}
	for i := range h {
		balances := make(map[string]int)
		if o := &h[i]; o.Type != history.OK || o.Nemesis() || o.F == "transfer" || json.Unmarshal(o.Value, &balances) != nil || len(balances) == 0 {
			continue
		}
		total := 0
		for _, balance := range balances {
			total += balance
		}
		settings := make(map[string]string)
		maps.Copy(settings, given)
		settings[bankTotal] = strconv.Itoa(total)
		return settings
	}
	return given
}
