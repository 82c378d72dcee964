package registers

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rift/checker/internal/breach"
	"rift/checker/internal/checkertest"
	"rift/checker/internal/timeline"
	"rift/checker/verdict"
)

// call is an operation on small values; 0 is the initial one.
type call struct {
	f, key, outcome string
	from, to        int
}

// anyOrder tries every interleaving.
func anyOrder(processes [][]call, state map[string]int) bool {
	done := true
	for p, calls := range processes {
		if len(calls) == 0 {
			continue
		}
		c := calls[0]
		done = done && c.outcome == "info"
		rest, after := slices.Clone(processes), maps.Clone(state)
		rest[p] = calls[1:]
		mismatch := c.outcome == "fail mismatch"
		if c.f != "read" && !mismatch {
			after[c.key] = c.to
		}
		if (c.f == "write" || (state[c.key] == c.from) != mismatch) && anyOrder(rest, after) {
			return true
		}
	}
	return done
}

func TestSearchAgainstAllOrders(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	name := func(n int) string { return strings.Replace(fmt.Sprint(n), "0", "null", 1) }
	seen, refuted := make(map[bool]int), 0
	for range checkertest.Histories(t, 2000) {
		processes := make([][]call, 3)
		var text strings.Builder
		for p := range processes {
			for i := range 3 {
				c := call{[]string{"read", "write", "cas"}[r.IntN(3)], []string{"x", "x", "y"}[r.IntN(3)], "ok", r.IntN(3), 1 + r.IntN(2)}
				switch {
				case c.f != "read" && i == 2 && r.IntN(2) == 0:
					c.outcome = "info"
				case c.f == "cas" && r.IntN(3) == 0:
					c.outcome = "fail mismatch"
				}
				processes[p] = append(processes[p], c)
				fmt.Fprintf(&text, "p%d %d %d - %s %s\n", p, 2*i, 2*i+1, c.key, map[string]string{
					"read":  "read ok " + name(c.from),
					"write": fmt.Sprintf("write %d %s", c.to, c.outcome),
					"cas":   fmt.Sprintf("cas [%s,%d] %s", name(c.from), c.to, c.outcome),
				}[c.f])
			}
		}
		in := &interleaving{dead: make(map[timeline.Fingerprint]bool), budget: 1 << 20}
		in.Events = checkertest.ParseScenario(t, text.String())
		spans, err := in.Spans()
		if err != nil || in.read(spans) != nil {
			t.Fatalf("cannot read:\n%s", &text)
		}
		for i := range in.steps {
			in.steps[i].Start = 0 // no write is in the future
		}
		want := anyOrder(processes, map[string]int{})
		seen[want]++
		b := breach.New(sequentialGuarantees...)
		if in.addUnexplained(b); b.Settle(new(verdict.Result)) {
			if refuted++; want {
				t.Fatalf("one pass refutes a history that has an order:\n%s", &text)
			}
		}
		if got := in.extend(t.Context()); got != want {
			t.Fatalf("found an order: %t, want %t:\n%s", got, want, &text)
		}
		if got := (Sequential{}).Check(t.Context(), in.Events); !want && got.Verdict != verdict.Invalid {
			t.Fatalf("%s:\n%s", checkertest.Render(got), &text)
		}
	}
	if seen[true] < 100 || seen[false] < 100 || refuted < 100 {
		t.Errorf("too one-sided: %v, and %d refuted in one pass", seen, refuted)
	}
}

// TestAViolationBehindTheBudget changes the last read of a history whose search gives up.
func TestAViolationBehindTheBudget(t *testing.T) {
	h := checkertest.Draw(rand.New(rand.NewPCG(1, 2)), checkertest.Shape{Operations: 300, Clients: 5, Values: 3})
	last := len(h) - 1
	for h[last].F != "read" {
		last--
	}
	h[last].Value = checkertest.Number(0)
	if r := (Sequential{Steps: -300}).Check(t.Context(), h); r.Verdict != verdict.Invalid || !strings.Contains(r.Summary, "no write can have stored") {
		t.Error(checkertest.Render(r))
	}
}
