package ledger

import (
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

func TestAnExcuseNeedsProof(t *testing.T) {
	const soaks = 200
	power := faultclass.SetOf(faultclass.Power)
	for _, c := range []struct {
		needs       faultclass.Set
		rate        float64
		least, most int // of the soaks, in which the failure is excused
	}{
		{power, 1, soaks, soaks},
		{power, 0.7, soaks * 9 / 10, soaks},
		{0, 0.02, 0, 0},
		{0, 0.2, 0, soaks / 50},
		{0, 0.5, 0, soaks / 50},
		{0, 1, 0, 0},
	} {
		excused := 0
		for seed := range int64(soaks) {
			s, r := newBuggySoak(power, c.needs), history.Rand(seed, "test")
			s.run(power, Retry{})
			s.hides = func() bool { return r.Float64() >= c.rate }
			if s.retry(); s.Gate() == checker.Valid {
				excused++
			} else if cell := guarantee.Find(s.Guarantees, guarantee.Durability, faultclass.Power); cell.Result == guarantee.Violated && cell.Unpromised {
				t.Fatalf("seed %d: the soak is %s, but its table excuses the failure", seed, s.Gate())
			}
			if c.needs == power && s.Gate() == checker.Invalid {
				t.Fatalf("seed %d: %s", seed, s.Reason)
			}
		}
		if t.Log(c.needs.List(), c.rate, excused); excused < c.least || excused > c.most {
			t.Errorf("a bug that needs %v and shows at the rate %v is excused in %d of %d soaks", c.needs.List(), c.rate, excused, soaks)
		}
	}
}

func TestAProofServesLaterFailuresOfItsKind(t *testing.T) {
	power := faultclass.SetOf(faultclass.Power)
	s := newBuggySoak(power, power)
	for _, want := range []int{10, 12} {
		s.run(power, Retry{})
		if s.retry(); len(s.Runs) != want || s.Gate() != checker.Valid {
			t.Fatalf("after %d runs, want %d: %s", len(s.Runs), want, s.Reason)
		}
	}
	s.run(power, Retry{})
	s.Runs[len(s.Runs)-1].Failures[0] = failure("node-logs (crash-signal)", guarantee.NoCrashes, power)
	if s.retry(); s.Gate() != checker.Unknown {
		t.Errorf("the lost writes excuse a crash: %s", s.Reason)
	}
	s.Listed = []string{"node-logs (crash-signal)"}
	if s.Sum(); s.Gate() != checker.Valid {
		t.Errorf("the crash is listed: %s", s.Reason)
	}
}

func TestMisbehaviourRulesOutExitCodeZeroUnlessItIsListed(t *testing.T) {
	const symptom = "final-reads (unreadable)"
	crashes, s := faultclass.SetOf(faultclass.Crashes), newBuggySoak(0)
	s.run(crashes, Retry{})
	s.Runs = append(s.Runs, Run{Number: 2, Outcome: OutcomeUnknown})
	if s.Sum(); s.Gate() != checker.Valid {
		t.Fatalf("a run that only tested too little decides the soak: %s", s.Reason)
	}
	s.Runs[1].Misbehaviour = []finding.Failure{failure(symptom, guarantee.Durability, crashes)}
	if s.Sum(); s.Gate() != checker.Unknown || !strings.HasSuffix(s.Reason, symptom) || !guarantee.Find(s.Guarantees, guarantee.Durability, faultclass.Crashes).Inconclusive {
		t.Errorf("the soak is %s: %s", s.Gate(), s.Reason)
	}
	s.Listed = []string{symptom}
	if s.Sum(); s.Gate() != checker.Valid || len(s.Misbehaviour) != 1 {
		t.Errorf("the soak is %s: %s", s.Gate(), s.Reason)
	}
}
