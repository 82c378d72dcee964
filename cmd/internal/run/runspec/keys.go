package runspec

import (
	"maps"
	"slices"

	"rift/harness/gen"
	"rift/internal/cli/usage"
)

// checkKeys returns an error if the workload uses several keys with an HTTP request that cannot
// tell them apart. The store would be blamed for that. With a single key, no request needs $KEY.
func (s Spec) checkKeys() error {
	f := fileOf(s.System)
	keyless := make(map[string]map[string]bool) // the keys that each such function is called with
	for _, function := range []string{"read", "write", "cas", "delete"} {
		if q, ok := f.Client.HTTP[function]; ok && !q.UsesKey() {
			keyless[function] = make(map[string]bool)
		}
	}
	if len(keyless) == 0 {
		return nil
	}
	g, workers := s.Main(), s.Test.Concurrency
	for i := range digestedOps {
		var step gen.Step
		if step, g = g.Next(gen.Context{Worker: i % workers, Workers: workers}); step.Status != gen.Ready {
			break
		}
		if keys := keyless[step.Op.F]; keys != nil {
			keys[step.Op.Key] = true
		}
	}
	for _, function := range slices.Sorted(maps.Keys(keyless)) {
		if len(keyless[function]) > 1 {
			return usage.Errorf("%s: invalid http.%s: must contain $KEY, as in /key/$KEY, because the %s workload uses several keys",
				s.Test.SystemFile, function, s.Workload.Name)
		}
	}
	return nil
}
