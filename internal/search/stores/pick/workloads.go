package pick

import (
	"cmp"
	"math"
	"slices"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// A use picks the workloads that suit a style, among those that a series allows.
type use func(allowed []string) []string

// useOf returns the use that tests a guarantee with a feature.
func useOf(g history.Guarantee, f history.Feature) use {
	return func(allowed []string) []string { return runspec.Testing(allowed, g, f) }
}

var (
	currentRegisters = useOf(history.ReadsCurrent, history.Registers)
	currentSets      = useOf(history.ReadsCurrent, history.Sets)
	lastingRegisters = useOf(history.WritesSurvive, history.Registers)
	lastingSets      = useOf(history.WritesSurvive, history.Sets)
	largeValues      = useOf(history.WritesSurvive, history.LargeValues)
	appends          = useOf(history.WritesSurvive, history.Lists)
	queues           = useOf(history.WritesSurvive, history.Queues)
	logs             = useOf(history.WritesSurvive, history.Logs)
	transactions     = useOf(history.ReadsCurrent, history.Transactions)
	ranges           = useOf(history.OtherResults, history.Ranges)
	leases           = useOf(history.OtherResults, history.Leases)
	watches          = useOf(history.OtherResults, history.Watches)
	randomRequests   = useOf(history.OtherResults, history.RandomRequests)
)

// maxShare is the most runs that a workload has in one round.
const maxShare = 4

// byBreadth returns each workload once for each client function that it has to itself, but at least
// once. A function that several use counts in part.
func byBreadth(names []string) (cards []string) {
	users := make(map[string]float64)
	for _, name := range names {
		for _, f := range functionsOf(name) {
			users[f]++
		}
	}
	for _, name := range names {
		share := 0.0
		for _, f := range functionsOf(name) {
			share += breadthOf(f) / users[f]
		}
		cards = append(cards, slices.Repeat([]string{name}, min(max(1, int(math.Round(share))), maxShare))...)
	}
	return cards
}

// breadthOf returns how many functions a function stands for. Some cover a whole API.
func breadthOf(function string) float64 {
	if function == history.RandomRequestFunction || function == history.ScenarioFunction || runspec.IsOwn(function) {
		return maxShare
	}
	return 1
}

// broadestFirst orders workloads so that each has the most client functions that were seldom used
// before it. Ties keep their order.
func broadestFirst(names []string) (order []string) {
	uses := make(map[string]float64)
	novelty := func(name string) (sum float64) {
		for _, f := range functionsOf(name) {
			sum += breadthOf(f) / (1 + uses[f])
		}
		return sum
	}
	for left := slices.Clone(names); len(left) > 0; {
		best := slices.MaxFunc(left, func(a, b string) int { return cmp.Compare(novelty(a), novelty(b)) })
		for _, f := range functionsOf(best) {
			uses[f]++
		}
		at := slices.Index(left, best)
		order, left = append(order, best), slices.Delete(left, at, at+1)
	}
	return order
}

func functionsOf(workload string) []string {
	w, _ := runspec.FindWorkload(workload) // runspec.New reports an unknown one
	return slices.Concat(w.Needs, w.Optional)
}
