package sets

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// maxProven is the most elements that an anomaly explains; the others are alike.
const maxProven = 3

func (s *setHistory) counts() map[string]int {
	c := map[string]int{verdict.CountOperations: s.total, "lists": len(s.listings)}
	for _, e := range s.elements {
		switch {
		case e.acked != timeline.Never:
			c["acknowledged"]++
		case e.add != timeline.Never && e.lastSeen > 0:
			c["recovered"]++ // its add was indeterminate, but took effect
		}
		if e.add != timeline.Never || e.failed != timeline.Never {
			c["added"]++
		}
	}
	for kind := range s.flaws {
		c[kind] = len(s.distinct(kind))
	}
	return c
}

// distinct returns the flaws of a kind, with only the first of each element. An element that is
// lost on several nodes counts on each.
func (s *setHistory) distinct(kind string) []flaw {
	if kind == setLostOnNode {
		return s.flaws[kind]
	}
	seen := make(map[int32]bool)
	return slices.DeleteFunc(slices.Clone(s.flaws[kind]), func(f flaw) bool {
		again := seen[f.element]
		seen[f.element] = true
		return again
	})
}

// table returns each node's reads and their flaws.
func (s *setHistory) table() *verdict.Table {
	kinds := []string{setLost, setLostOnNode, setUnexpected, setDuplicated}
	t := &verdict.Table{Columns: append([]string{"node", "reads", "elements in the final read"}, kinds...)}
	for _, node := range s.nodes {
		lists, size := 0, 0
		for _, l := range s.listings {
			if l.Node == node {
				lists, size = lists+1, len(l.elements)
			}
		}
		row := []string{node, strconv.Itoa(lists), strconv.Itoa(size)}
		for _, kind := range kinds {
			n := 0
			for _, f := range s.flaws[kind] {
				if s.listings[f.listing].Node == node {
					n++
				}
			}
			row = append(row, strconv.Itoa(n))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// anomalies returns one anomaly for all elements with the same flaw, or one per node for
// lost-on-node.
func (s *setHistory) anomalies(kind string) (all []verdict.Anomaly) {
	flaws := s.distinct(kind)
	if kind != setLostOnNode {
		if len(flaws) > 0 {
			all = append(all, s.anomaly(kind, flaws))
		}
		return all
	}
	byList := make(map[int][]flaw)
	for _, f := range flaws {
		byList[f.listing] = append(byList[f.listing], f)
	}
	for _, k := range slices.Sorted(maps.Keys(byList)) {
		all = append(all, s.anomaly(kind, byList[k]))
	}
	return all
}

// addTo adds the anomalies of the kinds to those of a checker of many sets.
func (s *setHistory) addTo(b *breach.List, key string, kinds ...string) {
	for _, kind := range kinds {
		n := len(s.distinct(kind))
		for _, a := range s.anomalies(kind) {
			a.Key = key
			b.Merge(kind, n, func() verdict.Anomaly { return a })
			n = 0
		}
	}
}

// anomaly describes elements with the same flaw, and explains the first few.
func (s *setHistory) anomaly(kind string, flaws []flaw) verdict.Anomaly {
	first := flaws[0]
	e, l := s.elements[first.element], s.listings[first.listing]
	a := verdict.Anomaly{Kind: kind, Breaks: setBreaks[kind], Rule: setRules[kind], Node: words.Who(l.Operation)}
	for _, f := range flaws[:min(len(flaws), maxProven)] {
		a.Steps = append(a.Steps, s.sentence(kind, f))
	}
	which := words.Few(len(flaws), func(i int) string { return s.elements[flaws[i].element].name })
	a.Summary = fmt.Sprintf("%s %s: %s. %s", words.Were(len(flaws), "element"), kind, which, a.Steps[0])
	switch kind {
	case setStale:
		a.Summary = fmt.Sprintf("%s missing from a read: %s. %s", words.Were(len(flaws), "element"), which, a.Steps[0])
	case setLostOnNode:
		a.Summary = fmt.Sprintf("%s lost on %s: %s. %s", words.Were(len(flaws), "element"), words.Who(l.Operation), which, a.Steps[0])
	}
	for _, place := range []int32{e.add, e.failed} {
		if place != timeline.Never && int(place) < l.End {
			a.Ops = append(a.Ops, int(place))
		}
	}
	a.Ops = append(a.Ops, l.Index)
	return a
}

// sentence explains what is wrong with one element.
func (s *setHistory) sentence(kind string, f flaw) string {
	e, l := s.elements[f.element], s.listings[f.listing]
	known := "had already been read"
	if e.acked != timeline.Never && e.acked <= e.established {
		ack := s.Events[e.acked]
		known = fmt.Sprintf("was acknowledged by %s %s", words.Who(history.Operation{Node: ack.Node, Process: ack.Process}), words.At(ack.Time))
	}
	switch kind {
	case setLost:
		return fmt.Sprintf("Element %s %s, but is missing from %s's read that began %s, and from every later read.",
			e.name, known, words.Who(l.Operation), words.At(l.Invoked))
	case setLostOnNode:
		return fmt.Sprintf("Element %s %s, but is missing from %s's final read, which began %s, while another node still has it.",
			e.name, known, words.Who(l.Operation), words.At(l.Invoked))
	case setStale:
		return fmt.Sprintf("Element %s %s, but is missing from %s's read that began later, %s.", e.name, known, words.Who(l.Operation), words.At(l.Invoked))
	case setDuplicated:
		return fmt.Sprintf("%s returned %s twice in one read %s.", words.Who(l.Operation), e.name, words.At(l.Completed))
	}
	why := "it was never added"
	switch {
	case e.add != timeline.Never:
		why = "its add had not been invoked yet"
	case e.failed != timeline.Never:
		why = "its add failed"
	}
	return fmt.Sprintf("%s returned %s %s, although %s.", words.Who(l.Operation), e.name, words.At(l.Completed), why)
}
