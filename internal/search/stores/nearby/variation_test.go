package nearby

import (
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// testWith returns the test of a plan on three nodes.
func testWith(t *testing.T, plan string) *Subject {
	t.Helper()
	made, err := New(nil, history.Test{Plan: plan, Nodes: 3, Time: history.Duration(time.Minute)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func TestLongerFaultsKeepTheirOrder(t *testing.T) {
	faults := testWith(t, "at 1s partition n1 for 1s\nat 1.5s kill n2 for 1s\nat 2s pause n3 for 1s\n").faults
	longer, total := extended(faults, func(f history.PlannedFault) bool { return f.Kind == "partition" }, history.Duration(5*time.Second))
	const want = "at 1s partition n1 for 6s\nat 1.5s kill n2 for 1s\nat 7s pause n3 for 1s\n"
	if got := nemesis.Text(longer); got != want || time.Duration(total) != 5*time.Second {
		t.Errorf("got %s longer:\n%swant\n%s", total, got, want)
	}
}

func TestATryWaitsForTheCounterpartOfAMissingStep(t *testing.T) {
	made := testWith(t, "at 1s before truncate:log kill one for 1s\n")
	made.change = change{old: oldWork, new: work("write wal", "truncate wal,write image")}
	const want = "at 1s before truncate:wal kill one for 1s\n"
	if got, err := made.Timing(1, true); err != nil || got.Plan != want {
		t.Errorf("got %q, %v; want %q", got.Plan, err, want)
	}
}

func TestALongPlanMovesOneFaultOfEachSort(t *testing.T) {
	made := testWith(t, "at 1s every 2s times 5 kill one for 1s\nat 2s disk-error one op=write nth=1 for 1s\nat 4s partition n1 for 1s\n")
	var kinds string
	for _, m := range made.movables() {
		for _, f := range m.plan {
			kinds += f.Kind + " "
		}
		kinds += "| "
	}
	if want := "kill | disk-error kill | "; kinds != want {
		t.Errorf("got the plans %q, want %q", kinds, want)
	}
}

func TestCrashesAreRepeated(t *testing.T) {
	for plan, want := range map[string]int{
		"at 2s power n1 for 100ms\n":                       6,
		"at 1s pause n1 for 3s\nat 2s kill n1 for 100ms\n": 12,
		"at 2s pause n1 for 1s\n":                          0,
	} {
		single := testWith(t, plan)
		single.pattern.Nodes, single.pattern.Cluster = 1, history.Simulated
		all := single.repeated()
		if (len(all) > 0) != (want > 0) {
			t.Errorf("%q has %d variations", plan, len(all))
		}
		for _, v := range all {
			faults, err := nemesis.Expand(v.Test.Plan, 1, time.Duration(v.Test.Time))
			if err != nil || len(faults) != want || faults[want/6].At < faults[0].At+faults[0].For {
				t.Errorf("%q became (%v)\n%s", plan, err, v.Test.Plan)
			}
		}
	}
}
