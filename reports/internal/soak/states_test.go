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

func TestEachKindOfFailureGetsAStory(t *testing.T) {
	var s Soak
	var setup crashstate.Setup
	for i, kind := range []string{"no-restart", "no-restart", "no-restart", "lost"} {
		s.Runs = append(s.Runs, Run{Number: i + 1, Alike: kind})
		point := crashstate.Point{States: []crashstate.State{{Outcome: crashstate.Invalid, Run: i + 1}}}
		point.Path = strings.Repeat("x", i)
		setup.Points = append(setup.Points, point)
	}
	s.Enumeration.Setups = []crashstate.Setup{setup}
	if lines := s.failing(); len(lines) != statesNamed || !strings.HasPrefix(lines[1], "Run 4 ") {
		t.Errorf("got %q", lines)
	}
}
