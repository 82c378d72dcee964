package own

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// sequence returns a history of operations that do not overlap, one a second. Each is written as
// "OUTCOME FUNCTION ARGUMENTS [RESULT]".
func sequence(operations ...string) (h history.History) {
	for i, text := range operations {
		words := strings.SplitN(text, " ", 4)
		op := history.Op{Index: 2 * i, Process: i, Type: history.Invoke, F: words[1], Value: json.RawMessage(words[2]), Time: time.Duration(i) * time.Second}
		h = append(h, op)
		op.Index, op.Time, op.Value = op.Index+1, op.Time+time.Millisecond, nil
		op.Type = map[string]history.Type{"ok": history.OK, "fail": history.Fail, "info": history.Info}[words[0]]
		if len(words) > 3 {
			op.Value = json.RawMessage(words[3])
		}
		h = append(h, op)
	}
	return h
}

// outcome returns a result's first kind of anomaly, or else its verdict.
func outcome(r verdict.Result) string {
	if len(r.Anomalies) > 0 {
		return r.Anomalies[0].Kind
	}
	return fmt.Sprint(r.Verdict)
}

func observed(t *testing.T, phase string, at time.Duration, values string) history.Observation {
	t.Helper()
	o := history.Observation{Check: "c", Phase: phase, Start: at, End: at}
	if err := json.Unmarshal([]byte(values), &o.Values); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestEffectsAreCounted(t *testing.T) {
	// Request 3 has an unknown outcome. So has request 4, although its second attempt was refused.
	h := sequence(`ok pay {"id":1}`, `fail pay {"id":2}`, `info pay {"id":3}`, `info pay {"id":4}`, `fail pay {"id":4}`, `ok other {"id":5}`)
	for values, want := range map[string][3]string{
		`[1]`:           {"valid", "valid", "valid"},
		`["1",3,4,9,9]`: {"valid", "valid", "valid"},
		`[1,1]`:         {duplicate, "valid", duplicate},
		`[1,3,3]`:       {duplicate, "valid", duplicate},
		`[1,2]`:         {refused, refused, refused},
		`[3]`:           {missing, missing, "valid"},
		`[]`:            {missing, missing, "unknown"},
		`[71,72,73]`:    {"unknown", "unknown", "unknown"}, // the wrong column
		`[[1,"paid"]]`:  {"unknown", "unknown", "unknown"},
	} {
		for i, kind := range []history.CheckKind{history.CheckOnce, history.CheckAtLeastOnce, history.CheckAtMostOnce} {
			c := Invariant{history.Check{Name: "c", Kind: kind, Operation: "pay", Argument: "id"}, []history.Observation{observed(t, history.FinalPhase, time.Minute, values)}}
			if r := c.Check(t.Context(), h); outcome(r) != want[i] {
				t.Errorf("%s with %s: got %s, want %s: %s", kind, values, outcome(r), want[i], r.Summary)
			}
		}
	}
}

func TestAnObservationNeedsOnlyEarlierRequests(t *testing.T) {
	h, spec := sequence(`ok pay {"id":1}`, `ok pay {"id":2}`), history.Check{Name: "c", Kind: history.CheckOnce, When: history.Always, Operation: "pay", Argument: "id"}
	for at, want := range map[time.Duration]string{time.Second: "valid", 2 * time.Second: missing} {
		c := Invariant{spec, []history.Observation{observed(t, history.MainPhase, at, `[1]`), observed(t, history.FinalPhase, time.Minute, `[1,2]`)}}
		if r := c.Check(t.Context(), h); outcome(r) != want {
			t.Errorf("at %s: got %s, want %s", at, outcome(r), want)
		}
	}
}

func TestTotalsAreExact(t *testing.T) {
	for values, want := range map[string]string{`["0.1",0.2]`: "valid", `[0.3,null]`: "valid", `[0.1,0.21]`: broken, `["much"]`: "unknown", `[1e999999]`: "unknown"} {
		c := Invariant{history.Check{Name: "c", Kind: history.CheckTotal}, []history.Observation{observed(t, history.SetUpPhase, 0, `[0.3]`), observed(t, history.FinalPhase, 1, values)}}
		if r := c.Check(t.Context(), nil); outcome(r) != want {
			t.Errorf("%s: got %s, want %s: %s", values, outcome(r), want, r.Summary)
		}
	}
}

func TestACheckThatNeverRanIsUnknown(t *testing.T) {
	final, failed := observed(t, history.FinalPhase, 1, `[]`), history.Observation{Check: "c", Phase: history.FinalPhase, Error: "refused"}
	for i, c := range []Invariant{
		{history.Check{Name: "c", Kind: history.CheckEmpty}, nil},
		{history.Check{Name: "c", Kind: history.CheckEmpty}, []history.Observation{observed(t, history.SetUpPhase, 0, `[]`), failed}},
		{history.Check{Name: "c", Kind: history.CheckEmpty, When: history.Always}, []history.Observation{final}},
		{history.Check{Name: "other", Kind: history.CheckEmpty}, []history.Observation{final}},
	} {
		if r := c.Check(t.Context(), nil); r.Verdict != verdict.Unknown || !strings.Contains(r.Summary, "never ran") {
			t.Errorf("case %d: %v: %s", i, r.Verdict, r.Summary)
		} else if interrupted := i == 0 || i == 3; (r.Advice == "") != interrupted {
			t.Errorf("case %d: %s has the advice %q", i, r.Summary, r.Advice)
		}
	}
}

const stock = `
def add(state, args):
    state["n"] = state.get("n", 0) + args["n"]
def take_all(state, args):
    return state.pop("n", 0)
`

func TestAModelChecksLinearizability(t *testing.T) {
	const add, take = ` add {"item":1,"n":2}`, ` take-all {"item":1} `
	for want, histories := range map[verdict.Verdict][]history.History{
		verdict.Valid: {
			sequence("ok"+add, "ok"+add, "ok"+take+"4", "ok"+take+"0", "ok other {} 7"),
			sequence("info"+add, "ok"+take+"0", "ok"+take+"2"),
			sequence("ok"+add, `ok take-all {"item":2} 0`),
		},
		verdict.Invalid: {
			sequence("ok"+add, "ok"+take+"2", "ok"+take+"2"),
			sequence("fail"+add, "ok"+take+"2"),
			sequence("ok"+add, `ok take-all {"item":2} 2`),
		},
		verdict.Unknown: {sequence(`ok add {"item":1,"n":"text"}`, "ok"+take+"9")}, // the model fails
	} {
		for i, h := range histories {
			c := Invariant{Spec: history.Check{Name: "c", Kind: history.CheckModel, Model: stock, Argument: "item"}}
			if r := c.Check(t.Context(), h); r.Verdict != want {
				t.Errorf("history %d is %v, want %v: %s", i, r.Verdict, want, r.Summary)
			}
		}
	}
}

func TestAnEndlessModelIsStopped(t *testing.T) {
	c := Invariant{Spec: history.Check{Kind: history.CheckModel, Model: "def f(state, args):\n  for _ in range(1 << 30): pass\n  return 1\n"}}
	if r := c.Check(t.Context(), sequence("ok f {} 2")); r.Verdict != verdict.Unknown || !strings.Contains(r.Summary, "too many steps") {
		t.Errorf("%v: %s", r.Verdict, r.Summary)
	}
}

func TestOnlyADeliberateExitIsAViolation(t *testing.T) {
	for result, want := range map[string]string{
		`{"exit":1,"output":"2 rows are missing"}`:                                  commandFailed,
		`{"exit":1,"output":"Traceback (most recent call last):\nAssertionError"}`:  commandFailed,
		`{"exit":1,"output":"Traceback (most recent call last):\nConnectionError"}`: "unknown",
		`{"exit":2,"output":"panic: nil map"}`:                                      "unknown",
		`{"exit":137}`:                                                              "unknown",
	} {
		if r := (Commands{}).Check(t.Context(), sequence("ok anytime_a null", "fail finally_b null "+result)); outcome(r) != want {
			t.Errorf("%s: got %s, want %s", result, outcome(r), want)
		}
	}
	for name, want := range map[string]verdict.Verdict{"anytime_a": verdict.Valid, "first_a": verdict.Unknown} {
		if r := (Commands{}).Check(t.Context(), sequence("ok "+name+" null")); r.Verdict != want {
			t.Errorf("only %s ran: got %v, want %v", name, r.Verdict, want)
		}
	}
}
