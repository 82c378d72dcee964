package system

import (
	"testing"

	"rift/harness/history"
)

func TestScenariosParseAndAllGetATurn(t *testing.T) {
	for _, n := range []int{len(unshardedScenarios()), len(shardedScenarios())} {
		if n == 0 || n > history.MaxScenarios {
			t.Errorf("%d scenarios, want 1 to %d", n, history.MaxScenarios)
		}
	}
}
