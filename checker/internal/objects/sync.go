package objects

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/decode"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Sync checks a Git repository and a store that are kept in sync, in O(n log n) time. Each write
// has a unique value, or null to delete, and returns the value that it replaced on its side. So
// every value can be accounted for, whenever the sides were merged. A forbidden write must return
// "denied".
type Sync struct{}

// SyncSides is the response to "read-both". Values are in canonical JSON.
type SyncSides struct {
	Git       map[string]string `json:"git"`
	Store     map[string]string `json:"store"`
	Losers    []string          `json:"losers"`    // the values in the conflict log
	Committed []string          `json:"committed"` // the values in any commit
}

var syncGuarantees = []breach.Guarantee{
	{Kind: "leaked-secret", Breaks: breach.Results, Rule: "No commit contains a secret."},
	{Kind: "forbidden-write", Breaks: breach.Results, Rule: "A forbidden or failed write has no effect."},
	{Kind: "lost-change", Breaks: breach.Writes, Rule: "An acknowledged value stays until a client replaces it or it moves to the conflict log."},
	{Kind: "sides-differ", Breaks: breach.Results, Rule: "At the end, Git and the store have the same contents, except for secrets."},
	{Kind: "came-back", Breaks: breach.Results, Rule: "A value that was deleted or replaced does not come back."},
	{Kind: "unwritten-value", Breaks: breach.Results, Rule: "A key has only values that were written to it."},
}

// syncCheck is the state of one check.
type syncCheck struct {
	SyncSides
	*breach.List
	final             history.Operation
	writes            map[string][]history.Operation // by key
	acknowledged      map[string]int                 // by function
	losers, committed map[string]bool
}

// Check implements Checker.
func (Sync) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "sync", Method: "looks for every value in Git, the store, the Git history and the conflict log"}
	c := syncCheck{List: breach.New(syncGuarantees...), writes: map[string][]history.Operation{}, acknowledged: map[string]int{}}
	ops, err := h.Operations()
	if err := cmp.Or(err, c.read(ops)); err != nil {
		return breach.Unreadable(r, err)
	}
	keys := slices.AppendSeq(slices.AppendSeq(slices.Collect(maps.Keys(c.writes)), maps.Keys(c.Git)), maps.Keys(c.Store))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		c.checkWrites(key)
		c.checkEnd(key)
	}
	r.Counts = map[string]int{verdict.CountOperations: len(ops), verdict.CountKeys: len(c.writes), "conflicts": len(c.Losers)}
	switch git, store := c.acknowledged["git-write"], c.acknowledged["store-write"]; {
	case c.Settle(&r):
	case git == 0 || store == 0:
		r.Summary = "At least one side was never changed, so nothing was tested."
	default:
		breach.Pass(&r, "After %s in Git and %s in the store, both sides match and nothing was lost; the conflict log has %s.",
			words.Count(git, "change"), words.Thousands(store), words.Count(len(c.Losers), "value"))
	}
	return r
}

func (c *syncCheck) read(ops []history.Operation) error {
	lastWrite := -1
	for _, o := range ops {
		switch o.F {
		case "git-write", "store-write", "secret-write", "forbidden-write":
			c.writes[o.Key], lastWrite = append(c.writes[o.Key], o), max(lastWrite, o.Index)
			if o.Type == history.OK {
				c.acknowledged[o.F]++
				lastWrite = max(lastWrite, o.End)
			}
		case "read-both":
			if o.Type == history.OK {
				c.final = o
			}
		case "apply":
		default:
			return decode.UnknownFunction(o.F, "git-write", "store-write", "secret-write", "forbidden-write", "apply", "read-both")
		}
	}
	if c.final.F == "" || c.final.Index < lastWrite {
		return errors.New("the repository and the store were not read after the last write")
	}
	err := json.Unmarshal(c.final.Output, &c.SyncSides)
	c.final.Output = nil // too long for a proof
	c.losers, c.committed = membersOf(c.Losers), membersOf(c.Committed)
	return err
}

func membersOf(values []string) map[string]bool {
	set := make(map[string]bool, len(values))
	for _, v := range values {
		set[v] = true
	}
	return set
}

// checkWrites accounts for each value that was written to a key.
func (c *syncCheck) checkWrites(key string) {
	replaced, unknown := make(map[string]bool), 0
	for _, o := range c.writes[key] {
		if o.Type == history.OK {
			replaced[decode.Text(o.Output)] = true
		} else if o.Pending() && o.F != "forbidden-write" {
			unknown++ // it may have replaced one value
		}
	}
	for _, o := range c.writes[key] {
		v, proof := decode.Text(o.Input), []history.Operation{c.final, o}
		if v == decode.Null {
			continue
		}
		found := replaced[v] || c.losers[v] || c.Git[key] == v || c.Store[key] == v
		switch {
		case o.F == "secret-write" && (c.committed[v] || c.Git[key] == v):
			c.Add("leaked-secret", proof, "The secret %s of %s is in a commit.", v, key)
		case o.F == "forbidden-write" || o.Type == history.Fail:
			if o.Type == history.OK && decode.Text(o.Output) != `"denied"` || found || c.committed[v] {
				c.Add("forbidden-write", proof, "The write of %s to %s took effect, although it was forbidden or failed.", v, key)
			}
		case o.Type == history.OK && !found:
			if unknown--; unknown < 0 {
				c.Add("lost-change", proof, "The value %s of %s was acknowledged and never replaced, but is not in Git, the store or the conflict log.", v, key)
			}
		}
	}
}

// checkEnd checks a key's final value.
func (c *syncCheck) checkEnd(key string) {
	writes, final := c.writes[key], c.final
	final.Key = key
	git, store := cmp.Or(c.Git[key], "absent"), cmp.Or(c.Store[key], "absent")
	if git != store && !slices.ContainsFunc(writes, func(o history.Operation) bool { return o.F == "secret-write" }) {
		proof := append(slices.Clone(writes[max(0, len(writes)-1):]), final)
		c.Add("sides-differ", proof, "At the end, %s is %s in Git but %s in the store.", key, git, store)
		return
	}
	wrote := slices.IndexFunc(writes, func(o history.Operation) bool { return decode.Text(o.Input) == store })
	removed := slices.IndexFunc(writes, func(o history.Operation) bool { return o.Type == history.OK && decode.Text(o.Output) == store })
	switch _, exists := c.Store[key]; {
	case exists && wrote < 0:
		c.Add("unwritten-value", []history.Operation{final}, "At the end, %s is %s, a value that was never written to it.", key, store)
	case exists && removed >= 0:
		c.Add("came-back", []history.Operation{writes[wrote], writes[removed], final},
			"At the end, %s is %s again, although that value was deleted or replaced %s.", key, store, words.At(writes[removed].Completed))
	}
}
