package ledger

import (
	"slices"
	"strings"
	"testing"

	"rift/checker"
)

func TestASoakIsValidOnlyIfItHasTestedEnough(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Soak)
		want   checker.Verdict
		says   string
	}{
		{"all basic kinds", func(*Soak) {}, checker.Valid, "Tried 2 of 4 kinds of fault, with 1,200 successful operations."},
		{
			"requests", func(s *Soak) {
				s.AddRequests(map[string]bool{"a": true, "b": false})
				s.AddRequests(map[string]bool{"a": false})
			},
			checker.Valid, "1 of 2 combinations of request and fault",
		},
		{"no partition", func(s *Soak) { s.Faults["partition"] = false }, checker.Unknown, "no run had a partition fault"},
		{
			"no effect", func(s *Soak) { s.Faults["partition"], s.Runs[0].Faults = false, []string{"partition"} },
			checker.Unknown, "no partition fault took effect",
		},
		{"one node", func(s *Soak) { s.Faults["partition"] = false; s.Offer([]string{"kill", "power"}) }, checker.Valid, "Tried 1 of"},
		{"one part", func(s *Soak) { s.Faults["partition"], s.Flags = false, map[string]string{"part": "1/9"} }, checker.Valid, "Tried 1 of"},
		{
			"gave up", func(s *Soak) {
				s.State, s.Runs[2] = Failed, Run{Number: 3, Outcome: OutcomeUnmade, Reason: "n1 exited"}
			},
			checker.Unknown, "gave up, since its last tests could not run: n1 exited.",
		},
	} {
		s := &Soak{}
		for i := range 3 {
			s.Runs = append(s.Runs, Run{Number: i + 1, Outcome: OutcomeValid, Succeeded: 400})
		}
		s.Offer([]string{"kill", "power", "partition", "clock"})
		s.AddFault("power", true)
		s.AddFault("partition", true)
		c.change(s)
		if s.Sum(); s.Verdict != c.want || !strings.Contains(s.Reason+Tried(s), c.says) {
			t.Errorf("%s: %s: %s", c.name, s.Verdict, s.Reason)
		}
		s.Runs[1].Outcome, s.Runs[1].Alike, s.Listed = OutcomeInvalid, "a", []string{"a"}
		if s.Sum(); s.Gate() != c.want {
			t.Errorf("%s, with a known finding: the gate is %s", c.name, s.Gate())
		}
	}
}

func TestASoakNeedsHalfOfItsRunsValid(t *testing.T) {
	for _, c := range []struct {
		valid, others int
		other         Outcome
		want          checker.Verdict
		says          string
	}{
		{5, 5, OutcomeUnknown, checker.Valid, "5 of 10 runs (50%)"},
		{5, 10, OutcomeUnknown, checker.Unknown, "Only 5 of 15 runs had a verdict"},
		{9, 1, OutcomeUnmade, checker.Unknown, "may hide a failure: no port"},
	} {
		s := Soak{Runs: slices.Concat(slices.Repeat([]Run{{Outcome: OutcomeValid}}, c.valid), slices.Repeat([]Run{{Outcome: c.other, Reason: "no port"}}, c.others))}
		if s.Sum(); s.Verdict != c.want || !strings.Contains(s.Reason, c.says) {
			t.Errorf("%+v: %s: %s", c, s.Verdict, s.Reason)
		}
	}
}

func TestAKindIsIneffectiveOnlyIfItWasPlanned(t *testing.T) {
	s := Soak{
		Runs:   []Run{{Number: 1, Outcome: OutcomeValid, Faults: []string{"kill", "pause"}}},
		Faults: map[string]bool{"kill": true, "pause": false, "clock": false},
	}
	if got := Ineffective(&s); !slices.Equal(got, []string{"pause"}) {
		t.Error(got)
	}
}
