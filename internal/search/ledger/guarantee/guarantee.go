// Package guarantee says which of a store's guarantees held with which class of faults.
//
// [Observe] turns a checked run into evidence. [Table.Cells] combines the evidence and the
// violations of a whole soak. A cell is held only if runs with a verdict have done its whole
// [Checklist], and no failure may belong to it.
package guarantee

import (
	"cmp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// A Name is a guarantee as a row of the table.
type Name history.Guarantee

// The guarantees that Rift checks by itself.
const (
	Durability = Name(history.WritesSurvive)
	Freshness  = Name(history.ReadsCurrent)
	Isolation  = Name(history.Isolation)
	Replicas   = Name(history.ReplicasAgree)
	Results    = Name(history.OtherResults)
	NoCrashes  = Name(history.NoCrashes)
	Service    = Name(history.ServiceReturns)
)

// Names converts some guarantees.
func Names(all []history.Guarantee) []Name {
	return lists.Map(all, func(g history.Guarantee) Name { return Name(g) })
}

// needsWorkload reports whether only a workload that declares a guarantee tests it.
func (n Name) needsWorkload() bool {
	return n == Durability || n == Freshness || n == Isolation || n == Results
}

// standard lists those guarantees by how much harm their violation does.
var standard = []Name{Durability, Freshness, Isolation, Replicas, Results, NoCrashes, Service}

// CommandCheck is the guarantee that a command's check passes.
const CommandCheck Name = "check"

// checkPrefix begins the names of the checks in a system file.
const checkPrefix = "check-"

var titles = map[Name]string{
	Durability: "Acknowledged writes survive", Freshness: "Reads are current", Isolation: "Transactions are isolated",
	Replicas: "Replicas agree", Results: "Other results are correct", NoCrashes: "Nodes do not crash", Service: "Service returns",
	"assertions": "Assertions hold", "commands": "Test commands succeed", CommandCheck: "The check passes",
}

// Title states the guarantee in a few words.
func (n Name) Title() string {
	return cmp.Or(titles[n], "Check "+strings.TrimPrefix(string(n), checkPrefix)+" holds")
}

// Compare orders guarantees by harm. The user's own checks are about data, so they come before
// crashes and outages.
func Compare(a, b Name) int {
	rank := func(n Name) int {
		if i := slices.Index(standard, n); i >= 0 {
			return 2 * i
		}
		return 2*slices.Index(standard, Results) + 1
	}
	return cmp.Or(rank(a)-rank(b), cmp.Compare(a, b))
}

// A Violation says that a failure has violated a guarantee.
type Violation struct {
	Guarantee Name `json:"guarantee"`
	// Faults has the classes of the faults that came before it. Minimal means that it needs them.
	Faults  faultclass.Set `json:"faults"`
	Minimal bool           `json:"minimal,omitempty"`
	// Traced has the classes of which one has caused it, if its run alone shows that.
	Traced faultclass.Set `json:"traced,omitempty"`
	// Models lists the consistency models that the history rules out.
	Models []Model `json:"models,omitempty"`
}
