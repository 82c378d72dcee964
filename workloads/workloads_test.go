package workloads

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

var params = Params{Seed: 7, Nodes: 5, Concurrency: 10}

// draw asks a generator n times, the workers in turn.
func draw(g gen.Generator, n, workers int) []gen.Op {
	var ops []gen.Op
	for i := range n {
		var s gen.Step
		s, g = g.Next(gen.Context{Worker: i % workers, Workers: workers, Nodes: params.Nodes})
		if s.Status == gen.Ready {
			ops = append(ops, s.Op)
		}
	}
	return ops
}

func TestEveryWorkloadIsAsItSays(t *testing.T) {
	seen := make(map[string]bool)
	for _, w := range builtIn {
		t.Run(w.Name, func(t *testing.T) {
			if seen[w.Name] || w.Name == "" || w.Doc == "" || len(w.Checkers()) == 0 {
				t.Errorf("it has no name of its own, no doc or no checker: %+v", w)
			}
			seen[w.Name] = true
			ops := draw(w.Main(params), 3000, params.Concurrency)
			if again := draw(w.Main(params), 3000, params.Concurrency); len(ops) == 0 || !reflect.DeepEqual(ops, again) {
				t.Errorf("%d operations; drawn again, they are others", len(ops))
			}
			functions := slices.Concat(w.Needs, w.Optional)
			var keys []string
			for _, op := range ops {
				if !slices.Contains(functions, op.F) {
					t.Fatalf("%s is not among the functions that it says it uses, %v", op.F, functions)
				}
				if op.Key != "" && !slices.Contains(keys, op.Key) {
					keys = append(keys, op.Key)
				}
			}
			if w.Final == nil {
				return
			}
			for _, op := range draw(w.Final(params, keys, params.Concurrency), 5000, params.Concurrency) {
				if !slices.Contains(functions, op.F) {
					t.Fatalf("in the end, %s is not among the functions that it says it uses, %v", op.F, functions)
				}
			}
		})
	}
}

func TestRegisterWritesEachValueOnceAndRotatesItsKeys(t *testing.T) {
	written, perKey, functions := make(map[string]bool), make(map[string]int), make(map[string]int)
	for _, op := range draw(register.Main(params), 20_000, params.Concurrency) {
		perKey[op.Key]++
		functions[op.F]++
		value := string(op.Value)
		if op.F == "cas" {
			var old, is string
			if _, err := fmt.Sscanf(value, "[%s", &value); err != nil {
				t.Fatal(err)
			}
			i := slices.Index([]byte(value), ',')
			old, is = value[:i], value[i+1:len(value)-1]
			if old == is {
				t.Fatalf("a cas from %s to itself", old)
			}
			value = is
		}
		if op.F != "read" {
			if written[op.Key+" "+value] {
				t.Fatalf("%s is written twice to %s", value, op.Key)
			}
			written[op.Key+" "+value] = true
		}
	}
	for key, n := range perKey {
		if n > maxOpsPerKey {
			t.Errorf("%s is used %d times, at most %d are due", key, n, maxOpsPerKey)
		}
	}
	if len(perKey) < 20_000/maxOpsPerKey {
		t.Errorf("only %d keys", len(perKey))
	}
	for _, f := range append(register.Needs, register.Optional...) {
		if share := functions[f]; share < 20_000/5 {
			t.Errorf("%s is drawn %d times of 20,000", f, share)
		}
	}
}

func TestFinalReadsCoverEveryKeyOnEveryNode(t *testing.T) {
	type read struct {
		node int
		key  string
	}
	for _, w := range []Workload{register, durability, counter, listAppend} {
		got, keys := make(map[read]int), []string{"r0", "r1", "r2"}
		g := w.Final(params, keys, params.Concurrency)
		for i := range 50 {
			var s gen.Step
			s, g = g.Next(gen.Context{Worker: i % params.Concurrency, Workers: params.Concurrency, Nodes: params.Nodes})
			if s.Status == gen.Ready {
				got[read{i % params.Nodes, s.Op.Key}]++
			}
		}
		for node := range params.Nodes {
			for _, key := range keys {
				if n := got[read{node, key}]; n != 1 {
					t.Errorf("%s reads %s %d times on node %d at the end, want once", w.Name, key, n, node)
				}
			}
		}
	}
}

func TestDurabilityShowsMostWritesAtTheEnd(t *testing.T) {
	const writes = 20_000 // of a short run
	keys := make(map[string]bool)
	for _, op := range draw(durability.Main(params), writes, params.Concurrency) {
		keys[op.Key] = true
	}
	if share := float64(len(keys)) / writes; share < 0.6 {
		t.Errorf("the loss of %.0f %% of the writes would show, want 60 %%", 100*share)
	}
	last := 0 // of a long one
	for sum := 0; sum < 1_000_000; last++ {
		sum += writesOf(last)
	}
	if last > 70_000 {
		t.Errorf("%d keys are to be read on each node after a million writes", last)
	}
}

// TestStaleBoundSeesWhatAFastStoreHides has a node cut off for four seconds, while the others
// answer thousands of operations a second.
func TestStaleBoundSeesWhatAFastStoreHides(t *testing.T) {
	const step = 100 * time.Microsecond
	var h history.History
	now, old := make(map[string]json.RawMessage), make(map[string]json.RawMessage)
	for i, op := range draw(staleBound.Main(params), 60_000, params.Concurrency) {
		e := history.Op{
			Index: len(h), Time: time.Duration(len(h)) * step, Process: i % params.Concurrency, Node: fmt.Sprintf("n%d", i%params.Nodes+1),
			Type: history.Invoke, F: op.F, Key: op.Key, Value: op.Value,
		}
		cut := e.Time > 4*time.Second && e.Time < 8*time.Second && e.Node == "n2"
		h = append(h, e)
		e.Index, e.Time, e.Type = e.Index+1, e.Time+step, history.OK
		switch {
		case op.F == "write":
			now[op.Key] = op.Value
			if e.Time < 4*time.Second {
				old[op.Key] = op.Value
			}
		case cut:
			e.Value = old[op.Key]
		default:
			e.Value = now[op.Key]
		}
		h = append(h, e)
	}
	r := checker.Run(t.Context(), h, staleBound.Checkers())[0]
	if r.Verdict != checker.Invalid {
		t.Errorf("a node was cut off for 4 s, and reads may be a second old: %s: %s", r.Verdict, r.Summary)
	}
}
