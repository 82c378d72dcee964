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
	onDisks := []string{"power", "disk-error", "disk-full", "disk-slow", "bit-flip", "truncate", "bad-write"}
	able := fault.Setting{Test: history.Test{Nodes: 5, Upgrade: "store:2"}, OwnDisk: true, Abilities: []string{"membership", "transfer", "snapshot", "shards", AbilityRefuseRemoval}}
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

// Evidence from older versions has no effects. It must be read like the evidence of today.
func TestStoredRunsHaveTheEffectsOfTheirKinds(t *testing.T) {
	effects := []history.Effect{
		history.EffectExit, history.EffectKill, history.EffectPause, history.EffectDown, history.EffectCut,
		history.EffectSlow, history.EffectStarve, history.EffectDiskError, history.EffectDamage, history.EffectChange,
	}
	newer := []string{"hold-traffic", "close-connections", "bad-write", "unsafe-remove", "hold-thread"}
	for _, k := range slices.Concat(builtInKinds, SimulatedKinds, KubernetesKinds) {
		has := func(e history.Effect) bool { return slices.Contains(k.Effects, e) }
		for _, effect := range effects {
			if stored := (history.Evidence{Kind: k.Name}).Has(effect); stored != has(effect) && !slices.Contains(newer, k.Name) {
				t.Errorf("%s has effect %s: %t in stored runs, %t by its kind", k.Name, effect, stored, has(effect))
			}
		}
		if has(history.EffectKill) && !has(history.EffectExit) {
			t.Errorf("%s kills a process that does not exit", k.Name)
		}
		if has(history.EffectDown) && !has(history.EffectExit) && !has(history.EffectPause) {
			t.Errorf("%s keeps a node down that neither exits nor is paused", k.Name)
		}
	}
}
