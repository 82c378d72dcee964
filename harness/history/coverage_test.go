package history

import (
	"slices"
	"testing"
)

func TestCoverageIsMergedByProgram(t *testing.T) {
	covered := func(sum string, reached []bool, missed ...string) Coverage {
		c := ProgramCoverage{Sum: sum, Missed: missed}
		for _, r := range reached {
			c.Add(r)
		}
		return Coverage{c}
	}
	first := covered("a", []bool{true, false, false}, "recover", "replay")
	got := first.Merge(covered("a", []bool{false, true, false}, "replay")).Merge(covered("b", []bool{true}))
	if len(got) != 2 || got[0].Ran() != 2 || got[0].Functions != 3 || !slices.Equal(got[0].Missed, []string{"replay"}) {
		t.Errorf("got %+v", got)
	}
	if first[0].Ran() != 1 || len(first[0].Missed) != 2 {
		t.Errorf("merging has changed its input to %+v", first)
	}
}
