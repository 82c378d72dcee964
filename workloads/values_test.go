package workloads

import (
	"maps"
	"testing"
)

func TestTheDataOfValuesGrowsAndShrinks(t *testing.T) {
	const phase = 400
	m := valuesMix{mix: mix{sizes: sizes{smallValue}, fresh: 90}, params: Params{Seed: 1}, reads: 20, phase: phase}
	cold := make(map[string]bool)
	var counts []int
	for i := range 3 * phase {
		if op := m.op(i); writesCold(op) || op.F == "delete" {
			cold[op.Key] = op.F == "write"
		}
		if (i+1)%phase == 0 {
			maps.DeleteFunc(cold, func(_ string, exists bool) bool { return !exists })
			counts = append(counts, len(cold))
		}
	}
	if counts[0] < phase/3 || counts[1] > counts[0]/4 || counts[2] < counts[0] {
		t.Errorf("after each phase, the number of cold keys is %v", counts)
	}
}
