package soak

import (
	"strings"
	"testing"

	"rift/internal/history/crashstate"
)

func TestAllStatesAreClaimedOnlyIfNothingIsMissing(t *testing.T) {
	with := func(o crashstate.Outcome) crashstate.Setup {
		return crashstate.Setup{Recorded: true, Points: []crashstate.Point{{States: []crashstate.State{{Outcome: o}}}}}
	}
	for name, other := range map[string]crashstate.Setup{
		"valid":        with(crashstate.Valid),
		"untried":      with(crashstate.Untried),
		"unreached":    with(crashstate.Unreached),
		"unknown":      with(crashstate.Unknown),
		"not recorded": {},
		"given up":     {Recorded: true, Problem: "run 2 had no verdict"},
	} {
		s := Soak{Enumeration: crashstate.Enumeration{Setups: []crashstate.Setup{with(crashstate.Valid), other}}}
		if line := s.states()[0]; strings.Contains(line, "recovered from all") != (name == "valid") {
			t.Errorf("%s: %s", name, line)
		}
	}
}
