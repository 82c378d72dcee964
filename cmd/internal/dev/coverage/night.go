package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/internal/base/lists"
	"rift/internal/search/soak"
	"rift/internal/search/stores"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
)

// nightRuns is about how many runs `rift soak --time 8h` has, and one in otherEvery is of another
// deployment than the plain node.
const nightRuns, otherEvery = 600, 5

// night returns the runs of a night's soak with default settings, except for their length.
func night(seed int64, length time.Duration) ([]soak.Run, error) {
	var flags command.TestFlags
	flags.Add(&cobra.Command{})
	flags.Seed, flags.Time, flags.Fixed.Time = seed, length, true
	if err := flags.FillForSystem(); err != nil {
		return nil, err
	}
	system, err := runspec.FindSystem(flags.System, "")
	if err != nil {
		return nil, err
	}
	series := stores.Series{Series: pick.Series{Options: flags.Options, System: system, Workloads: runspec.WorkloadsOf(system), Cluster: "local"}, Deployments: true}
	runs := make([]soak.Run, nightRuns)
	for i := range runs {
		next, n := series.Run, i+1-i/otherEvery
		if (i+1)%otherEvery == 0 {
			next, n = series.Deployment, (i+1)/otherEvery
		}
		if runs[i], err = next(n); err != nil {
			return nil, fmt.Errorf("run %d: %w", i+1, err)
		}
	}
	return runs, nil
}

// broad lists the workloads that use much of an API, or reach code of their own in a gateway.
var broad = map[string][]string{
	"node":         {"scenarios", "changes", "values", "backup"},
	"node-gateway": {"scenarios", "watch"},
	"sharded":      {"scenarios", "set-full", "key-revisions", "revisions", "watch", "ttl", "lock"},
	"node-etcd":    {"changes", "leases", "revisions"},
	"node-go":      {"register", "watch", "lock", "ttl", "revisions", "values"},
}

// features returns what a run tries: each kind of fault, each function of the clients, and each
// value of an option that has only a few. A broad workload also counts on each deployment, and on
// the plain one with each such value.
func features(r soak.Run) []string {
	w, _ := runspec.FindWorkload(r.Test.Workload)
	all := slices.Concat(r.Faults, w.Needs, w.Optional)
	if slices.Contains(broad[r.Test.System], r.Test.Workload) {
		all = append(all, r.Test.System+" "+r.Test.Workload)
	}
	system, _ := runspec.FindSystem(r.Test.System, "")
	for _, o := range harness.TraitsOf(system).Options {
		for _, value := range o.Allowed {
			set := o.Name + "=" + value
			if r.Test.Options[o.Name] != value {
				continue
			}
			if o.Name == "balance" && slices.Contains(r.Faults, "reshard") { // the balancer waits for the map to rest
				continue
			}
			if all = append(all, set); r.Test.System == "node" && slices.Contains(broad["node"], r.Test.Workload) {
				all = append(all, r.Test.Workload+" "+set)
			}
			if r.Test.System == "node-go" && (o.Name == "auth" || o.Name == "sessions") { // these change the client
				all = append(all, "node-go "+set)
			}
		}
	}
	return all
}

// fewest returns few of the runs that together have all their features. It takes the one with the
// most new features until none is left.
func fewest(runs []soak.Run) (picked []soak.Run) {
	left := lists.Map(runs, features)
	for {
		best := 0
		for i := range left {
			if len(left[i]) > len(left[best]) {
				best = i
			}
		}
		had := slices.Clone(left[best])
		if len(had) == 0 {
			return picked
		}
		picked = append(picked, runs[best])
		for i := range left {
			left[i] = slices.DeleteFunc(left[i], func(f string) bool { return slices.Contains(had, f) })
		}
	}
}
