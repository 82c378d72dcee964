package replication

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// FinalDifference returns a sentence about the first key for which a run's nodes gave different
// final reads, or "". It needs a workload whose data changes only when clients write it. A write
// without a response may still take effect between two reads, so a single change of such a key is
// no difference.
func FinalDifference(run *history.Run) string {
	final, ended := lists.Find(run.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase })
	stable := slices.Contains(run.Test.Guarantees, history.WritesSurvive) || slices.Contains(run.Test.Guarantees, history.ReadsCurrent)
	if !ended || !stable || len(Replicas(run.Test)) == 0 {
		return ""
	}
	ops, _ := run.History.Operations() // a malformed history shows nothing
	reads, pending := make(map[[2]string][]history.Operation), make(map[string]bool)
	var order [][2]string
	for _, o := range ops {
		switch request, writes := [2]string{o.Key, string(o.Input)}, IsWrite(run.Test, run.History[o.Index]); {
		case writes && o.Type == history.Info:
			pending[o.Key] = true
		case !writes && o.Type == history.OK && o.Invoked >= final.Start && slices.Contains([]string{"read", "list", "txn"}, o.F):
			if reads[request] = append(reads[request], o); len(reads[request]) == 1 {
				order = append(order, request)
			}
		}
	}
	for _, request := range order {
		all := reads[request]
		first := all[0]
		want := contentOf(first)
		same := func(o history.Operation) bool { return contentOf(o) == want }
		other, differs := lists.Find(all, func(o history.Operation) bool { return o.Node != first.Node && !same(o) })
		returns := differs && slices.ContainsFunc(all, func(o history.Operation) bool { return o.Index > other.End && same(o) })
		if differs && (returns || !pending[first.Key] && !pending[""]) {
			return fmt.Sprintf("%s and %s returned different data for %s after all faults were healed.", first.Node, other.Node, cmp.Or(first.Key, "the final read"))
		}
	}
	return ""
}

// contentOf returns the result of a read, with the elements of a set in order.
func contentOf(o history.Operation) string {
	var elements []json.RawMessage
	if o.F != "list" || json.Unmarshal(o.Output, &elements) != nil {
		return string(o.Output)
	}
	texts := lists.Map(elements, func(e json.RawMessage) string { return string(e) })
	slices.Sort(texts)
	return strings.Join(texts, ",")
}
