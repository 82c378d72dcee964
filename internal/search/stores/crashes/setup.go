package crashes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/history/faultclass"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/workloads"
)

// A Setup is one way to run the store.
type Setup struct {
	Name string

	options       runspec.Options
	differs       difference        // from the first setup
	rank          int               // added to those of its states
	quiet         time.Duration     // how long its recording leaves the store alone
	kinds         []string          // of kill, power, disk-error and restart
	names         map[string]string // of those kinds, or of the copies that take their place
	roles         []string          // the targets besides one node
	admin         []history.PlannedFault
	seeksRareWork bool // it differs from the first setup only in the size or the length of its load
	starts        bool // its first start can be crashed
	// killsOnly means that a power failure may lose writes, which would hide other losses.
	killsOnly bool

	requests bool     // its points are the requests between nodes
	ownNodes []string // those that run the user's own code
}

// branches reports whether the setup is for a [Brancher].
func (s Setup) branches() bool { return s.options.Engine == history.Native }

// HasRequests reports whether the setup's points are requests.
func (s Setup) HasRequests() bool { return s.requests }

// HasPeers reports whether the setup has several nodes.
func (s Setup) HasPeers() bool { return s.options.Nodes > 1 }

// maySample reports whether a run has a verdict although it reads back only some keys.
func (s Setup) maySample() bool {
	return !slices.Contains([]history.Feature{history.Queues, history.Logs}, runspec.FeatureOf(s.options.Workload))
}

// A difference decides which states a setup has at a point that another setup has too.
type difference int

const (
	inOptions difference = iota // none
	inDisk                      // those that depend on directory changes
	inSize                      // a crash of a node in each role
	inPast                      // the first crash at rare work, which may replace what an earlier recovery has written
)

// How long a recording waits for the store's periodic work. The last one waits longer.
const (
	usualQuiet = 5 * time.Second
	longQuiet  = 30 * time.Second
)

// idleRate limits the operations per second of the long recording, in the simulation.
const idleRate = 40

// largeValues ends the name of the setup that has those.
const largeValues = ", large values"

// Setups returns the ways to run the store of a soak, the most important first. o holds the soak's
// options, and only means that it does nothing but try crash states. It returns none if the faults
// of the soak include no crash on a lossy disk.
func Setups(o runspec.Options, allowed []string, cluster string, only bool) ([]Setup, error) {
	system, err := runspec.FindSystem(o.System, o.Program)
	if err != nil {
		return nil, err
	}
	if allowed = withoutApplications(allowed, system, o, only); len(allowed) == 0 {
		return nil, nil
	}
	b := builder{system: system, user: o, cluster: cluster, only: only}
	sizes, disks, names := []int{o.Nodes}, o.CrashDisks(system), pickWorkloads(allowed)
	if !o.Fixed.Nodes {
		sizes = o.WithWorkload(names[0]).CrashSizes(system)
	}
	base := b.options(names[0], sizes[0], disks[0])
	if b.add(base, inOptions, "", usualQuiet); len(b.setups) == 0 {
		return nil, nil
	}
	for _, size := range sizes[1:] {
		b.add(b.options(names[0], size, disks[0]), inSize, "", usualQuiet)
	}
	for _, name := range names[1:] {
		b.add(b.options(name, sizes[0], disks[0]), inOptions, "", usualQuiet)
	}
	for _, disk := range disks[1:] {
		b.add(b.options(names[0], sizes[0], disk), inDisk, "", usualQuiet)
	}
	for _, other := range base.Alternatives(system, o.Set) {
		other = b.fitted(other)
		if changes := changed(base.Set, other.Set); changes != "" {
			b.add(other, inOptions, changes, usualQuiet)
		}
	}
	if b.setups[0].branches() { // a run on real nodes has many crashes anyway
		b.add(base, inPast, ", after a crash", usualQuiet)
	}
	// Work that waits for a size, such as a flush, then comes after a tenth of the operations.
	if runspec.FeatureOf(base.Workload) == history.LargeValues && o.Set[workloads.MixOption] == "" {
		bulk := base
		bulk.Set = maps.Clone(base.Set)
		bulk.Set[workloads.MixOption] = workloads.BulkMix
		b.add(bulk, inOptions, largeValues, usualQuiet)
	}
	if b.setups[0].branches() && !o.Fixed.Rate { // it waits for timers, and only operations cost time
		base.Rate = min(base.Rate, idleRate)
	}
	b.add(base, inOptions, ", for "+longQuiet.String(), longQuiet)
	return b.setups, nil
}

// pickWorkloads returns those of some workloads that notice any one lost write, and each store data
// in another way. If there are none, it returns one that stands in for them.
func pickWorkloads(names []string) []string {
	if picked := runspec.Testing(names, history.WritesSurvive, history.LargeValues, history.Sets, history.Queues); len(picked) > 0 {
		return picked
	}
	return append(runspec.Testing(names, history.WritesSurvive, history.Lists, history.Registers, history.Logs), names...)[:1]
}

// changed lists the options that have another value in after: ", journal=wal, the default limit".
func changed(before, after map[string]string) string {
	var list strings.Builder
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch after[name] {
		case before[name]:
		case "":
			fmt.Fprintf(&list, ", the default %s", name)
		default:
			fmt.Fprintf(&list, ", %s=%s", name, after[name])
		}
	}
	return list.String()
}

// A builder collects the setups of one soak.
type builder struct {
	system  harness.System
	user    runspec.Options
	cluster string
	only    bool // see Setups
	setups  []Setup
}

func (b *builder) options(workload string, nodes int, disk string) runspec.Options {
	o := b.user.WithWorkload(workload)
	o.Nodes, o.Disk, o.Nemesis, o.Swarm, o.Liveness = nodes, disk, nil, false, 0
	return b.fitted(o.ForCrashes(b.system))
}

// fitted returns the options without those that do not fit a crash test.
func (b *builder) fitted(o runspec.Options) runspec.Options {
	o.Nemesis = []string{power}
	o = o.WithoutUnfit(b.user.Set, b.cluster)
	o.Nemesis = nil
	return o
}

// add adds a setup, unless its options are invalid or allow no crash.
func (b *builder) add(o runspec.Options, differs difference, suffix string, quiet time.Duration) {
	swarm := o
	swarm.Swarm = true
	spec, err := runspec.New(swarm)
	if err != nil || !slices.Contains(spec.Test.Nemesis, nemesis.CrashPoints) {
		return
	}
	s := Setup{
		Name:    fmt.Sprintf("%s on %s with %s%s", o.Workload, plural.Count(o.Nodes, "node"), o.Disk, suffix),
		options: o, differs: differs, rank: min(len(b.setups), 1), quiet: quiet, starts: spec.ResumesFirstStart(),
	}
	s.seeksRareWork = s.branches() && len(b.setups) > 0 && (quiet == longQuiet || suffix == largeValues)
	switch {
	case quiet == longQuiet:
		s.rank = lastRank
	case differs == inDisk && slices.ContainsFunc(b.setups, func(other Setup) bool { return other.differs == inDisk }):
		s.rank++ // the disk that differs most from the default can leave most of its states too
	}
	s.chooseFaults(spec, b.user.Nemesis)
	s.killsOnly = !b.only && slices.Contains(s.kinds, kill) && runspec.Unpromised(b.system, spec.Test.Options).Has(faultclass.Power)
	if differs == inDisk && s.killsOnly {
		return
	}
	if s.crash().Kind != "" && !slices.ContainsFunc(b.setups, func(other Setup) bool { return other.Name == s.Name }) {
		b.setups = append(b.setups, s)
	}
}

// chooseFaults keeps those of a swarm's faults that the setup can use, and that the user wants.
func (s *Setup) chooseFaults(swarm runspec.Spec, choices []string) {
	named := func(kind string) bool {
		return slices.ContainsFunc(choices, func(c string) bool { name, _, _ := strings.Cut(c, ":"); return name == kind })
	}
	usable := []string{kill, power, diskError}
	all := len(choices) == 0 || named(nemesis.CrashPoints) && !slices.ContainsFunc(usable, named)
	s.names = make(map[string]string)
	for _, kind := range swarm.Test.Nemesis {
		switch base := nemesis.BaseOf(kind); {
		case (slices.Contains(usable, base) || base == restart) && (all || named(kind)) && s.names[base] == "":
			s.kinds, s.names[base] = append(s.kinds, base), kind
		case nemesis.Admin(kind) && (len(choices) == 0 || named(kind)):
			k, _ := nemesis.Find(kind) // a swarm has only known ones
			if swarm.CanAim(kind, k.Targets[0]) {
				s.admin = append(s.admin, history.PlannedFault{Kind: kind, Target: k.Targets[0]})
			}
		}
	}
	for _, target := range []string{nemesis.All, nemesis.Leader, followers} {
		several := target != nemesis.Leader
		if s.options.Nodes > 1 && !(several && swarm.Test.KeepQuorum) && swarm.CanAim(s.crash().Kind, target) {
			s.roles = append(s.roles, target)
		}
	}
}

// withoutApplications returns the workloads without test templates, whose few commands cannot show
// a single lost write. An application's own operations stay only if the user has asked for crash
// states: its database writes the files, and its own mistakes are elsewhere.
func withoutApplications(workloads []string, s harness.System, o runspec.Options, only bool) []string {
	application := len(harness.RolesOf(s, history.Test{Nodes: o.Nodes})) > 0 && !only
	return slices.DeleteFunc(slices.Clone(workloads), func(w string) bool {
		return w == history.TemplatesWorkload || w == history.OwnWorkload && application
	})
}
