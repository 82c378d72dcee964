package stores

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
)

// roundsSource is the name of the [Rounds] among a soak's sources.
const roundsSource = "simulation"

// A deployment is a way to run the reference node in the simulation.
type deployment struct {
	system, engine string
	set            map[string]string
	// workloads has one for each of its runs in a round. They use what sets it apart.
	workloads []string
}

// plain gets most runs, since they are the cheapest, and all other deployments share its code.
var plain = deployment{system: runspec.ReferenceSystems[0], engine: history.Wasm}

// others lists the deployments, storage engines and APIs that plain lacks.
var others = []deployment{
	{"sharded", history.Wasm, nil, []string{"values", "key-revisions", "set-full", "register", "list-append"}},
	{"node-gateway", history.Native, nil, []string{"watch", "register", "scenarios"}},
	{"node-etcd", history.Native, nil, []string{"changes", "random-requests"}},
	{"node-go", history.Native, nil, []string{"counter", "lock", "watch", "register", "values"}},
	{"node", history.Native, map[string]string{"storage": "lsm"}, []string{"random-requests", "changes"}},
	{"node", history.Native, map[string]string{"storage": "disk", "encryption": "yes"}, []string{"values"}},
	{"node", history.Native, map[string]string{"log-store": "boltdb", "tls": "yes"}, []string{"list-append"}},
	{"node", history.Native, map[string]string{"audit": "yes"}, []string{"scenarios"}},
}

// stormy has the storms of a brief round. Only the native engine can rotate their majority.
var stormy = deployment{"node", history.Native, map[string]string{"trace": "yes"}, []string{"register", "list-append", "durability"}}

// String returns the deployment's name, such as "node (storage=lsm)".
func (d deployment) String() string {
	if len(d.set) == 0 {
		return d.system
	}
	options := lists.Map(slices.Sorted(maps.Keys(d.set)), func(name string) string { return name + "=" + d.set[name] })
	return fmt.Sprintf("%s (%s)", d.system, strings.Join(options, ", "))
}

// A slot is the place of a run in each round: its deployment, and its index among that one's runs.
type slot struct {
	deployment
	series *Series
	index  int
}

// Rounds generates the simulated runs of a soak of the reference node. Each round has all its
// deployments, workloads and kinds of fault. A run depends only on the soak's flags and on its
// place, and never on the results of other runs.
type Rounds struct {
	slots   []slot
	plain   *Series
	bugs    []string
	leftOut []string // sentences
}

// NewRounds returns the rounds for the options of a soak. If noNative is not nil, they leave out
// the deployments that need the native engine, for that reason.
//
// Planted bugs have no influence on the choice of runs. Each is enabled in the deployments that
// have it.
func NewRounds(o runspec.Options, noNative error) (r *Rounds, err error) {
	r = &Rounds{bugs: o.Bugs}
	if o.Bugs = nil; o.Disk == runspec.HostDisk { // that is for real nodes
		o.Disk, o.Fixed.Disk = runspec.AutoDisk, false
	}
	o.Fixed.Rate = o.Fixed.Rate && o.Rate > 0 // likewise for an unlimited rate
	if r.plain, err = plain.prepare(o); err != nil {
		return nil, err
	}
	var extra []slot
	var missing []string
	for _, d := range append(others, stormy) {
		if d.engine == history.Native && noNative != nil {
			missing = append(missing, d.String())
			continue
		}
		series, err := d.prepare(o)
		if err != nil {
			return nil, err
		}
		for i := range d.workloads {
			extra = append(extra, slot{d, series, i})
		}
	}
	if len(missing) > 0 {
		r.leftOut = []string{fmt.Sprintf("Simulated runs of %s, which need the native engine: %v.", strings.Join(missing, ", "), noNative)}
	}
	// Each deployment has its first run early. The last runs are cheap, so that no core idles long.
	const spacing = 4
	slices.SortStableFunc(extra, func(a, b slot) int { return a.index - b.index })
	for i := range r.plain.BriefRound() {
		if r.slots = append(r.slots, slot{plain, r.plain, i}); i%spacing == spacing-1 && len(extra) > 0 {
			r.slots, extra = append(r.slots, extra[0]), extra[1:]
		}
	}
	r.slots = append(r.slots, extra...)
	return r, r.checkBugs()
}

// prepare returns the deployment's series for the options of a soak.
func (d deployment) prepare(o runspec.Options) (*Series, error) {
	o.System, o.Engine = d.system, d.engine
	s := &Series{Series: pick.Series{Options: o, Cluster: history.Simulated}}
	if err := s.complete(); err != nil {
		return nil, err
	}
	s.Options.Swarm = true
	return s, s.Options.FillForSimulation()
}

// checkBugs returns an error if no deployment has one of the planted bugs.
func (r *Rounds) checkBugs() error {
	var known []string
	for _, system := range runspec.ReferenceSystems {
		known = lists.AddOnce(known, bugsOf(system)...)
	}
	for _, bug := range r.bugs {
		if err := usage.OneOf("--bug", bug, known); err != nil {
			return err
		}
	}
	return nil
}

func bugsOf(system string) []string {
	s, _ := runspec.FindSystem(system, "") // it is built in
	return lists.Map(s.Bugs(), func(b harness.Bug) string { return b.Name })
}

// Len returns the number of runs in a round.
func (r *Rounds) Len() int { return len(r.slots) }

// slotOf returns the slot of run number n, and its round, from 0.
func (r *Rounds) slotOf(n int) (slot, int) { return r.slots[(n-1)%r.Len()], (n - 1) / r.Len() }

// searchTime is the longest main phase of a run that has the style of a search.
const searchTime = 15 * time.Second

// Run returns run number n, from 1. Brief rounds alternate with rounds that have the styles of a
// search, in which every deployment gets all its workloads, faults and options.
func (r *Rounds) Run(n int) (Run, error) {
	at, round := r.slotOf(n)
	perRound := lists.Count(r.slots, func(other slot) bool { return other.series == at.series })
	turn := uint64(round/2*perRound + at.index)
	if round%2 == 1 && len(at.set) > 0 { // a search picks the options that suit its faults
		at.deployment, turn = deployment{system: at.system}, uint64(n)
	}
	return r.run(at, fmt.Sprint(round%2, "/", turn), func(s pick.Series, seed int64) (runspec.Options, string) {
		switch {
		case round%2 == 1:
			if !s.Options.Fixed.Time {
				s.Options.Time = searchTime
			}
			return s.Run(turn, seed)
		case at.series == r.plain:
			return s.Brief(turn, seed)
		case at.String() == stormy.String():
			return s.Storm(at.workloads[at.index], turn, seed)
		}
		return s.Broad(at.workloads[at.index], turn, seed)
	})
}

// again returns a further attempt, from 1, at the deployment and the workload of run number n. A
// deployment with few runs first gets the same style again. Any other attempt has mild faults.
func (r *Rounds) again(n int, workload string, attempt int) (Run, error) {
	at, round := r.slotOf(n)
	return r.run(at, fmt.Sprint("again/", round, "/", attempt), func(s pick.Series, seed int64) (runspec.Options, string) {
		if attempt == 1 && at.series != r.plain {
			return s.Broad(workload, uint64(at.index), seed)
		}
		return s.Mild(workload, attempt, seed)
	})
}

// idleCommit is how long an idle leader waits before it announces a commit. In the simulation, a
// shorter time only costs messages.
const idleCommit = "50ms"

// run returns the run in a slot, with the options that choose returns. Its seed follows from id.
func (r *Rounds) run(at slot, id string, choose func(pick.Series, int64) (runspec.Options, string)) (Run, error) {
	s := *at.series
	s.Options.Set = map[string]string{"commit-timeout": idleCommit}
	maps.Copy(s.Options.Set, at.series.Options.Set)
	maps.Copy(s.Options.Set, at.set)
	seed := history.Rand(s.Options.Seed, fmt.Sprintf("soak/%s/%d/%s", at.deployment, at.index, id)).Uint32()
	o, style := choose(s.Series, int64(seed))
	o.Bugs = lists.Filter(r.bugs, func(bug string) bool { return slices.Contains(bugsOf(at.system), bug) })
	run, err := s.describe(o, style)
	run.Deployment = at.deployment.String()
	run.PicksPoints = false // or it would get those of earlier runs
	return run, err
}
