package linear

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
	"rift/harness/history"
)

// PriorityQueue returns the model of a priority queue: "insert" takes an integer, and "poll"
// removes and returns the smallest one, or null if the queue is empty.
func PriorityQueue() Model {
	read := decodeTake("insert", "poll")
	return Model{
		Name: "priority-queue",
		Doc:  "A poll returns the smallest value.",
		Init: items(""), Step: stepPriority,
		Decode: func(o history.Operation) (Call, error) {
			c, err := read(o)
			if err == nil && c.F == "insert" && !isInteger(c.In.(string)) {
				err = fmt.Errorf("invalid value %.60s: must be a 64-bit integer", c.In)
			}
			return c, err
		},
		Describe:  func(state any) string { return state.(items).describe("queue") },
		shortcuts: []shortcut{priorityOrder}, footprint: containerFootprint("insert", "poll"), simplify: withoutRepeats,
	}
}

// isInteger reports whether s is a 64-bit integer in its shortest spelling.
func isInteger(s string) bool {
	n, err := strconv.ParseInt(s, 10, 64)
	return err == nil && strconv.FormatInt(n, 10) == s
}

// compareIntegers compares two strings for which isInteger holds.
func compareIntegers(a, b string) int {
	x, _ := strconv.ParseInt(a, 10, 64)
	y, _ := strconv.ParseInt(b, 10, 64)
	return cmp.Compare(x, y)
}

func stepPriority(state any, c Call) (any, bool) {
	s := state.(items)
	if c.F == "insert" {
		all := s.split()
		at, _ := slices.BinarySearchFunc(all, c.In.(string), compareIntegers)
		return join(slices.Insert(all, at, c.In.(string))), true
	}
	if s == "" {
		return s, mayReturn(c, decode.Null)
	}
	first, rest, _ := strings.Cut(string(s), "\n")
	return items(rest), mayReturn(c, first)
}

// priorityOrder decides a priority queue with unique values.
func priorityOrder(v timeline.View, o timeline.Object) decision {
	for _, s := range o.Spans {
		if e := &v.Events[s.Start]; e.F == "insert" && !isInteger(decode.Text(e.Value)) {
			return decision{}
		}
	}
	return discipline{
		method: "priorities", put: "insert", take: "poll", rule: smallestFirst,
		breach:  "in every order of these operations, a poll misses the smallest value",
		compare: func(a, b item) int { return compareIntegers(a.value, b.value) },
	}.decide(v, o)
}

// smallestFirst is the rule of a priority queue, after Lee and Mathur (OOPSLA 2025). The lives are
// in ascending order of their values.
//
// A poll needs a gap in which no smaller value is certainly present, and that is enough: insert
// each value as late as possible and poll it in the first such gap. It then stays longer than it
// certainly does only while a smaller one is there, which hinders no further poll.
func smallestFirst(c *container) (due []int32, ok bool) {
	present := newMinTree(c.gaps)
	polls := make([]window, len(c.lives))
	for i, l := range c.lives {
		if polls[i], ok = vacant(present, l.out); !ok {
			return nil, false
		}
		present.add(l.in.to, l.out.from, 1)
	}
	larger, ok := c.emptied(present)
	if !ok {
		return nil, false
	}
	due = make([]int32, len(c.lives))
	for i, l := range slices.Backward(c.lives) {
		due[i] = min(polls[i].to, larger.of(l.in.to))
		larger.add(window{polls[i].from, due[i]})
	}
	return due, true
}
