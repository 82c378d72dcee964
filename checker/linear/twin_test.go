package linear

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"rift/checker/internal/checkertest"
	"rift/checker/internal/timeline"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/harness/need"
)

// bruteForce is the slow twin of every method: it tries all orders, one after the other.
func bruteForce(m Model, ops []op) bool {
	var rest func(state any, ops []op) bool
	rest = func(state any, ops []op) bool {
		first := int32(timeline.Never)
		for _, o := range ops {
			first = min(first, o.End)
		}
		if first == timeline.Never {
			return true // what is left may never happen
		}
		for i, o := range ops {
			if o.Start > first {
				continue
			}
			if next, ok := m.Step(state, o.Call); ok {
				others := append(append([]op(nil), ops[:i]...), ops[i+1:]...)
				if rest(next, others) {
					return true
				}
			}
		}
		return false
	}
	return rest(m.Init, ops)
}

// opsOf decodes a history of one key.
func opsOf(t testing.TB, m Model, h history.History) (timeline.Object, []op) {
	t.Helper()
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		t.Fatal(err)
	}
	ops, err := m.decode(v, all)
	if err != nil {
		t.Fatal(err)
	}
	return timeline.Object{Spans: all}, ops
}

// randomShape is what the comparisons draw from: small, crowded, and often wrong.
func randomShape(r *rand.Rand) checkertest.Shape {
	s := checkertest.Shape{
		Operations: 3 + r.IntN(7), Clients: 2 + r.IntN(4), Values: max(0, r.IntN(6)-2), Cas: r.IntN(3) > 0, Observe: r.IntN(2) > 0,
		Info: r.Float64() * 0.5, Fail: r.Float64() * 0.1,
	}
	if r.IntN(2) == 0 {
		s.Wrong = 0.2 + r.Float64()*0.6
	}
	return s
}

// TestMethodsAgree compares every method with brute force on random histories.
func TestMethodsAgree(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	tally := make(map[string]int)
	for range checkertest.Histories(t, need.Rounds(20_000)) {
		compareMethods(t, checkertest.Draw(r, randomShape(r)), tally)
	}
	t.Log(tally)
	if tally["valid"] < tally["invalid"]/10 || tally["invalid"] < tally["valid"]/10 {
		t.Errorf("lopsided histories prove little: %v", tally)
	}
}

// FuzzMethodsAgree does the same without an end.
func FuzzMethodsAgree(f *testing.F) {
	f.Add(uint64(1), uint64(2))
	f.Fuzz(func(t *testing.T, seed, more uint64) {
		r := rand.New(rand.NewPCG(seed, more))
		compareMethods(t, checkertest.Draw(r, randomShape(r)), make(map[string]int))
	})
}

// compareMethods holds the search, the quick methods and the checker as a whole against brute
// force, and counts their verdicts.
func compareMethods(t *testing.T, h history.History, tally map[string]int) {
	t.Helper()
	m := Register()
	o, ops := opsOf(t, m, h)
	want := verdict.Invalid
	if bruteForce(m, ops) {
		want = verdict.Valid
	}
	tally[want.String()]++
	f := find(context.Background(), m, ops, DefaultSteps)
	if f.verdict != want {
		t.Fatalf("search says %s, brute force %s:\n%s", f.verdict, want, checkertest.Lines(h))
	}
	if f.verdict == verdict.Invalid {
		checkFinding(t, m, ops, f, h)
	}
	vacuous := !slices.ContainsFunc(h, func(o history.Op) bool { return o.Type == history.OK })
	result := Linearizable{Model: m, Workers: 1}.Check(context.Background(), h)
	if result.Verdict != want && !(result.Verdict == verdict.Unknown && vacuous) {
		t.Fatalf("the checker says %s (%s), brute force %s:\n%s", result.Verdict, result.Summary, want, checkertest.Lines(h))
	}
	for _, a := range result.Anomalies {
		for _, i := range slices.Concat(a.Ops, a.Context, a.Frontier.Linearized, a.Frontier.Stuck) {
			if h[i].Type != history.Invoke || a.Frontier.State == "" || len(a.Steps) == 0 {
				t.Fatalf("event %d is shown: %+v\n%s", i, a, checkertest.Lines(h))
			}
		}
	}
	d := zones(timeline.View{Events: h}, o)
	tally[d.method+" "+d.verdict.String()]++
	if d.verdict != verdict.Unknown && d.verdict != want {
		t.Fatalf("%s says %s, brute force %s:\n%s", d.method, d.verdict, want, checkertest.Lines(h))
	}
	if d.verdict == verdict.Invalid && (bruteForce(m, upTo(ops, d.cut)) || !refusals(ops) && !bruteForce(m, upTo(ops, d.cut-1))) {
		t.Fatalf("%s: the shortest violating prefix does not end at %d:\n%s", d.method, d.cut, checkertest.Lines(h))
	}
	if core, err := m.decode(timeline.View{Events: h}, d.core); err != nil || d.core != nil && bruteForce(m, core) {
		t.Fatalf("%s: %v is not a contradiction (%v):\n%s", d.method, d.core, err, checkertest.Lines(h))
	}
	if d.hint != nil {
		if found := find(context.Background(), m, d.hint.apply(ops), DefaultSteps); found.verdict != want && (found.verdict == verdict.Valid || d.hint.exact) {
			t.Fatalf("with a hint (exact: %t) the search says %s, brute force %s:\n%s", d.hint.exact, found.verdict, want, checkertest.Lines(h))
		}
		tally["hint"]++
	}
}

// upTo is what had happened when the event at cut was recorded: what completes later may happen or
// not.
func upTo(ops []op, cut int32) []op {
	var prefix []op
	for _, o := range ops {
		if o.End > cut {
			o.End = timeline.Never
		}
		if o.Start <= cut {
			prefix = append(prefix, o)
		}
	}
	return prefix
}

func refusals(ops []op) bool {
	return slices.ContainsFunc(ops, func(o op) bool { return o.F == "cas" && o.Pure })
}

// checkFinding holds what a search says about a violation against brute force: up to the culprit's
// completion nothing explains the answers, right before it something does, and the order found is
// one that the model allows.
func checkFinding(t *testing.T, m Model, ops []op, f finding, h history.History) {
	t.Helper()
	if bruteForce(m, upTo(ops, f.culprit.End)) || !bruteForce(m, upTo(ops, f.culprit.End-1)) {
		t.Fatalf("the shortest violating prefix does not end at %d:\n%s", f.culprit.End, checkertest.Lines(h))
	}
	state := m.Init
	for _, s := range f.order {
		for _, o := range ops {
			if o.Start != s.Start {
				continue
			}
			next, ok := m.Step(state, o.Call)
			if !ok {
				t.Fatalf("the order found breaks at %d:\n%s", s.Start, checkertest.Lines(h))
			}
			state = next
		}
	}
}
