package objects

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Bank checks that money is conserved, as in Jepsen's bank test. "transfer" takes {"from", "to",
// "amount"}. "balances" or "read" returns an object of all accounts, whose balances must add up to
// Total; an omitted account holds 0. A wrong total proves that reads are not snapshots or that
// transfers are not atomic, but correct totals do not prove the opposite. It takes O(n) time for n
// balances.
type Bank struct {
	Total     int
	Overdraft bool // accounts may go below zero
}

const (
	wrongTotal = "wrong-total"
	overdrawn  = "negative-balance"
)

// transfer is the value of a transfer.
type transfer struct {
	From   json.RawMessage `json:"from"`
	To     json.RawMessage `json:"to"`
	Amount *int            `json:"amount"`
}

// Check implements Checker.
func (c Bank) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "bank", Category: verdict.Data, Method: "sums the balances in every read"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	b := breach.New(
		breach.Guarantee{Kind: wrongTotal, Breaks: breach.Isolation, Rule: "Transfers conserve money and reads are snapshots, so the total never changes."},
		breach.Guarantee{Kind: overdrawn, Breaks: breach.Isolation, Rule: "No account goes below zero."},
	)
	r.Counts = map[string]int{verdict.CountOperations: len(all)}
	var last *history.Operation // the last read with the correct total
	for _, s := range all {
		o := v.Operation(s)
		switch o.F {
		case "transfer":
			err = readTransfer(o)
			if o.Type == history.OK {
				r.Counts["transfers"]++
			}
		case "balances", "read":
			if o.Type == history.OK {
				last, err = c.check(o, last, b)
				r.Counts["reads"]++
			}
		default:
			err = decode.UnknownFunction(o.F, "transfer", "balances", "read")
		}
		if err != nil {
			return breach.Unreadable(r, decode.BadValue(o, err))
		}
	}
	switch {
	case b.Settle(&r):
	case r.Counts["transfers"] == 0:
		r.Summary = "No transfer was acknowledged, so nothing was tested."
	case r.Counts["reads"] == 0:
		r.Summary = "The balances were never read, so nothing was tested."
	default:
		breach.Pass(&r, "In every read, the balances added up to their initial total, %d (%s, %s).",
			c.Total, words.Count(r.Counts["reads"], "read"), words.Count(r.Counts["transfers"], "transfer"))
	}
	return r
}

func readTransfer(o history.Operation) error {
	var t transfer
	if err := json.Unmarshal(o.Input, &t); err != nil || t.From == nil || t.To == nil || t.Amount == nil {
		return fmt.Errorf(`invalid value %.80s: must be {"from", "to", "amount"}`, o.Input)
	}
	return nil
}

// readBalances parses the balance of each account.
func readBalances(o history.Operation) (map[string]int, error) {
	var raw map[string]json.RawMessage
	err := json.Unmarshal(o.Output, &raw)
	held := make(map[string]int, len(raw))
	for account, b := range raw {
		if err == nil {
			held[account], err = decode.Whole(b, 0)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("invalid value %.80s: must be an object of integers", o.Output)
	}
	return held, nil
}

// check checks one read. It returns the last correct read, which is shown beside the next wrong
// one.
func (c Bank) check(o history.Operation, last *history.Operation, b *breach.List) (*history.Operation, error) {
	balances, err := readBalances(o)
	if err != nil {
		return last, err
	}
	total := 0
	var below []string
	for _, account := range slices.Sorted(maps.Keys(balances)) {
		total += balances[account]
		if balances[account] < 0 {
			below = append(below, fmt.Sprintf("%s holds %d", account, balances[account]))
		}
	}
	if len(below) > 0 && !c.Overdraft {
		b.Add(overdrawn, []history.Operation{o}, "%s returned a negative balance %s: %s.", words.Who(o), words.At(o.Completed), strings.Join(below, ", "))
	}
	if total == c.Total {
		return &o, nil
	}
	shown, before := []history.Operation{o}, ""
	if last != nil {
		shown = []history.Operation{*last, o}
		before = fmt.Sprintf(" The last read with the correct total was on %s %s.", words.Who(*last), words.At(last.Completed))
	}
	b.Add(wrongTotal, shown, "%s returned balances %s that add up to %d instead of %d: %s.%s",
		words.Who(o), words.At(o.Completed), total, c.Total, o.Output, before)
	return last, nil
}
