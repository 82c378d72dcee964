package soak

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"rift/cmd/internal/run/runspec"
	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// The first runs are short, so that a soak of a few minutes tries many settings. Later on, half of
// all runs have the full length, for bugs that need more data or time.
const shortRuns = 60

// A turn is the place of a run in its soak. A soak on real nodes has two kinds of run, which
// alternate: crash-point runs, and swarms of all faults. Each kind goes through its workloads and
// the cluster sizes in shuffled rounds, since independent picks would leave some out for long.
type turn struct {
	Series
	number int  // of the run, from 1
	points bool // it is a crash-point run
	index  int  // among the runs of its kind, from 0
}

// explores reports whether the soak's runs are arranged as turn describes.
func (s Series) explores() bool {
	return s.Generation >= 2 && (s.Cluster != history.Simulated || s.Options.Engine == history.Native)
}

// searches reports whether the soak's runs are picked as in a search on WebAssembly nodes.
func (s Series) searches() bool { return s.Generation >= 3 && !s.explores() }

// alternates reports whether every other run is a crash-point run. It is not if the user chose the
// faults or the workloads.
func (s Series) alternates() bool {
	return s.explores() && len(s.Options.Nemesis) == 0 && !s.Given("workloads") && s.Options.Disk != runspec.HostDisk
}

// Round returns how many runs it takes until every workload has run.
func (s Series) Round() int {
	if s.searches() {
		return 4 * len(s.Workloads)
	}
	if s.alternates() {
		return 2 * len(withRepeats(s.Workloads))
	}
	return len(s.Workloads)
}

func (s Series) turn(n int) turn {
	if s.alternates() {
		return turn{s, n, n%2 == 1, (n - 1) / 2}
	}
	return turn{s, n, false, n - 1}
}

// round returns the values in the order of the turn's round, and the turn's place in it.
func (t turn) round(stream string, values []string) (order []string, place int) {
	if t.points {
		stream += "/sweep" // stored soaks depend on this name
	}
	for _, i := range history.Rand(t.Options.Seed, fmt.Sprintf("soak/%s/%d", stream, t.index/len(values))).Perm(len(values)) {
		order = append(order, values[i])
	}
	return order, t.index % len(values)
}

// workload returns the turn's workload. A crash often loses a single write, so a crash-point run
// uses one of lossDetectors if it can.
func (t turn) workload() string {
	if t.searches() && !t.Given("workloads") {
		return runspec.WorkloadOf(t.Options.Seed, int64(t.number), t.Workloads)
	}
	if t.alternates() && !t.points {
		order, place := t.round("round", withRepeats(t.Workloads))
		return broadestFirst(order)[place]
	}
	from := t.Workloads
	for _, names := range lossDetectors {
		able := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(t.Workloads, name) })
		if t.points && len(able) > 0 {
			from = able
			break
		}
	}
	order, place := t.round("round", from)
	return order[place]
}

// lossDetectors lists the workloads that notice the loss of any one write, in order of preference.
// The set writes fastest, and the final reads of durability take as long as a short run.
var lossDetectors = [][]string{{"set", "set", "list-append"}, {"durability"}}

// withRepeats lists each workload once for every two client functions that no other one uses, and
// at least once.
func withRepeats(names []string) (all []string) {
	users := make(map[string]int)
	for _, name := range names {
		for _, f := range functionsOf(name) {
			users[f]++
		}
	}
	for _, name := range names {
		own := slices.DeleteFunc(functionsOf(name), func(f string) bool { return users[f] > 1 })
		all = append(all, slices.Repeat([]string{name}, max(1, (len(own)+1)/2))...)
	}
	return all
}

// broadestFirst orders workloads so that each has the most client functions that were seldom used
// before it. Ties keep their order.
func broadestFirst(names []string) (order []string) {
	uses := make(map[string]float64)
	novelty := func(name string) (sum float64) {
		for _, f := range functionsOf(name) {
			sum += 1 / (1 + uses[f])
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

// vary returns the options with the turn's length, cluster size, faults and random settings.
func (t turn) vary(o runspec.Options, s harness.System) runspec.Options {
	r := history.Rand(o.Seed, "soak/turn")
	if short := r.IntN(2) == 0 || t.number <= shortRuns; short && !t.Given("run-time") {
		o.Time = min(o.Time, max(runspec.ShortTime, o.FittingTime()))
	}
	if !t.Given("nodes") {
		sizes, place := t.round("nodes", t.sizes(o.Sizes(s)))
		o = o.Resized(systemfile.Values{sizes[place]}.Pick(r))
	}
	given := func(flag string) bool { return t.Given(flag) || flag == "nodes" }
	// Which faults fit depends on the settings, and whether there is a disk to vary on the faults.
	o.Nemesis = t.faults(o.Vary(given, false), r)
	lags := t.alternates() && slices.Contains(o.Nemesis, nemesis.Lag)
	if t.Cluster == history.Simulated && !t.Given("rate") {
		o = o.WithSimulatedRate(s, t.points || lags)
	}
	if !t.points && !lags {
		return o.Vary(given, false)
	}
	// Both need the full load: writes in progress at every crash, and many for a node to miss.
	o = o.Vary(func(flag string) bool {
		return given(flag) || flag == "spares" || flag == "rate"
	}, false)
	if !t.Given("concurrency") {
		o = o.Crowded(s, r)
	}
	if lags { // with its default options, a store keeps more log than a short run writes
		for range 3 {
			o.Set = runspec.VarySet(r.Int64(), s, o.Set, false)
		}
	}
	return o
}

// sizes returns those of the cluster sizes that the turn picks from. More than three nodes pass no
// further crash points and only slow a run down, so the first crash-point runs leave them out.
func (t turn) sizes(all systemfile.Values) systemfile.Values {
	small := slices.DeleteFunc(slices.Clone(all), func(size string) bool {
		n, _ := strconv.Atoi(size) // a range stays
		return n > 3
	})
	if t.points && t.number <= shortRuns && len(small) > 0 {
		return small
	}
	return all
}

// faults returns the turn's choice of faults. Of the runs between the crash-point runs, nearly half
// let one node lag, and most others do without crash points.
func (t turn) faults(o runspec.Options, r *rand.Rand) []string {
	spec, err := runspec.New(o)
	if err != nil || !t.alternates() || !slices.Contains(spec.Test.Nemesis, nemesis.CrashPoints) {
		return o.Nemesis
	}
	all := spec.Test.Nemesis
	switch {
	case t.points:
		return slices.DeleteFunc(all, func(kind string) bool { return kind != nemesis.CrashPoints && !nemesis.Admin(kind) })
	case o.Nodes > nemesis.SmallCluster && slices.Contains(all, "partition") && r.IntN(2) == 0:
		return []string{nemesis.Lag}
	case r.IntN(4) > 0:
		return slices.DeleteFunc(all, func(kind string) bool { return kind == nemesis.CrashPoints })
	}
	return nil
}
