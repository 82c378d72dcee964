package linear

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rift/checker/internal/breach"
	"rift/checker/internal/checkertest"
	"rift/checker/internal/timeline"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/harness/need"
)

// refuted reports whether one pass finds a violation. It fails the test unless the exhaustive
// search finds one by the same completion, and the checker reports it without a budget.
func refuted(t *testing.T, m Model, h history.History) bool {
	t.Helper()
	o, ops := opsOf(t, m, h)
	d := m.refute(timeline.View{Events: h}, o)
	if d.verdict != verdict.Invalid {
		return false
	}
	if f := find(t.Context(), m, ops, DefaultSteps); f.verdict != verdict.Invalid || d.core == nil && f.culprit.End > d.cut {
		t.Fatalf("%s: one pass says %q at %d, but the search says %s at %d:\n%s", m.Name, d.reason, d.cut, f.verdict, f.culprit.End, checkertest.Lines(h))
	}
	if r := (Linearizable{Model: m, Steps: 1}).Check(t.Context(), h); r.Verdict != verdict.Invalid || len(r.Anomalies[0].Ops) == 0 {
		t.Fatalf("%s: without a budget, the checker says %s\n%s", m.Name, checkertest.Render(r), checkertest.Lines(h))
	}
	return true
}

// TestOnePassIsSound compares the pass with the exhaustive search, on histories of every model with
// repeated values and indeterminate operations.
func TestOnePassIsSound(t *testing.T) {
	compare := func(name string, m Model, generate func(*rand.Rand) history.History) {
		r, found, n := rand.New(rand.NewPCG(70, 71)), 0, checkertest.Histories(t, need.Rounds(2_000))
		for range n {
			if refuted(t, m, generate(r)) {
				found++
			}
		}
		if found < n/50 || found > n-n/50 {
			t.Errorf("%s: one pass refutes %d of %d histories, which proves little", name, found, n)
		}
	}
	compare("short", Register(), func(r *rand.Rand) history.History { return checkertest.Draw(r, randomShape(r)) })
	compare("long", Register(), func(r *rand.Rand) history.History {
		return checkertest.Draw(r, checkertest.Shape{
			Operations: 40, Clients: 1 + r.IntN(4), Values: 1 + r.IntN(4), Cas: true, Observe: true, Info: 0.3 * r.Float64(), Fail: 0.05, Wrong: 0.1,
		})
	})
	for _, m := range Models() {
		if answer := checkertest.Answers[m.Name]; answer != nil && m.footprint != nil {
			compare(m.Name, m, func(r *rand.Rand) history.History { return checkertest.Arbitrary(r, answer) })
		}
	}
	for _, m := range []Model{Queue(), Stack(), PriorityQueue()} {
		functions := map[string][2]string{"queue": {"enqueue", "dequeue"}, "stack": {"push", "pop"}, "priority-queue": {"insert", "poll"}}[m.Name]
		compare(m.Name+" with some repeats", m, func(r *rand.Rand) history.History {
			var added []string
			return checkertest.Arbitrary(r, func(r *rand.Rand) (f, in, out string) {
				if len(added) == 0 || r.IntN(5) < 3 {
					added = append(added, fmt.Sprint(r.IntN(6)))
					return functions[0], added[len(added)-1], ""
				}
				return functions[1], "", added[r.IntN(len(added))]
			})
		})
	}
}

// TestOnePassProves has a violation for each rule of the pass, and a near miss.
func TestOnePassProves(t *testing.T) {
	const repeats = "write 1 ok; write 1 ok; "
	for _, c := range []struct {
		model          Model
		invalid, valid string // operations, one after the other
	}{
		{Register(), repeats + "read ok 9", repeats + "write 9 info; read ok 9"},
		{Register(), repeats + "write 9 fail; read ok 9", repeats + "write 9 info; read ok 1"},
		{Register(), repeats + "read ok 9; write 9 info", repeats + "read ok 1; write 9 info"},
		{Register(), repeats + "write 2 info; read ok null", repeats + "write null info; read ok null"},
		{Register(), repeats + "write 2 ok; cas [1,3] ok", repeats + "write 2 info; cas [1,3] ok"},
		{Register(), repeats + "write 2 info; read ok 2; read ok 1", repeats + "write 1 info; write 2 info; read ok 2; read ok 1"},
		{Register(), "write 2 info; read ok 2; write 1 ok; read ok 2", "write 2 info; write 2 info; read ok 2; write 1 ok; read ok 2"},
		{Register(), repeats + "write 1 info; cas [1,3] fail mismatch", repeats + "write 2 info; cas [1,3] fail mismatch"},
		{Register(), "cas [null,3] fail mismatch", "write 2 info; cas [null,3] fail mismatch"},
		{Right(), "set-right true ok; set-right false ok; use-right ok true", "set-right true info; set-right false ok; use-right ok true"},
		{VersionedRegister(), "write [null,1] info; read ok [2,1]", "write [null,1] info; write [null,1] info; read ok [2,1]"},
		{KeyValue(), "put 1 ok; put 2 ok; get ok 1", "put 1 ok; put 2 info; get ok 1"},
		{KeyValue(), `append "a" ok; append "" ok; get ok null`, `append "a" info; append "" ok; get ok null`},
		{Counter(5), "add 1 ok; add 2 info; read ok 9", "add 1 ok; add 2 info; read ok 8"},
		{Queue(), "enqueue 1 ok; enqueue 1 ok; dequeue ok 9", "enqueue 1 ok; enqueue 1 ok; dequeue ok 1"},
		{Queue(), "enqueue 1 ok; enqueue 1 ok; dequeue info; dequeue ok null", "enqueue 1 ok; enqueue 1 info; dequeue info; dequeue ok null"},
		{Stack(), "push 1 ok; push 1 ok; push 2 ok; push 3 ok; pop ok 2", "push 1 ok; push 1 ok; push 2 ok; push 3 ok; pop info; pop ok 2"},
		{Mutex(), "acquire ok; acquire ok", "acquire ok; release info; acquire ok"},
		{Semaphore(2), "acquire 1 info; release 2 ok", "acquire 2 info; release 2 ok"},
	} {
		for text, want := range map[string]bool{c.invalid: true, c.valid: false} {
			var lines []string
			for i, o := range strings.Split(text, "; ") {
				lines = append(lines, fmt.Sprintf("%d %d n1 x %s", 10*i, 10*i+5, o))
			}
			if got := refuted(t, c.model, checkertest.ParseScenario(t, strings.Join(lines, "\n"))); got != want {
				t.Errorf("%s: %s: refuted: %t, want %t", c.model.Name, text, got, want)
			}
		}
	}
}

// TestAnImpossibleReadBehindTheBudget changes a late read of a history whose search gives up.
func TestAnImpossibleReadBehindTheBudget(t *testing.T) {
	for value, want := range map[int]string{99: breach.PhantomValue, 0: breach.StaleRead} {
		h := hard()
		late := 3_000 + slices.IndexFunc(h[3_000:], func(o history.Op) bool { return o.F == "read" && o.Type == history.OK })
		h[late].Value = checkertest.Number(value)
		r := Linearizable{Model: Register(), Steps: 1_000}.Check(t.Context(), h)
		if r.Verdict != verdict.Invalid || r.Anomalies[0].Kind != want || r.Anomalies[0].Node != h[late].Node {
			t.Errorf("a read of %d: %s", value, checkertest.Render(r))
		}
	}
}

// TestAnAmbiguousGetHidesNoViolation has a get that two orders of appends explain.
func TestAnAmbiguousGetHidesNoViolation(t *testing.T) {
	h := checkertest.ParseScenario(t, `0 10 n1 x append "a" ok
0 10 n2 x append "a" ok
20 30 n1 x get ok "aa"
40 50 n1 x get ok "garbage"`)
	if r := (Linearizable{Model: KeyValue(), Steps: 1}).Check(t.Context(), h); r.Verdict != verdict.Invalid {
		t.Error(checkertest.Render(r))
	}
}
