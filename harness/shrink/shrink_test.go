package shrink_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
)

// world is a synthetic system: a run fails if a kill is in while a write to the bad key begins, and
// a read of it begins later, by another client.
type world struct {
	runs    int
	unlucky func(seed int64) bool // seeds under which nothing shows
	silent  bool                  // it does not say which operations show the violation
}

func (w *world) names(ops ...history.TimedOp) []history.TimedOp {
	if w.silent {
		return nil
	}
	return ops
}

func (w *world) try(_ context.Context, c shrink.Case) (shrink.Found, error) {
	w.runs++
	if w.unlucky != nil && w.unlucky(c.Seed) {
		return shrink.Found{}, nil
	}
	for _, f := range c.Faults {
		for _, write := range c.Ops {
			if f.Kind != "kill" || write.F != "write" || write.Key != "bad" || write.At < f.At || write.At > f.At+f.For || time.Duration(write.At) >= c.Time {
				continue
			}
			for _, read := range c.Ops {
				if read.F == "read" && read.Key == "bad" && read.At > write.At && read.Client != write.Client && time.Duration(read.At) < c.Time {
					return shrink.Found{Fails: true, Key: "bad", Witness: time.Duration(read.At), Named: w.names(write, read)}, nil
				}
			}
		}
	}
	return shrink.Found{}, nil
}

// found is what a run of the case shows.
func (w *world) found(t *testing.T, c shrink.Case) shrink.Found {
	t.Helper()
	found, err := w.try(t.Context(), c)
	if w.runs = 0; err != nil || !found.Fails {
		t.Fatalf("the case to begin with does not fail: %v", err)
	}
	return found
}

// drawn is a long run with much that has nothing to do with the violation.
func drawn(seed uint64) shrink.Case {
	r := rand.New(rand.NewPCG(seed, 1))
	const length = 20 * time.Second
	c := shrink.Case{Time: length, Nodes: 5, Clients: 5, Seed: int64(seed), Ops: []history.TimedOp{}}
	for i := range 25 {
		at := time.Duration(r.Int64N(int64(length - 2*time.Second)))
		c.Faults = append(c.Faults, history.PlannedFault{
			ID: i + 1, Kind: []string{"kill", "partition", "pause"}[r.IntN(3)], At: history.Duration(at), For: history.Duration(time.Second),
		})
	}
	for range 1000 {
		c.Ops = append(c.Ops, history.TimedOp{
			Client: r.IntN(5), At: history.Duration(r.Int64N(int64(length))), F: []string{"write", "read"}[r.IntN(2)], Key: []string{"good", "fine", "bad"}[r.IntN(3)],
		})
	}
	slices.SortFunc(c.Ops, func(a, b history.TimedOp) int { return int(a.At - b.At) })
	return c
}

func TestSmallest(t *testing.T) {
	for seed := range uint64(30) {
		var w world
		got, err := shrink.Search{Try: w.try, Seeds: 2}.Smallest(t.Context(), w.found(t, drawn(seed)), drawn(seed))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if !got.Minimal || len(got.Faults) != 1 || len(got.Ops) != 2 || got.Nodes != 1 || got.Time > time.Second || got.Runs != w.runs {
			t.Errorf("seed %d: %d faults, %d operations, %d nodes, %s after %d runs (minimal: %v), want 1, 2, 1 and at most 1 s", seed,
				len(got.Faults), len(got.Ops), got.Nodes, got.Time, got.Runs, got.Minimal)
		}
		if found, _ := w.try(t.Context(), got.Case); !found.Fails {
			t.Errorf("seed %d: the smallest case does not fail", seed)
		}
	}
}

// TestSmallestTriesFurtherSeeds has a system that shows its bug under every other seed only.
func TestSmallestTriesFurtherSeeds(t *testing.T) {
	var lucky world
	found := lucky.found(t, drawn(4))
	w := world{unlucky: func(seed int64) bool { return seed%2 == 0 }}
	got, err := shrink.Search{Try: w.try, Seeds: 2}.Smallest(t.Context(), found, drawn(4))
	if err != nil {
		t.Fatal(err)
	}
	if len(got.Faults) != 1 || len(got.Ops) != 2 || got.Seed%2 == 0 {
		t.Errorf("%d faults, %d operations, seed %d; want 1, 2 and an odd seed", len(got.Faults), len(got.Ops), got.Seed)
	}
}

// TestSmallestIsTheSameWithAnyNumberOfJobs has a system that shows its bug under some seeds only,
// and milder faults that depend on how often they were asked for.
func TestSmallestIsTheSameWithAnyNumberOfJobs(t *testing.T) {
	for seed := range uint64(3) {
		var first []shrink.Case
		for _, jobs := range []int{1, 2, 5} {
			var used []shrink.Case
			var tried atomic.Int64
			search, asked := shrink.Search{Seeds: 4, Jobs: jobs}, 0
			search.Try = func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
				w := world{unlucky: func(seed int64) bool { return seed%3 != 0 }}
				found, err := w.try(ctx, c)
				found.Use = func() { used = append(used, c) }
				tried.Add(1)
				return found, err
			}
			search.Milder = func(f history.PlannedFault) []history.PlannedFault {
				asked++
				f.Kind = fmt.Sprint("harmless-", asked)
				return []history.PlannedFault{f}[:min(1, 3/asked)]
			}
			got, err := search.Smallest(t.Context(), (&world{}).found(t, drawn(seed)), drawn(seed))
			if err != nil || !got.Minimal || got.Runs != len(used) {
				t.Fatalf("%d jobs: %v, minimal: %v, %d of %d runs were used", jobs, err, got.Minimal, len(used), got.Runs)
			}
			if jobs == 1 {
				first = used
			} else if extra := int(tried.Load()) - len(used); !reflect.DeepEqual(used, first) || extra == 0 || extra > (jobs-1)*len(used)/2 {
				t.Errorf("seed %d, %d jobs: it used %d runs and dropped %d; one job used %d", seed, jobs, len(used), extra, len(first))
			}
		}
	}
}

// TestNamedOperationsAreTriedFirst compares a system that says which operations show the violation
// with one that does not.
func TestNamedOperationsAreTriedFirst(t *testing.T) {
	runs := make(map[bool]int)
	for _, silent := range []bool{false, true} {
		for seed := range uint64(10) {
			w := world{silent: silent}
			got, err := shrink.Search{Try: w.try, Seeds: 2}.Smallest(t.Context(), w.found(t, drawn(seed)), drawn(seed))
			if err != nil || len(got.Ops) != 2 {
				t.Fatalf("silent: %v, seed %d: %d operations, %v", silent, seed, len(got.Ops), err)
			}
			runs[silent] += got.Runs
		}
	}
	if runs[false] >= runs[true] {
		t.Errorf("%d runs where operations are named, %d where they are not", runs[false], runs[true])
	}
}

func TestSmallestTakesTheFirstStartThatFails(t *testing.T) {
	var w world
	healthy := drawn(1)
	healthy.Faults = nil
	if _, err := (shrink.Search{Try: w.try, Seeds: 1}).Smallest(t.Context(), w.found(t, drawn(1)), healthy, drawn(1)); err != nil {
		t.Error(err)
	}
	if _, err := (shrink.Search{Try: w.try, Seeds: 1}).Smallest(t.Context(), shrink.Found{Fails: true}, healthy); !errors.Is(err, shrink.ErrNotReproduced) {
		t.Errorf("a case that does not fail gives %v", err)
	}
}

// TestSmallestKeepsToItsBudget spends the budget in the middle: the smallest case so far is the
// answer, and nothing is tried after it.
func TestSmallestKeepsToItsBudget(t *testing.T) {
	const most = 12
	start := drawn(2)
	ctx, spend := context.WithCancel(t.Context())
	defer spend()
	var w world
	search := shrink.Search{Seeds: 1, Try: func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
		if w.runs == most {
			spend()
			return shrink.Found{}, ctx.Err()
		}
		return w.try(ctx, c)
	}}
	got, err := search.Smallest(ctx, (&world{}).found(t, start), start)
	if err != nil || got.Minimal || w.runs != most {
		t.Fatalf("after %d runs: %v, minimal %v; want %d runs and no error", w.runs, err, got.Minimal, most)
	}
	if found, _ := w.try(t.Context(), got.Case); !found.Fails {
		t.Error("the smallest case so far does not fail")
	}
}

func TestSmallestEndsWithAnError(t *testing.T) {
	broken := errors.New("the machine is on fire")
	for _, after := range []int{0, 3} {
		var w world
		search := shrink.Search{Seeds: 1, Try: func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
			if w.runs == after {
				return shrink.Found{}, broken
			}
			return w.try(ctx, c)
		}}
		if _, err := search.Smallest(t.Context(), (&world{}).found(t, drawn(2)), drawn(2)); !errors.Is(err, broken) {
			t.Errorf("an error in run %d gives %v", after+1, err)
		}
	}
}

// TestSmallestLeavesTimeToBeLate has a system in which everything begins up to so much later than
// planned.
func TestSmallestLeavesTimeToBeLate(t *testing.T) {
	const late = 200 * time.Millisecond
	var w world
	search := shrink.Search{Seeds: 1, Late: late, Try: w.try}
	for seed := range uint64(10) {
		got, err := search.Smallest(t.Context(), w.found(t, drawn(seed)), drawn(seed))
		if err != nil || len(got.Ops) != 2 || got.Time > 2*time.Second {
			t.Fatalf("seed %d: %v, %d operations, %s", seed, err, len(got.Ops), got.Time)
		}
		if last := time.Duration(got.Ops[1].At); got.Time < last+late {
			t.Errorf("seed %d: the main phase lasts %s, and its last operation is due at %s", seed, got.Time, last)
		}
	}
}

// TestSmallestWithoutOperations shrinks what the workload draws the operations for.
func TestSmallestWithoutOperations(t *testing.T) {
	c := drawn(3)
	c.Ops = nil
	search := shrink.Search{Seeds: 1, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		kills := slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return f.Kind == "kill" })
		return shrink.Found{Fails: kills && c.Clients >= 2 && c.Nodes >= 3 && c.Ops == nil}, nil
	}}
	got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, c)
	if err != nil || len(got.Faults) != 1 || got.Clients != 2 || got.Nodes != 3 || got.Time > time.Second {
		t.Errorf("%v: %d faults, %d clients, %d nodes, %s; want 1, 2, 3 and at most 1 s", err, len(got.Faults), got.Clients, got.Nodes, got.Time)
	}
}

func TestAViolationWithoutOperationsKeepsThoseNextToItsFaults(t *testing.T) {
	start := drawn(1)
	start.Faults = start.Faults[:1]
	var steps []string
	s := shrink.Search{Seeds: 1, Tell: func(step string, _ shrink.Case, _ int) { steps = append(steps, step) }}
	s.Try = func(_ context.Context, c shrink.Case) (shrink.Found, error) { // the fault must fall on an operation
		during := func(o history.TimedOp) bool { return c.Faults[0].At <= o.At && o.At < c.Faults[0].At+c.Faults[0].For }
		return shrink.Found{Fails: len(c.Faults) > 0 && slices.ContainsFunc(c.Ops, during)}, nil
	}
	result, err := s.Smallest(t.Context(), shrink.Found{Fails: true}, start)
	if err != nil || len(result.Ops) != 1 || !slices.Contains(steps, "only the operations next to the faults") {
		t.Errorf("%d operations are left after the steps %q: %v", len(result.Ops), steps, err)
	}
}

// TestStepsAreNamedForWhatTheyRemove compares each reported case with the one before it.
func TestStepsAreNamedForWhatTheyRemove(t *testing.T) {
	for seed := range uint64(10) {
		w, before := world{silent: true}, drawn(seed)
		before.Nodes = 1 // only idle clients are left to remove from the cluster
		tell := func(step string, c shrink.Case, _ int) {
			if step == "a smaller cluster" && c.Nodes == before.Nodes || step == "fewer faults" && len(c.Faults) == len(before.Faults) {
				t.Errorf("seed %d: %q left %d nodes and %d faults", seed, step, c.Nodes, len(c.Faults))
			}
			before = c
		}
		if _, err := (shrink.Search{Try: w.try, Seeds: 1, Tell: tell}).Smallest(t.Context(), w.found(t, before), before); err != nil {
			t.Fatal(err)
		}
	}
}

// TestNoCaseRunsTwice also counts the runs of further seeds, which a violation that shows under
// every seed has no use for.
func TestNoCaseRunsTwice(t *testing.T) {
	runs := make(map[int]int)
	for _, seeds := range []int{1, 3} {
		for seed := range uint64(10) {
			w, tried := world{silent: true}, make(map[string]bool)
			search := shrink.Search{Seeds: seeds, Try: func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
				text := fmt.Sprintf("%#v", c)
				if tried[text] {
					t.Errorf("seed %d: it runs %s again", seed, text)
				}
				tried[text] = true
				return w.try(ctx, c)
			}}
			got, err := search.Smallest(t.Context(), w.found(t, drawn(seed)), drawn(seed))
			if err != nil {
				t.Fatal(err)
			}
			runs[seeds] += got.Runs
		}
	}
	if 2*runs[3] > 3*runs[1] {
		t.Errorf("%d runs with three seeds, and %d with one", runs[3], runs[1])
	}
}

// TestEachRemovalGetsAllSeeds has a second fault that only the last seed can do without.
func TestEachRemovalGetsAllSeeds(t *testing.T) {
	for seed := range uint64(10) {
		start := drawn(seed)
		found := (&world{}).found(t, start)
		search := shrink.Search{Seeds: 3, Try: func(ctx context.Context, c shrink.Case) (shrink.Found, error) {
			if len(c.Faults) < 2 && c.Seed != start.Seed+2 {
				return shrink.Found{}, nil
			}
			return (&world{}).try(ctx, c)
		}}
		if got, err := search.Smallest(t.Context(), found, start); err != nil || len(got.Faults) != 1 || len(got.Ops) != 2 {
			t.Errorf("seed %d: %d faults and %d operations are left: %v", seed, len(got.Faults), len(got.Ops), err)
		}
	}
}

func TestFaultsFollowTheirNodeIntoAClusterOfOne(t *testing.T) {
	trigger := &history.Trigger{On: history.OnBefore, Call: "sync", Node: "n3"}
	start := shrink.Case{Time: time.Second, Nodes: 3, Clients: 1, Faults: []history.PlannedFault{
		{Kind: "kill", Target: "n2,n3", Trigger: trigger}, {Kind: "pause", Target: "leader"},
	}}
	search := shrink.Search{Seeds: 1, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		if len(c.Faults) < 2 {
			return shrink.Found{}, nil
		}
		kill := c.Faults[0]
		return shrink.Found{Fails: c.Nodes == 3 || kill.Target == "n1" && kill.Trigger.Node == "n1" && c.Faults[1].Target == "leader"}, nil
	}}
	if got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, start); err != nil || got.Nodes != 1 || trigger.Node != "n3" {
		t.Errorf("got %+v, %v; the original waits for %s", got, err, trigger.Node)
	}
}

// TestAKeyWithoutOperationsIsNotTriedAlone has a violation on a key that only a range covers. A run
// without listed operations would have the workload's.
func TestAKeyWithoutOperationsIsNotTriedAlone(t *testing.T) {
	search := shrink.Search{Seeds: 1, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		return shrink.Found{Fails: c.Time == time.Second, Key: "other"}, nil
	}}
	start := shrink.Case{Time: time.Second, Nodes: 1, Clients: 1, Ops: []history.TimedOp{{F: "scan", Key: "a"}, {F: "scan", Key: "b"}}}
	if got, err := search.Smallest(t.Context(), shrink.Found{Fails: true}, start); err != nil || len(got.Ops) != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}

// TestAFaultAfterTheViolatingOperationIsTriedEarly has a write that the next fault undoes.
func TestAFaultAfterTheViolatingOperationIsTriedEarly(t *testing.T) {
	start := drawn(1)
	start.Faults[7].Kind = "power"
	found := shrink.Found{Fails: true, Witness: time.Duration(start.Faults[7].At) - time.Millisecond}
	var first []int // the number of faults after the first step, and its runs
	search := shrink.Search{Seeds: 1, Try: func(_ context.Context, c shrink.Case) (shrink.Found, error) {
		return shrink.Found{Fails: slices.ContainsFunc(c.Faults, func(f history.PlannedFault) bool { return f.Kind == "power" })}, nil
	}}
	search.Tell = func(_ string, c shrink.Case, runs int) { first = append(first, len(c.Faults), runs) }
	if _, err := search.Smallest(t.Context(), found, start); err != nil || first[0] != 1 || first[1] > 3 {
		t.Errorf("the first step left %d faults after %d runs: %v", first[0], first[1], err)
	}
}
