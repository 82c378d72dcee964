package runspec

import (
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/txn"
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
	"rift/workloads"
)

// Limits on the size of a test.
const (
	MaxNodes   = 9
	MaxClients = 1000
)

// Options describe a test as the user asked for it. They correspond to the flags of rift run, whose
// help explains them.
type Options struct {
	Name         string // empty: the workload's
	System       string
	Exec         *history.Exec // the command under test, in place of System; may be nil
	Program      string        // --bin
	Workload     string
	Nemesis      []string
	Plan         string              // contents of --plan
	Written      string              // see history.Test
	Ops          []history.TimedOp   // replace the generated operations of the main phase
	Holds        []string            // see history.Test
	KnownPoints  history.CrashPoints // see history.Test
	Swarm        bool
	KeepQuorum   bool
	Promises     string                     // --consistency-model; empty: what the system states
	Model        map[string]string          // --model-arg; extends the system file's
	Pace         history.Pace               // empty: from the system file, or auto
	Upgrade      string                     // for the upgrade fault; empty: the system's, if any
	UpgradeFrom  string                     // see [history.Test]
	Versions     map[string]history.Program // likewise, of an earlier run
	Liveness     time.Duration
	Disk         string // empty: AutoDisk
	DurableAfter time.Duration
	Bugs         []string
	Time         time.Duration
	OpTimeout    time.Duration
	Nodes        int
	Spares       int
	Concurrency  string // a number, or clients per node such as 3n
	Rate         float64
	Clump        time.Duration
	Seed         int64
	Set          map[string]string
	Engine       string // history.Native, or else empty
	Date         Date
	Fixed        Fixed

	// DefaultOpTimeout means that OpTimeout was not set explicitly, so a workload may raise it.
	DefaultOpTimeout bool
	// clientsUnset means that Concurrency was not set explicitly, so a single node may get more.
	clientsUnset bool
	cached       cachedSystem
}

// A cachedSystem is the result of [FindSystem] for a name and a program.
type cachedSystem struct {
	name, program string
	system        harness.System
}

// CacheSystem reads the system once for the options and all their copies. A soak validates hundreds
// of options for each run that it picks. Their specs then share one system, and so must not be run.
func (o *Options) CacheSystem() (err error) {
	o.cached = cachedSystem{name: o.System, program: o.Program}
	o.cached.system, err = FindSystem(o.System, o.Program)
	return err
}

func (o Options) findSystem() (harness.System, error) {
	if c := o.cached; c.system != nil && c.name == o.System && c.program == o.Program {
		return c.system, nil
	}
	return FindSystem(o.System, o.Program)
}

// Fixed says which options must keep their values. The others may give way to the defaults of a
// system, or vary between the runs of a search.
type Fixed struct {
	Workload, Time, Nodes, Spares, Clients, Rate, Clump, OpTimeout, Disk, DurableAfter, KeepQuorum bool
}

// FillForSystem applies the system's defaults to the options that are not fixed. If the system does
// not support the default workload, it selects the first one that it does.
func (o *Options) FillForSystem() error {
	s, err := o.findSystem()
	if err != nil {
		return err
	}
	if sized, ok := s.(harness.Sized); ok && !o.Fixed.Nodes {
		o.Nodes = sized.Size(o.Set)
	} else if !o.Fixed.Nodes {
		o.Nodes = min(o.Nodes, harness.TraitsOf(s).MaxNodes)
	}
	if able := WorkloadsOf(s); !o.Fixed.Workload && len(able) > 0 && !slices.Contains(able, o.Workload) {
		o.Workload = able[0]
	}
	o.DefaultOpTimeout = !o.Fixed.OpTimeout
	// A plan or a list of operations was written for a run, which other clients would change.
	o.clientsUnset = !o.Fixed.Clients && o.Plan == "" && o.Ops == nil && variationsOf(s).Vary.Clients == nil
	c, ok := s.(*custom.System)
	if !ok {
		return nil
	}
	if len(WorkloadsOf(s)) == 0 {
		return usage.Errorf("no workload fits %s, since its client only has %s; add read and write, or add and list",
			s.Name(), strings.Join(s.Functions(), ", "))
	}
	if !o.Fixed.Nodes {
		o.Nodes = c.Nodes()
	}
	if able := WorkloadsOf(s); !o.Fixed.Workload && c.File().HasOwnWorkload() {
		o.Workload = able[slices.IndexFunc(able, IsOwn)]
	}
	for _, own := range c.File().Options {
		if own.Vary == nil && workloads.HasOption(own.Name) {
			o.Set = merged(map[string]string{own.Name: own.Default}, o.Set)
		}
	}
	if timeout := c.File().OpTimeout; timeout > 0 && !o.Fixed.OpTimeout {
		o.OpTimeout, o.DefaultOpTimeout = timeout, false
	}
	return nil
}

// ShortTime is the main phase of a soak's short runs, if that suits the system.
const ShortTime = 20 * time.Second

// FittingTime returns the shortest main phase that suits the system. A store that may take seconds
// for an operation takes as long to replace a leader, and one fault would use up a shorter run.
func (o Options) FittingTime() time.Duration {
	const timeouts, longest = 12, time.Minute
	return min(timeouts*o.OpTimeout, longest)
}

// FillForBug selects the workload, options and faults that expose a single planted bug, unless the
// user chose others.
func (o *Options) FillForBug() {
	sys, err := o.findSystem()
	if err != nil || len(o.Bugs) != 1 {
		return // New reports what is wrong
	}
	i := slices.IndexFunc(sys.Bugs(), func(b harness.Bug) bool { return b.Name == o.Bugs[0] })
	if i < 0 {
		return
	}
	b := sys.Bugs()[i]
	if !o.Fixed.Workload {
		o.Workload = b.Workload
	}
	if o.Workload == b.Workload {
		o.Set = merged(b.Options, o.Set)
	}
	if len(o.Nemesis) == 0 && o.Plan == "" && !o.Swarm {
		o.Nemesis, o.Plan = b.Nemesis, b.Plan
	}
}

// NoFaults is the value of --nemesis for a run without faults.
const NoFaults = "none"

// dropFaults applies --nemesis none, which also turns off --swarm.
func (o *Options) dropFaults() error {
	switch {
	case !slices.Contains(o.Nemesis, NoFaults):
	case len(o.Nemesis) > 1:
		return usage.Errorf("invalid --nemesis %s: %s cannot be combined with faults", strings.Join(o.Nemesis, ","), NoFaults)
	case o.Plan != "":
		return usage.Errorf("--plan and --nemesis %s cannot be used together", NoFaults)
	default:
		o.Nemesis, o.Swarm = nil, false
	}
	return nil
}

// Fits returns an error if the system's options rule out a workload.
func (o Options) Fits(workload string, s harness.System) error {
	if sharded, ok := s.(harness.Sharded); ok {
		return sharded.Fits(workload, o.Set)
	}
	return nil
}

// checkNames checks that the system supports the workload, the bugs and the options.
func (o Options) checkNames(w workloads.Workload, s harness.System) error {
	for _, f := range w.Needs {
		switch {
		case slices.Contains(harness.FunctionsOf(s), f):
		case f == history.BackupFunction:
			return usage.Errorf("workload %s needs a way to back up and restore %s; see docs/guides/admin.md#backups", w.Name, s.Name())
		default:
			return usage.Errorf("workload %s needs the function %q, but the client of %s only has %s",
				w.Name, f, s.Name(), strings.Join(s.Functions(), ", "))
		}
	}
	if err := o.Fits(w.Name, s); err != nil {
		return usage.Errorf("--workload: %w", err)
	}
	for _, b := range o.Bugs {
		if _, err := usage.Find("--bug", b, s.Bugs(), func(b harness.Bug) string { return b.Name }); err != nil {
			return err
		}
	}
	return checkSet(o.Set, OptionsOf(w, s))
}

// checkNumbers validates the durations and counts, and returns the number of clients.
func (o Options) checkNumbers() (clients int, err error) {
	switch {
	case o.Time <= 0:
		return 0, usage.Errorf("invalid --time %s: must be positive", o.Time)
	case o.OpTimeout <= 0:
		return 0, usage.Errorf("invalid --op-timeout %s: must be positive", o.OpTimeout)
	case o.Liveness < 0:
		return 0, usage.Errorf("invalid --liveness %s: must be positive, or 0 to skip the phase", o.Liveness)
	case !(o.Rate >= 0) || math.IsInf(o.Rate, 1):
		return 0, usage.Errorf("invalid --rate %g: must be positive, or 0 for no limit", o.Rate)
	case o.Clump < 0 || o.Clump > o.Time:
		return 0, usage.Errorf("invalid --clump %s: must be from 0 to --time", o.Clump)
	}
	number, perNode := strings.CutSuffix(o.Concurrency, "n")
	clients, err = strconv.Atoi(number)
	if perNode {
		clients *= o.Nodes
	}
	if perNode && o.Nodes == 1 && o.clientsUnset {
		clients = max(clients, minClients)
	}
	if err != nil || clients < 1 || clients > MaxClients {
		return 0, usage.Errorf("invalid --concurrency %q: must be 1 to %d clients, as a number or per node, such as 3n", o.Concurrency, MaxClients)
	}
	return clients, nil
}

// checkOps rejects operations with an unknown client or function.
func checkOps(ops []history.TimedOp, clients int, s harness.System) error {
	for i, op := range ops {
		if op.Client >= clients {
			return usage.Errorf("invalid --ops: operation %d uses client %d, but the clients are 0 to %d; raise --concurrency", i+1, op.Client, clients-1)
		}
		if f := fileOf(s); !slices.Contains(harness.FunctionsOf(s), op.F) && !slices.Contains(f.OperationNames(), op.F) && f.Templates == "" {
			return usage.Errorf("invalid --ops: operation %d uses the function %q, but the client of %s only has %s", i+1, op.F, s.Name(), strings.Join(FunctionNames(s), ", "))
		}
	}
	return nil
}

func checkProgram(path string) error {
	if path == "" {
		return nil
	}
	if _, err := os.Stat(path); err != nil {
		return usage.Errorf("--bin: %w", err)
	}
	if err := systemfile.CheckScript(path); err != nil {
		return usage.Errorf("--bin: cannot run %s: %w", path, err)
	}
	return nil
}

// OptionsOf lists the options that a workload and a system take with --set.
func OptionsOf(w workloads.Workload, s harness.System) []history.Option {
	return slices.Concat(w.Options, harness.TraitsOf(s).Options)
}

// checkSet rejects unknown options and invalid values, which would otherwise be silently ignored.
func checkSet(given map[string]string, known []history.Option) error {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if len(known) == 0 {
			return usage.Errorf("invalid --set %q: neither the workload nor the system has options", name)
		}
		o, err := usage.Find("--set", name, known, func(o history.Option) string { return o.Name })
		if err != nil {
			return err
		}
		if len(o.Allowed) > 0 {
			if err := usage.OneOf("--set "+name, given[name], o.Allowed); err != nil {
				return err
			}
		}
	}
	return nil
}

// FindBugs returns the system's bugs that are named with --only, or all if none is.
func FindBugs(s harness.System, only []string) ([]harness.Bug, error) {
	for _, name := range only {
		if _, err := usage.Find("--only", name, s.Bugs(), func(b harness.Bug) string { return b.Name }); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(s.Bugs(), func(b harness.Bug) bool { return len(only) > 0 && !slices.Contains(only, b.Name) }), nil
}

// BugFaults briefly describes the faults that expose a bug.
func BugFaults(b harness.Bug) string {
	if b.Plan != "" {
		return "a custom plan"
	}
	return strings.Join(b.Nemesis, ",")
}

// checkSize checks the numbers of nodes and spares.
func (o Options) checkSize(s harness.System) error {
	limit := MaxNodes
	if sized, ok := s.(harness.Sized); ok {
		size := sized.Size(o.Set)
		if o.Nodes != size {
			return usage.Errorf("invalid --nodes %d: must be %d, because the options of %s determine its size; see `rift list %[3]s`", o.Nodes, size, s.Name())
		}
		limit = max(limit, size)
	}
	switch {
	case o.Nodes < 1 || o.Nodes > limit:
		return usage.Errorf("invalid --nodes %d: must be 1 to %d", o.Nodes, limit)
	case o.Spares < 0 || o.Nodes+o.Spares > limit:
		return usage.Errorf("invalid --spares %d: must be 0 to %d with --nodes %d", o.Spares, limit-o.Nodes, o.Nodes)
	}
	return nil
}

// FindLevel returns the canonical name of the consistency model that w is to be checked against. An
// empty name returns an empty result.
func FindLevel(name string, w workloads.Workload) (string, error) {
	if name == "" {
		return "", nil
	}
	if !hasTransactions(w) {
		return "", usage.Errorf("--consistency-model %s needs a transactional workload, and %s has no transactions", name, w.Name)
	}
	m, err := txn.ParseModel(name)
	if err != nil {
		return "", usage.OneOf("--consistency-model", name, Levels())
	}
	return string(m), nil
}

// hasTransactions reports whether w is checked against an isolation level.
func hasTransactions(w workloads.Workload) bool {
	return slices.ContainsFunc(w.Checkers(), func(c checker.Named) bool {
		_, is := c.Checker.(txn.Checker)
		return is
	})
}

// Levels returns the names of the isolation levels.
func Levels() []string {
	return lists.Strings(txn.Models())
}
