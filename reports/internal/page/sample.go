package page

import (
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/blame"
)

// Limits on the operations in a page. A history of up to allOps operations is included whole. From
// a longer one, the page gets the operations that prove a violation, nearOps operations around each
// of the first violations, and an even sample of the rest.
const (
	allOps       = 5000
	nearOps      = 1000
	sampledOps   = 2500
	maxNear      = 4 // violations whose surroundings are included
	longValue    = 2000
	shortValue   = 120
	maxAnomalies = 40 // violations that are shown; the others are only counted
)

// sample is a selection of a history's operations, by their positions in ascending order.
type sample struct {
	places []int
	// positions of operations that show a violation; their values are not shortened
	proof map[int]bool
	total int
}

// choose selects the operations that the page shows. It always includes those that show a
// violation. Of the violations with the given numbers, it includes the surroundings as well. It
// also includes the operations at some positions.
func choose(ops []history.Operation, list []checker.Anomaly, positions []int, numbers ...int) sample {
	s := sample{proof: make(map[int]bool), total: len(ops)}
	near := make(map[int]bool)
	for _, at := range positions {
		near[at] = true
	}
	for i, a := range list {
		for _, at := range blame.Positions(ops, ProofOf(a)) {
			s.proof[at] = true
		}
		if slices.Contains(numbers, i+1) {
			surround(ops, a, near)
		}
	}
	step := max(1, len(ops)/sampledOps)
	for at := range ops {
		if len(ops) <= allOps || s.proof[at] || near[at] || at%step == 0 {
			s.places = append(s.places, at)
		}
	}
	return s
}

// ProofOf returns the indexes of the invocations that prove an anomaly.
func ProofOf(a checker.Anomaly) []int {
	if a.Frontier == nil {
		return a.Ops
	}
	return append(slices.Clone(a.Ops), a.Frontier.Stuck...)
}

// surround marks operations that help to understand an anomaly: those on its key, and those that
// the checker named as context or put in order. If there are too many, it marks those nearest to
// the violation's end.
func surround(ops []history.Operation, a checker.Anomaly, near map[int]bool) {
	named := slices.Clone(a.Context)
	if a.Frontier != nil {
		named = append(named, a.Frontier.Linearized...)
	}
	for i := range ops {
		if a.Key != "" && ops[i].Key == a.Key {
			named = append(named, ops[i].Index)
		}
	}
	slices.Sort(named)
	named = slices.Compact(named)
	if len(named) > nearOps {
		end := len(named)
		if proof := ProofOf(a); len(proof) > 0 {
			end, _ = slices.BinarySearch(named, slices.Max(proof))
		}
		from := min(max(0, end-nearOps*3/4), len(named)-nearOps)
		named = named[from : from+nearOps]
	}
	for _, at := range blame.Positions(ops, named) {
		near[at] = true
	}
}

// columns has the operations for the page's scripts, with one array for each field. That takes a
// third of the size of objects. F, Key and Node are indexes into the lists of names. Times are in
// nanoseconds, and -1 means never.
type columns struct {
	Index     []int    `json:"index"`
	End       []int    `json:"end"`
	Process   []int    `json:"process"`
	F         []int    `json:"f"`
	Key       []int    `json:"key"`
	Node      []int    `json:"node"`
	Type      []string `json:"type"`
	Invoked   []int64  `json:"invoked"`
	Completed []int64  `json:"completed"`
	Label     []string `json:"label"`
	Input     []string `json:"input"`
	Output    []string `json:"output"`
	Error     []string `json:"error"`

	Fs    []string `json:"fs"`
	Keys  []string `json:"keys"`
	Nodes []string `json:"nodes"`
	Total int      `json:"total"` // number of operations in the history
}

// names numbers strings in the order in which they first occur.
type names struct {
	list *[]string
	at   map[string]int
}

func (n names) number(s string) int {
	if at, ok := n.at[s]; ok {
		return at
	}
	n.at[s] = len(*n.list)
	*n.list = append(*n.list, s)
	return n.at[s]
}

// table returns the selected operations as columns.
func (s sample) table(ops []history.Operation) *columns {
	c := &columns{Index: []int{}, Total: s.total, Fs: []string{}, Keys: []string{}, Nodes: []string{}}
	fs := names{&c.Fs, map[string]int{}}
	keys := names{&c.Keys, map[string]int{}}
	nodes := names{&c.Nodes, map[string]int{}}
	for _, at := range s.places {
		o, limit := &ops[at], shortValue
		if s.proof[at] {
			limit = longValue
		}
		end, completed := o.End, int64(o.Completed)
		if o.Completed == history.Never {
			end, completed = -1, -1
		}
		c.Index = append(c.Index, o.Index)
		c.End = append(c.End, end)
		c.Process = append(c.Process, o.Process)
		c.F = append(c.F, fs.number(o.F))
		c.Key = append(c.Key, keys.number(o.Key))
		c.Node = append(c.Node, nodes.number(o.Node))
		c.Type = append(c.Type, o.Type.String())
		c.Invoked = append(c.Invoked, int64(o.Invoked))
		c.Completed = append(c.Completed, completed)
		c.Label = append(c.Label, prose.Label(o))
		c.Input = append(c.Input, prose.Clip(string(o.Input), limit))
		c.Output = append(c.Output, prose.Clip(string(o.Output), limit))
		c.Error = append(c.Error, prose.Clip(o.Error, limit))
	}
	return c
}
