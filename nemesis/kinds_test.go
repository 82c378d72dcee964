package nemesis

import (
	"slices"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestEveryKindTakesWhatItDraws(t *testing.T) {
	r := faulttest.Random()
	for _, k := range Kinds {
		for range 200 {
			p := k.Draw(r, k.Targets)
			p.Kind = k.Name
			if _, err := k.New(p); err != nil {
				t.Fatalf("%s drew what it refuses: %v", k.Name, err)
			}
		}
	}
}

func TestPlansTellWhetherTheyNeedALossyDisk(t *testing.T) {
	onDisks := []string{"power", "disk-error", "disk-full", "disk-slow", "bit-flip", "truncate"}
	able := fault.Setting{Test: history.Test{Nodes: 5, Upgrade: "store:2"}, OwnDisk: true, Abilities: []string{"membership", "transfer", "snapshot", "shards"}}
	for _, k := range Kinds {
		plan := []history.PlannedFault{{Kind: "kill"}, {Kind: k.Name}}
		ours := slices.Contains(onDisks, k.Name)
		if NeedsDisk(plan) != ours || ours != (Fit(plan, able) != nil) {
			t.Errorf("%s: needs a lossy disk %t, want %t", k.Name, NeedsDisk(plan), ours)
		}
	}
}

// TestKindsThatCannotShowInASmallClusterDoNotFit: such a run would only end unknown.
func TestKindsThatCannotShowInASmallClusterDoNotFit(t *testing.T) {
	for kind, least := range map[string]int{"kill": 1, "pause": 1, "partition": 2, "delay": 2, "bandwidth": 2, "transfer": 2, "bit-flip": 3, "leader-kill": 3} {
		for nodes := 1; nodes <= 3; nodes++ {
			s := fault.Setting{Test: history.Test{Nodes: nodes}, Abilities: []string{AbilityTransfer}}
			if err := Fit([]history.PlannedFault{{Kind: kind}}, s); (err == nil) != (nodes >= least) {
				t.Errorf("%s of %d nodes: %v, where %d are enough", kind, nodes, err, least)
			}
		}
	}
}

func TestAMinorityIsSomebody(t *testing.T) {
	for nodes, want := range map[int]int{1: 1, 2: 1, 3: 1, 5: 2} {
		if picked, err := fault.Pick(t.Context(), faulttest.NewProcessCluster(t, nodes), fault.Minority, faulttest.Random()); err != nil || len(picked) != want {
			t.Errorf("of %d nodes %v were picked (%v), want %d", nodes, picked, err, want)
		}
	}
}
