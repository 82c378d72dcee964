package promise_test

import (
	"slices"
	"testing"

	"rift/cmd/internal/check/promise"
	"rift/internal/systemfile/modelarg"
	"rift/workloads"
)

// TestRunsTakeWhatHistoriesTake compares each workload with the promise of its checker's name.
func TestRunsTakeWhatHistoriesTake(t *testing.T) {
	for _, w := range workloads.All {
		if len(w.Checkers()) == 0 { // the system file has its checks
			continue
		}
		name := w.Checkers()[0].Name
		if w.Name == "register" {
			name = w.Name
		}
		p, _ := promise.Find(name) // some checkers are no promise, and have no settings
		for _, s := range p.Settings {
			if s.Name != promise.ConsistencyModel && !slices.Contains(modelarg.Of(w), s.Name) {
				t.Errorf("the workload %s does not take %s", w.Name, s.Name)
			}
		}
	}
}
