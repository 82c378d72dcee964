package verdict

import (
	"encoding/json"
	"maps"
	"testing"
)

func TestAFeatureThatNeverWorkedIsNotValid(t *testing.T) {
	term := Feature{Field, "term"}
	blind := Result{Verdict: Valid, Summary: "It held.", Parts: []Result{{Exercised: Exercised{term: {Tried: 9}}}}}
	seeing := Result{Verdict: Valid, Summary: "It held too.", Exercised: Exercised{term: {Tried: 1, Worked: 1}}}
	results := []Result{{Verdict: Valid}, blind}
	if r := NewReport(results, nil); r.Verdict != Unknown || r.Reason != term.Missing() || results[1].Verdict != Valid {
		t.Errorf("got %s (%s), and the caller's result is %s", r.Verdict, r.Reason, results[1].Verdict)
	}
	if r := NewReport([]Result{blind, seeing}, nil); r.Verdict != Valid || r.Exercised()[term] != (Tries{10, 1}) {
		t.Errorf("if another checker has seen the field: %s, with %v", r.Verdict, r.Exercised())
	}
	if blind.Verdict = Invalid; NewReport([]Result{blind}, nil).Verdict != Invalid {
		t.Error("missing evidence has withdrawn a violation")
	}
}

func TestExercisedSurvivesJSON(t *testing.T) {
	want := Exercised{{Rule, "the log is sorted"}: {3, 3}, {Kind: Failover}: {2, 0}}
	text, err := json.Marshal(want)
	var got Exercised
	if err == nil {
		err = json.Unmarshal(text, &got)
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("%s gives %v (%v)", text, got, err)
	}
}
