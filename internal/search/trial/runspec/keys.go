package runspec

import (
	"errors"
	"slices"

	"rift/harness/gen"
	"rift/internal/base/cli/usage"
)

// keyedFunctions lists the functions that learn their key only from $KEY, and whose results are
// wrong if the store takes several keys for one.
var keyedFunctions = []string{
	"read", "write", "cas", "delete", "add", "list", "increment", "put-ttl", "enqueue", "dequeue", "abandon", "drain",
	"send", "poll", "read-log", "commit", "committed", "campaign", "resign", "leader",
}

// errNoKey is part of the error of a request that lacks $KEY.
var errNoKey = errors.New("must contain $KEY")

// checkKeys returns an error if the workload uses several keys with an HTTP request that cannot
// tell them apart. The store would be blamed for that. With a single key, no request needs $KEY.
func (s Spec) checkKeys() error {
	requests, used := fileOf(s.System).Client.HTTP, slices.Concat(s.Workload.Needs, s.Workload.Optional)
	if slices.Contains(used, "cas") {
		used = append(used, "create")
	}
	keyless := slices.IndexFunc(used, func(function string) bool {
		q, ok := requests[function]
		return ok && !q.UsesKey() && (function == "create" || slices.Contains(keyedFunctions, function))
	})
	if keyless < 0 {
		return nil
	}
	g, workers, keys := s.Main(), s.Test.Concurrency, make(map[string]bool)
	for i := range digestedOps {
		var step gen.Step
		if step, g = g.Next(gen.Context{Worker: i % workers, Workers: workers}); step.Status != gen.Ready {
			break
		}
		if slices.Contains(keyedFunctions, step.Op.F) {
			keys[step.Op.Key] = true
		}
	}
	if len(keys) > 1 {
		return usage.Errorf("%s: invalid %s.%s: %w, as in /key/$KEY, because the %s workload uses several keys",
			s.Test.SystemFile, fileOf(s.System).Client.Protocol().Field, used[keyless], errNoKey, s.Workload.Name)
	}
	return nil
}

// CheckKeys returns an error if a workload needs $KEY in a request that lacks it.
func (o Options) CheckKeys(workload string) error {
	o.Workload = workload
	if _, err := New(o); errors.Is(err, errNoKey) {
		return err
	}
	return nil
}

// WithoutKeyless returns the workloads without those that need $KEY in a request that lacks it. If
// none would be left, it returns all, so that running them reports the request.
func (o Options) WithoutKeyless(workloads []string) []string {
	left := slices.DeleteFunc(slices.Clone(workloads), func(name string) bool { return o.CheckKeys(name) != nil })
	if len(left) == 0 {
		return workloads
	}
	return left
}
