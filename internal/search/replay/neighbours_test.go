package replay

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

func TestEverySecondNeighbourDoesWithoutExactTimes(t *testing.T) {
	base := history.Test{
		Seed: 7, Plan: "at 1ms kill n1 for 5ms\n", Time: history.Duration(10 * time.Millisecond), Concurrency: 1,
		Ops: []history.TimedOp{{F: "read"}}, Holds: []string{"main.put+0x2f"},
	}
	same, err := Neighbour(base, 1)
	if err != nil || same.Seed != 8 || same.Plan != base.Plan || len(same.Ops) != 1 {
		t.Errorf("the first neighbour is %+v: %v", same, err)
	}
	loose, err := Neighbour(base, 2)
	if err != nil || loose.Seed != 9 || loose.Ops != nil || !slices.Equal(loose.Holds, []string{"main.put"}) || base.Holds[0] == "main.put" {
		t.Fatalf("the second neighbour is %+v: %v", loose, err)
	}
	faults, err := nemesis.Expand(loose.Plan, loose.Seed, time.Duration(loose.Time))
	if err != nil || len(faults) != 1 || time.Duration(faults[0].At) <= time.Millisecond {
		t.Errorf("its faults are %v: %v", faults, err)
	}
}
