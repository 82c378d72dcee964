package registers

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"rift/checker/internal/breach"
	"rift/checker/internal/checkertest"
	"rift/checker/linear"
	"rift/checker/verdict"
	"rift/harness/history"
)

// kept takes a history in, for twins.
func kept(t *testing.T, h history.History) *accesses {
	t.Helper()
	b := breach.New(breach.SoundReads...)
	a, err := readAccesses(h, b)
	if err != nil || b.Total() > 0 {
		t.Fatalf("%v, %v:\n%s", err, b.Count, checkertest.Lines(h))
	}
	return a
}

// bruteSequential tries all orders.
func bruteSequential(a *accesses) bool {
	next, holds := make([]int, len(a.sequences)), make([]int32, len(a.keys))
	for k := range holds {
		holds[k] = initial
	}
	var rest func(left int) bool
	rest = func(left int) bool {
		if left == 0 {
			return true
		}
		for p, sequence := range a.sequences {
			if next[p] == len(sequence) {
				continue
			}
			x := a.all[sequence[next[p]]]
			held := holds[x.key]
			if !x.write && x.source != held {
				continue
			}
			next[p]++
			holds[x.key] = held
			if x.write {
				holds[x.key] = x.source
			}
			if rest(left - 1) {
				return true
			}
			next[p]--
			holds[x.key] = held
		}
		return false
	}
	return rest(len(a.all))
}

// causalOrder is the transitive closure of what follows what: [i][j] is set if j causally follows
// i.
func causalOrder(a *accesses) [][]bool {
	n := len(a.all)
	follows := make([][]bool, n)
	for i := range follows {
		follows[i] = make([]bool, n)
	}
	for _, sequence := range a.sequences {
		for k := 1; k < len(sequence); k++ {
			follows[sequence[k-1]][sequence[k]] = true
		}
	}
	for i, x := range a.all {
		if !x.write && x.source != initial {
			follows[x.source][i] = true
		}
	}
	for k := range n {
		for i := range n {
			for j := range n {
				follows[i][j] = follows[i][j] || follows[i][k] && follows[k][j]
			}
		}
	}
	return follows
}

// bruteCausal follows the definition (Bouajjani et al., section 3). Causal consistency: for each
// read, some order of what it causally follows explains its answer. Causal convergence: one order
// of all writes does so for all reads.
func bruteCausal(a *accesses, convergent bool) bool {
	follows := causalOrder(a)
	var writes, reads []int
	for i, x := range a.all {
		if x.write {
			writes = append(writes, i)
		} else {
			reads = append(reads, i)
		}
	}
	explains := func(order []int, read int) bool {
		last := initial
		for _, w := range order {
			if follows[w][read] && a.all[w].key == a.all[read].key {
				last = int32(w)
			}
		}
		return last == a.all[read].source
	}
	good := make([]bool, len(a.all))
	all := func() bool {
		every := true
		for _, r := range reads {
			if explains(writes, r) {
				good[r] = true
			} else {
				every = false
			}
		}
		return every
	}
	converged := false
	var permute func(k int)
	permute = func(k int) {
		if converged {
			return
		}
		if k == len(writes) {
			converged = all()
			return
		}
		for i := k; i < len(writes); i++ {
			writes[k], writes[i] = writes[i], writes[k]
			possible := true
			for _, later := range writes[k+1:] {
				possible = possible && !follows[later][writes[k]]
			}
			if possible {
				permute(k + 1)
			}
			writes[k], writes[i] = writes[i], writes[k]
		}
	}
	permute(0)
	if convergent || converged {
		return converged
	}
	for _, r := range reads {
		if !good[r] {
			return false
		}
	}
	return true
}

// TestWeakPromisesAgree compares the checkers of sequential and causal consistency with brute force
// on random histories.
func TestWeakPromisesAgree(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	tally := make(map[string]int)
	for range checkertest.Histories(t, 2_500) {
		h := checkertest.DrawWeak(r, checkertest.RandomWeak(r))
		a := kept(t, h)
		sequential, convergent, causal := bruteSequential(a), bruteCausal(a, true), bruteCausal(a, false)
		tally[fmt.Sprint(sequential, convergent, causal)]++
		var settled verdict.Result
		if settleAsLinearizable(t.Context(), h, 0, &settled); settled.Verdict == verdict.Valid {
			tally["linearizable"]++
		}
		if settled.Verdict == verdict.Invalid || settled.Verdict == verdict.Valid && !sequential {
			t.Fatalf("without a search it is %s, and by brute force %t:\n%s", settled.Verdict, sequential, checkertest.Lines(h))
		}
		for _, c := range []struct {
			verdict.Checker
			want bool
		}{{Sequential{}, sequential}, {Causal{Convergent: true}, convergent}, {Causal{}, causal}} {
			r := c.Check(context.Background(), h)
			if r.Verdict == verdict.Unknown && c.want && !a.shared() {
				continue
			}
			if r.Verdict != verdict.Unknown && (r.Verdict == verdict.Valid) != c.want || r.Verdict == verdict.Unknown {
				t.Fatalf("%s %+v says %s (%s), brute force %t:\n%s", r.Checker, c.Checker, r.Verdict, r.Summary, c.want, checkertest.Lines(h))
			}
			if r.Verdict == verdict.Invalid {
				tally[r.Anomalies[0].Kind]++
				checkProof(t, r, h)
			}
		}
	}
	t.Log(tally)
	for _, kind := range []string{"linearizable", "true true true", "false true true", "false false true", "false false false", nonsequential, writeCORead, writeCOInitRead, cyclicCF} {
		if tally[kind] == 0 {
			t.Errorf("no history is %s: %v", kind, tally)
		}
	}
}

// TestScheduleAgrees leaves the whole decision to the search for an order, without any links, and
// compares it with brute force.
func TestScheduleAgrees(t *testing.T) {
	r := rand.New(rand.NewPCG(24, 25))
	tally := make(map[verdict.Verdict]int)
	for range checkertest.Histories(t, 2_000) {
		h := checkertest.DrawWeak(r, checkertest.RandomWeak(r))
		a := kept(t, h)
		p, _ := newPrecedence(a)
		want := verdict.Invalid
		if bruteSequential(a) {
			want = verdict.Valid
		}
		order, result := p.schedule(context.Background(), linear.DefaultSteps)
		if result != want {
			t.Fatalf("schedule says %s, brute force %s:\n%s", result, want, checkertest.Lines(h))
		}
		tally[want]++
		if result == verdict.Valid {
			continue
		}
		b, found := breach.New(sequentialGuarantees...), verdict.Result{}
		if order.addStuck(b); !b.Settle(&found) || len(found.Anomalies[0].Ops) == 0 {
			t.Fatalf("not explained: %s\n%s", checkertest.Render(found), checkertest.Lines(h))
		}
		if _, result := p.schedule(context.Background(), 0); result != verdict.Unknown {
			t.Fatalf("%s without a step:\n%s", result, checkertest.Lines(h))
		}
	}
	if tally[verdict.Valid] < 50 || tally[verdict.Invalid] < 50 {
		t.Errorf("lopsided histories prove little: %v", tally)
	}
}

// TestTangles has long histories with several violations: a cycle must be found among all that is
// stuck behind it.
func TestTangles(t *testing.T) {
	r := rand.New(rand.NewPCG(26, 27))
	found := make(map[string]int)
	for range checkertest.Histories(t, 40) {
		h := checkertest.DrawWeak(r, checkertest.WeakShape{Operations: 300, Processes: 5, Keys: 4, Reorder: 0.02 * r.Float64(), Wrong: 0.01 * r.Float64()})
		for _, c := range []verdict.Checker{Sequential{}, Causal{Convergent: true}} {
			r := c.Check(context.Background(), h)
			for _, a := range r.Anomalies {
				found[a.Kind]++
				if len(a.Ops) < 2 || len(a.Steps) < 2 {
					t.Fatalf("no proof: %s\n%s", checkertest.Render(r), checkertest.Lines(h))
				}
			}
			if r.Verdict == verdict.Unknown {
				t.Errorf("%s: %s", r.Checker, r.Summary)
			}
		}
	}
	if found[nonsequential] == 0 || found[cyclicCF] == 0 {
		t.Errorf("no tangles: %v", found)
	}
}

// checkProof holds that the operations of an anomaly alone are rejected as well, by the same
// checker.
func checkProof(t *testing.T, r verdict.Result, h history.History) {
	t.Helper()
	if len(r.Anomalies[0].Ops) == 0 || len(r.Anomalies[0].Steps) == 0 {
		t.Fatalf("no proof: %+v\n%s", r.Anomalies[0], checkertest.Lines(h))
	}
	shown := make(map[int]bool)
	for _, i := range r.Anomalies[0].Ops {
		shown[i] = true
	}
	open := make(map[int]int)
	var part history.History
	for _, o := range h {
		if o.Type == history.Invoke {
			open[o.Process] = o.Index
		}
		if shown[open[o.Process]] {
			o.Index = len(part)
			part = append(part, o)
		}
	}
	again := verdict.Checker(Sequential{})
	if r.Checker == "causal" {
		again = Causal{Convergent: true}
	}
	if judged := again.Check(context.Background(), part); judged.Verdict == verdict.Valid {
		t.Fatalf("the proof holds nothing against the system:\n%s\n%v\n%s", checkertest.Lines(h), r.Anomalies[0].Ops, checkertest.Render(r))
	}
}
