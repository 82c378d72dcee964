package txn

import (
	"slices"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestModelsHaveTheNamesOfOthers(t *testing.T) {
	for name, want := range map[string]Model{
		"snapshot-isolation": SnapshotIsolation, "READ COMMITTED": ReadCommitted, "repeatable_read": RepeatableRead,
		"PL-2.99": RepeatableRead, "PL-SS": StrictSerial, "strong-serializable": StrictSerial,
	} {
		if got, err := ParseModel(name); err != nil || got != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// TestFoundNamesTheStrongest has a result that rules out what forbids write skew.
func TestFoundNamesTheStrongest(t *testing.T) {
	a := &analysis{record: &record{}, count: map[string]int{"G2-item": 1}}
	r := verdict.Result{Table: a.table(ruledOut(a.broken()))}
	if got := Found(r); !slices.Equal(got, []Model{StrongSnapshot}) {
		t.Errorf("found %v", got)
	}
	if got := Found(verdict.Result{Table: &verdict.Table{Columns: []string{"f", "ok", "fail"}}}); got != nil {
		t.Errorf("another checker's result gives %v", got)
	}
}

func TestModelsBetweenOthers(t *testing.T) {
	fractured := concurrent(`[["w","x",1],["w","y",1]]`, `[["r","x",1],["r","y",null]]`)
	lost := concurrent(`[["r","x",null],["w","x",1]]`, `[["r","x",null],["w","x",2]]`)
	skewed := concurrent(`[["r","x",null],["w","y",1]]`, `[["r","y",null],["w","x",1]]`)
	for _, c := range []struct {
		name string
		h    history.History
		want verdict.Verdict
	}{
		{"update-atomic", fractured, verdict.Invalid},
		{"update-atomic", skewed, verdict.Valid},
		{"update-atomic", lost, verdict.Invalid},
		{"causal-cerone", lost, verdict.Unknown},
		{"PL-3U", skewed, verdict.Unknown},
		{"monotonic-view", fractured, verdict.Unknown},
		{"1SR", skewed, verdict.Invalid},
	} {
		m, err := ParseModel(c.name)
		if r := (Checker{Kind: Register, Expect: m}).Check(t.Context(), c.h); err != nil || r.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %s %v", c.name, r.Verdict, c.want, r.Summary, err)
		}
	}
	for m, b := range bounded {
		if b.weaker == b.stronger || !implies([]Model{b.stronger}, b.weaker) {
			t.Errorf("%s cannot lie between %s and %s", m, b.weaker, b.stronger)
		}
	}
}
