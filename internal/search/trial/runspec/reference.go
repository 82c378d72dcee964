package runspec

import (
	"maps"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/search/trial/goclient"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// ReferenceSystems lists the deployments of the reference node, the plain one first.
var ReferenceSystems = []string{"node", "node-gateway", "sharded", "node-etcd", "node-go"}

func init() { system.All = append(system.All, goclient.New) }

// referenceVary is what a system file would state for the reference node. The options that weaken
// its reads are left out. An option that lists its default too is picked less often.
var referenceVary = systemfile.File{
	Vary: systemfile.Vary{Nodes: systemfile.Values{"1", "3", "3"}, Disk: systemfile.Values{"ext4", "xfs", "btrfs"}},
	Options: []systemfile.Option{
		{Name: "transactions", Vary: systemfile.Values{"optimistic"}},
		{Name: "locks", Vary: systemfile.Values{"lease"}},
		{Name: "sessions", Vary: systemfile.Values{"yes"}},
		{Name: "snapshot-threshold", Vary: systemfile.Values{"20..400"}},
		{Name: "trailing-logs", Vary: systemfile.Values{"10..200"}},
		{Name: "storage", Vary: systemfile.Values{"disk", "lsm"}},
		{Name: "commit-timeout", Vary: systemfile.Values{"2ms..50ms"}},
		{Name: "restore", Vary: systemfile.Values{"via-etcd"}},
		{Name: "auth", Vary: systemfile.Values{"yes", "no"}},
		{Name: "tls", Vary: systemfile.Values{"yes", "no"}},
		{Name: "encryption", Vary: systemfile.Values{"yes", "no"}},
		{Name: "audit", Vary: systemfile.Values{"yes", "no"}},
		{Name: "log-store", Vary: systemfile.Values{"boltdb", "wal"}},
		{Name: "placement", Vary: systemfile.Values{"ring"}},
		{Name: "balance", Vary: systemfile.Values{"yes"}},
	},
}

// needFiles lists the reference node's options that give it files.
var needFiles = []string{"tls", "encryption", "audit"}

func isReference(s harness.System) bool {
	return slices.Contains(ReferenceSystems, s.Name()) && fileOf(s).Name == ""
}

// variationsOf returns the file that says what may vary in a system.
func variationsOf(s harness.System) systemfile.File {
	if !isReference(s) {
		return fileOf(s)
	}
	f, has := referenceVary, harness.TraitsOf(s).Options
	f.Options = slices.DeleteFunc(slices.Clone(f.Options), func(o systemfile.Option) bool {
		return !slices.ContainsFunc(has, func(own history.Option) bool { return own.Name == o.Name })
	})
	if _, sized := s.(harness.Sized); sized {
		f.Vary.Nodes = nil
	}
	return f
}

// WithoutUnfit returns the options without those picked for the reference node that have no effect,
// or do not fit the workload, the faults or the kind of cluster. Those in given stay.
func (o Options) WithoutUnfit(given map[string]string, cluster string) Options {
	s, err := o.findSystem()
	if err != nil || !isReference(s) || cluster == history.Simulated && o.Engine != history.Native {
		return o
	}
	o.Set = maps.Clone(o.Set)
	drop := func(names ...string) {
		maps.DeleteFunc(o.Set, func(name, _ string) bool { return slices.Contains(names, name) && given[name] == "" })
	}
	options := harness.TraitsOf(s).Options
	for _, option := range options {
		if option.Allowed != nil && o.Set[option.Name] == option.Usual {
			drop(option.Name)
		}
	}
	if w, _ := FindWorkload(o.Workload); !slices.Contains(w.Needs, history.BackupFunction) {
		drop("restore")
	}
	hasAuth := slices.ContainsFunc(options, func(option history.Option) bool { return option.Name == "auth" })
	if hasAuth && o.Set["restore"] != "" && given["restore"] == "" && given["auth"] == "" {
		o.Set["auth"] = "yes" // so that users and roles are converted too
	}
	if o.Fits(o.Workload, s) != nil {
		drop("placement", "balance")
	}
	if cluster == history.Kubernetes {
		drop(needFiles...)
	}
	// A failed write may corrupt a bbolt file; see docs/node/data.md.
	safe := append(nemesis.Harmless(), "power", "reshard")
	if spec, err := New(o); err != nil || slices.ContainsFunc(spec.Faults(), func(f history.PlannedFault) bool { return !slices.Contains(safe, f.Kind) }) {
		drop("log-store")
	}
	return o
}

// WithoutCostly returns the options without the settings that multiply the cost of simulating the
// reference node: held threads, and the options that need files. Those in given stay.
func (o Options) WithoutCostly(given map[string]string) Options {
	if o.Engine == history.Native {
		o.Holds = []string{history.NoHolds}
	}
	o.Set = maps.Clone(o.Set)
	maps.DeleteFunc(o.Set, func(name, _ string) bool { return slices.Contains(needFiles, name) && given[name] == "" })
	return o
}

// clientOptions lists the options that change how the reference node's clients use it.
var clientOptions = []string{"sessions", "locks", "transactions", "auth"}

// clientSet returns random settings of the reference node's client for a seed. Its reads are only
// as strong as the workload needs.
func clientSet(seed int64, s harness.System, workload string) map[string]string {
	set := VarySet(seed, s, nil)
	maps.DeleteFunc(set, func(name, value string) bool { return !slices.Contains(clientOptions, name) || value == "no" })
	if workload == "stale-bound" {
		set["consistency"] = "max-stale"
	}
	return set
}

// VaryWasm is like [Options.Vary] for WebAssembly nodes, which have fewer settings.
func (o Options) VaryWasm(s harness.System) Options {
	r := history.Rand(o.Seed, "search/wasm")
	if o.Set = DrawSet(o.Seed, s, o.Set); r.IntN(2) == 0 && !o.Fixed.Spares && o.Nodes < MaxNodes {
		o.Spares = 1
	}
	if len(o.Bugs) > 0 { // a planted bug needs particular settings
		return o
	}
	if r.IntN(3) == 0 && !o.Fixed.OpTimeout { // long enough to wait for a new leader
		o.OpTimeout = max(o.OpTimeout, 3*time.Second)
	}
	if isReference(s) {
		return o.WithDefaults(clientSet(o.Seed, s, o.Workload))
	}
	return o
}
