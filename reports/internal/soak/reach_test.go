package soak

import (
	"fmt"
	"strings"
	"testing"
)

func TestAdviceDependsOnTheLastQuarter(t *testing.T) {
	for _, c := range []struct {
		runs, lastNew int
		want          string
	}{
		{40, 30, "0 of the last 10 runs showed a new one, so more time would add little"},
		{40, 31, "1 of the last 10 runs showed a new one, so a longer soak would find more"},
		{19, 1, "It takes 20 runs"},
	} {
		var s Soak
		for number := 1; number <= c.runs; number++ {
			s.Runs = append(s.Runs, Run{Number: number, Outcome: OutcomeValid})
			s.AddBehaviour(fmt.Sprint("log: ", min(number, c.lastNew)), number)
		}
		got := strings.Join(s.reach(), "\n")
		if !strings.Contains(got, c.want) || !strings.Contains(got, fmt.Sprintf("came in run %d:", c.lastNew)) {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAValidSoakNamesAKindThatNeverTookEffect(t *testing.T) {
	s := Soak{
		Runs:   []Run{{Number: 1, Outcome: OutcomeValid, Faults: []string{"kill", "pause"}}},
		Faults: map[string]bool{"kill": true, "pause": false, "clock": false},
	}
	if s.Sum(); !strings.HasSuffix(s.Reason, "operations. Planned, but never took effect: pause.") {
		t.Error(s.Reason)
	}
}
