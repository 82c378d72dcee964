package runspec

import (
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/workloads"
)

// DrawSet returns set with random snapshot options added for one seed: how often to take snapshots,
// and how much log to keep. With the defaults, a short run never takes a snapshot. Half of all
// seeds keep the defaults.
func DrawSet(seed int64, s harness.System, set map[string]string) map[string]string {
	r := history.Rand(seed, "search/options")
	drawn := merged(nil, set)
	if r.IntN(2) == 0 {
		return drawn
	}
	often := map[string]int{"snapshot-threshold": 50 + r.IntN(350), "trailing-logs": 10 + r.IntN(190)}
	for _, o := range OptionsOf(workloads.Workload{}, s) {
		if n, ok := often[o.Name]; ok && drawn[o.Name] == "" {
			drawn[o.Name] = strconv.Itoa(n)
		}
	}
	return drawn
}
