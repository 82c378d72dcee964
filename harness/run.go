package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/internal/idle"
	"rift/harness/internal/samples"
	"rift/harness/internal/script"
	"rift/harness/internal/sparetime"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/sched"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/history/masked"
	"rift/nemesis"
)

// tearDownTime is the time limit for tearing a cluster down.
const tearDownTime = 60 * time.Second

// Spec describes a run for [Run].
type Spec struct {
	Test history.Test  // what to test
	Plan history.Plan  // the faults to inject
	Main gen.Generator // the operations of the main phase, which ends at Test.Time
	// Final returns the final reads, given the keys that were used. It may be nil.
	Final   func(keys []string) gen.Generator
	System  System
	Hosts   Hosts
	Tag     string // marks everything that the run creates on the machine; see [Claim]
	Dir     string // the run directory, from history.Create
	Log     *slog.Logger
	Heal    time.Duration  // time limit for healing one fault; 0 means 30 seconds
	Observe func(s Status) // called twice a second during the run; may be nil
	// Known holds the crash points that earlier runs have seen and tried. Faults that wait for a
	// crash point prefer the others. It may be nil.
	Known history.CrashPoints
	// Updates, if not nil, completes the spec during the run.
	Updates Updates
	// LoadFirst means that Updates.Load is called before the set-up, which then can have faults.
	LoadFirst bool
	// Secrets masks what the run writes to Dir. It may be nil.
	Secrets *secret.Redactor
}

// Status is the progress of a run.
type Status struct {
	Phase          string
	Elapsed, Left  time.Duration // in the phase; Left is 0 if the phase has no fixed length
	OK, Fail, Info int64
	Faults         []history.PlannedFault // the active ones
	Leader         string
}

// run is the state of a run in progress.
type run struct {
	Spec
	record    *Recorder
	cluster   *Cluster
	driver    *driver
	faults    *nemesis.Runner
	failovers *failovers
	watcher   *watcher
	phase     phaseClock
	sim       simulator     // nil if the nodes are real
	loaded    time.Duration // when the main phase's load began
	left      gen.Generator // the operations left after the main phase
	backups   backups
	sample    *keySample // nil on real nodes
	scripts   []script.Script
	scratch   string // see scratchDir; empty until a script needs it
	recovered bool   // the system served again after the faults

	oomKills  uint64            // on this machine, before the run
	restarted []history.Restart // nodes that had exited by themselves, and were started again
	spare     []time.Duration   // see history.Recovery
	// when the system did not recover between faults, after which they no longer wait for it
	stuck   time.Duration
	stalled bool        // a replica has failed to catch up, so the run no longer waits for that
	decided atomic.Bool // the main phase has shown a failure, which further faults could only hide
}

// ErrNotHealed reports that a run stopped because a fault could not be healed. Its history can
// still be checked.
var ErrNotHealed = errors.New("the run stopped because a fault could not be healed")

// ErrInterrupted reports that a run was stopped early. Its history can still be checked.
var ErrInterrupted = errors.New("the run was interrupted")

// Run runs a test and records it in s.Dir. It always cleans up: it heals the faults, and then
// removes the hosts. If the context ends early, Run keeps what it has recorded and returns
// [ErrInterrupted]. Any other error explains why the test could not be run; a system that
// misbehaves is not an error.
func Run(ctx context.Context, s Spec) (err error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)()
	ctx = secret.NewContext(ctx, s.Secrets)
	direct, _ := s.Hosts.(directAppender)
	record, err := newRecorder(s.Dir, sched.Stopwatch(ctx), direct, s.Secrets)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, record.Close()) }()
	r := newRun(s, record)
	defer func() { err = errors.Join(err, os.RemoveAll(r.scratch)) }()
	if r.cluster.virtual() {
		ctx = sparetime.Virtual(ctx)
	}
	r.followSupervisor()
	r.cluster.recordExits()
	defer func() {
		down, cancel := sched.WithTimeout(context.WithoutCancel(ctx), tearDownTime)
		defer cancel()
		if closed := r.cluster.tearDown(down); closed != nil {
			err = errors.Join(err, fmt.Errorf("tear down the cluster: %w; run `rift cleanup`", closed))
		}
	}()
	defer func() { err = errors.Join(err, r.savePoints(), r.saveRequests(), r.saveStorage(ctx), r.saveNarrowed()) }()
	stop := r.report()
	defer stop()
	ctx, lost := untilLost(ctx, s.Hosts)
	defer func() { err = cmp.Or(lost(), err) }()
	if err := r.load(ctx, true); err != nil {
		return r.interrupted(ctx, err)
	}
	if err := r.setUp(ctx); errors.As(err, new(neverFormed)) {
		r.describe()
		return r.saveTest()
	} else if err != nil {
		return r.interrupted(ctx, err)
	}
	if err := r.load(ctx, false); err != nil {
		return r.interrupted(ctx, err)
	}
	return r.interrupted(ctx, r.phases(ctx))
}

func newRun(s Spec, record *Recorder) *run {
	s.System = systemFor(s.System, s.Test)
	s.Test.Roles, s.Test.Groups = RolesOf(s.System, s.Test), GroupsOf(s.System, s.Test)
	s.Test.Design = TraitsOf(s.System).Design
	c := &Cluster{hosts: s.Hosts, system: s.System, test: s.Test, tag: s.Tag, dir: s.Dir, log: s.Log, record: record}
	if s.Test.KeepQuorum {
		c.keepQuorum()
	}
	r := &run{
		Spec: s, record: record, cluster: c, oomKills: sparetime.OOMKills(),
		driver: &driver{
			opTimeout: time.Duration(s.Test.OpTimeout),
			record:    record.Append, now: record.Now, exchange: record.exchange, requests: &c.requests,
			secrets: exchange.RedactorFor(s.System, s.Test),
		},
		faults:  &nemesis.Runner{Cluster: c, Record: record, Log: s.Log, HealTime: s.Heal},
		watcher: &watcher{cluster: c, record: record},
		phase:   phaseClock{record: record},
	}
	// In the simulation, the test gets its workload only after the set-up.
	r.driver.open = func(ctx context.Context, n Node) (Client, error) { return c.system.Open(ctx, n, r.Test) }
	c.firstStart = r.startUnderFaults
	r.driver.binder, _ = s.System.(binder)
	r.configureFaults()
	if b, ok := s.System.(Restorable); ok && b.CanRestore() {
		r.driver.backUp = r.backUp
	}
	if sim, ok := s.Hosts.(simulator); ok {
		r.sim, r.phase.endedEarly = sim, sim.EndedEarly
		c.original, c.system = s.System, sim.Connect()
	}
	if v, ok := s.Hosts.(virtualHosts); ok {
		v.Attach(c, r.faults, record)
	}
	return r
}

// configureFaults applies the spec to the fault runner.
func (r *run) configureFaults() {
	f, t := r.faults, r.Test
	f.Seed, f.Branch, f.Known, f.Pausable = t.Seed, t.Branch, r.Known, t.Workload == history.TemplatesWorkload
	r.failovers = newFailovers(r)
	if f.Failovers, f.Rest, f.Serial = r.failovers, nil, false; r.paced() {
		f.Rest, f.Serial = r.rest, t.Nodes <= nemesis.SmallCluster
	}
}

// interrupted turns the error of a run whose context has ended into ErrInterrupted, unless
// something else went wrong as well.
func (r *run) interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err())) {
		return ErrInterrupted
	}
	return err
}

func (r *run) setUp(ctx context.Context) error {
	if _, elsewhere := r.Hosts.(remoteHosts); !elsewhere && !r.cluster.virtual() {
		if err := r.require(nemesis.Here); err != nil {
			return r.suggestKinds(err)
		}
	}
	if err := checkOnKubernetes(r.Test, r.Plan.Faults); err != nil {
		return r.suggestKinds(err)
	}
	end := r.phase.begin(history.SetUpPhase, 0)
	limit := setupTimeOf(r.System) + r.startTime()
	ctx, cancel := sched.WithTimeout(ctx, limit)
	defer cancel()
	if err := r.cluster.Up(ctx); err != nil {
		if never := (neverFormed{}); errors.As(err, &never) {
			r.phase.save(history.Phase{Name: history.SetUpPhase, End: never.recovery.Start})
			r.phase.save(never.recovery)
			return err
		}
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("the nodes were not ready within the set-up time of %s: %w", limit, err)
		}
		end("failed: " + err.Error())
		return fmt.Errorf("set up the cluster: %w; the nodes' logs are in %s%s", err, filepath.Join(r.Dir, history.NodesDir), r.cluster.lastWords(ctx, err))
	}
	r.driver.nodes = r.cluster.serving(r.cluster.nodes)
	if len(r.cluster.All()) == 1 {
		r.driver.served = r.cluster.endOnlyRecovery
	}
	if r.sim != nil {
		r.sim.SyncDisks()
	} else if err := r.require(r.able); err != nil {
		end("failed: " + err.Error())
		return r.suggestKinds(err)
	}
	if err := r.cluster.readyVersions(ctx, r.Plan.Faults); err != nil {
		end("failed: " + err.Error())
		return err
	}
	r.describe()
	if v := loggedVersion(r.cluster.LogPath(r.driver.nodes[0].Name), TraitsOf(r.System).VersionLine); v != "" {
		r.Test.Subject["version"] = v
	}
	if d, ok := r.cluster.system.(Describer); ok {
		about, err := d.Describe(ctx, r.driver.nodes[0])
		if err != nil {
			end("failed: " + err.Error())
			return err
		}
		maps.Copy(r.Test.Subject, about)
	}
	if err := r.setUpScripts(ctx); err != nil {
		end("failed: " + err.Error())
		return err
	}
	end("")
	return r.saveTest()
}

// describe adds the facts about the hosts and the system's guarantees to the test.
func (r *run) describe() {
	if r.Test.Subject == nil {
		r.Test.Subject = make(map[string]string)
	}
	maps.Copy(r.Test.Subject, r.Hosts.Describe())
	r.Test.Launches = make(map[string]string)
	for node, l := range r.cluster.launches {
		r.Test.Launches[node] = commandLine(l, exchange.SecretsOf(r.System, r.Test))
	}
	Promise(r.System, &r.Test)
	traits := TraitsOf(r.System)
	r.Test.Invariants, r.Test.ViewFields = &traits.Invariants, traits.ViewFields
}

func (r *run) saveTest() error {
	return history.WriteJSON(filepath.Join(r.Dir, history.TestFile), masked.Test(r.Test, r.Secrets))
}

// save writes a file of JSON to the run directory.
func (r *run) save(name string, v any) error {
	return masked.WriteJSON(filepath.Join(r.Dir, name), v, r.Secrets)
}

// able returns an error if the running cluster does not support some faults. Those of a simulation
// have been checked before the run.
func (r *run) able(faults []history.PlannedFault) error {
	if r.cluster.virtual() {
		return nil
	}
	return nemesis.Able(faults, r.cluster)
}

// require returns an error if the planned faults cannot be injected. A swarm does without the kinds
// that cannot, since nobody asked for them, as long as others are left.
func (r *run) require(able func([]history.PlannedFault) error) error {
	failed := able(r.Plan.Faults)
	if failed == nil || !r.Test.Swarm {
		return failed
	}
	unable := maps.Clone(r.Test.Unable)
	if unable == nil {
		unable = make(map[string]string)
	}
	if err := r.withoutUnablePoints(able); err != nil {
		unable[nemesis.CrashPoints] = err.Error()
	}
	checked := make(map[string]bool)
	for _, f := range inPhase(r.Plan.Faults, "") {
		if checked[f.Kind] {
			continue
		}
		checked[f.Kind] = true
		if err := able(slices.DeleteFunc(slices.Clone(r.Plan.Faults), func(g history.PlannedFault) bool { return g.Kind != f.Kind })); err != nil {
			unable[f.Kind] = err.Error()
		}
	}
	left := slices.DeleteFunc(slices.Clone(r.Plan.Faults), func(f history.PlannedFault) bool { return f.Phase == "" && unable[f.Kind] != "" })
	if len(inPhase(left, "")) == 0 || able(left) != nil {
		return failed
	}
	r.Plan.Faults, r.Test.Unable = left, unable
	return history.WriteJSON(filepath.Join(r.Dir, history.PlanFile), r.Plan)
}

// suggestKinds adds advice to the error of a fault that cannot be injected.
func (r *run) suggestKinds(err error) error {
	if r.Test.Swarm {
		return fmt.Errorf("%w; choose other faults with --nemesis", err)
	}
	return err
}

// phases runs the phases after the set-up.
func (r *run) phases(ctx context.Context) error {
	var polling *idle.Pool
	if r.cluster.virtual() {
		ctx, polling = idle.With(ctx)
	}
	defer polling.Close()
	stopWatching := sched.Start(ctx, r.watch)
	defer stopWatching()
	storm := nemesis.HasStorm(r.Plan.Faults)
	r.cluster.onRestart(func(ctx context.Context, node string) {
		if r.faults.Restarted(ctx, node); storm {
			r.watcher.lookAtRestarted(ctx, node)
		}
	})
	ctx, stopScripts := context.WithCancel(ctx)
	defer stopScripts()
	if err := r.mainPhase(ctx); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := r.livenessPhase(ctx); err != nil {
		return err
	}
	if !r.recoverPhase(ctx) {
		return ctx.Err()
	}
	if err := r.finalPhase(ctx); err != nil {
		return err
	}
	stopWatching()
	r.lastViews(ctx)
	polling.Close()
	r.restorePhase(ctx)
	if r.sim != nil && ctx.Err() == nil {
		r.shutDownPhase(ctx, r.sim)
	}
	return r.record.Err()
}

// watch records the nodes' views until the context ends, and the clocks and metrics of real ones.
func (r *run) watch(ctx context.Context) {
	if nemesis.HasChains(r.Plan.Faults) {
		r.watcher.pace = r.Test.Pace.Fixed()
	}
	if nemesis.HasStorm(r.Plan.Faults) {
		r.watcher.storm = cmp.Or(r.Test.Pace.Fixed(), nemesis.ChainPace)
	}
	if !r.cluster.virtual() {
		defer sched.Start(ctx, func(ctx context.Context) { samples.WatchClocks(ctx, r.cluster, r.record) })()
		defer sched.Start(ctx, func(ctx context.Context) { samples.WatchMetrics(ctx, r.cluster, r.cluster.metrics(), r.record) })()
	}
	r.watcher.run(ctx)
}

// mainPhase drives clients and faults side by side for the test's time, until the replicas have
// diverged, or until the optional faults are used up. It returns when both have ended and every
// fault is healed.
func (r *run) mainPhase(ctx context.Context) error {
	length := time.Duration(r.Test.Time)
	end := r.phase.begin(history.MainPhase, length)
	breaking, stopFaults := context.WithCancel(ctx)
	defer stopFaults()
	driving, cancel := context.WithCancel(ctx)
	defer cancel()
	r.faults.Watch(r.Plan.Faults)
	stopHolds := r.cluster.allowHolds()
	r.loaded = r.record.Now()
	until := func() time.Duration { return length + r.faults.Delay() }
	over := r.optionalOver()
	// After a power failure, a sampled run does not wait for its open operations to time out.
	abandon := sync.OnceFunc(func() {
		sched.Go(driving, func() {
			sched.Sleep(driving, sampledPatience)
			cancel()
		})
	})
	load := untilEnd{g: withoutBacklog{g: r.Main, throttle: &r.driver.throttle}, end: func() time.Duration {
		if r.decided.Load() || over() {
			if r.sample.isUsed() && r.Test.Nodes == 1 {
				abandon()
			}
			return 0
		}
		return until()
	}}
	defer sched.Start(driving, func(ctx context.Context) {
		// Operations that are pending at the end have their own timeout. This deadline is for a
		// generator that never ends.
		defer cancel()
		left := func() time.Duration { return r.loaded + until() + 2*time.Duration(r.Test.OpTimeout) - r.record.Now() }
		for left() > 0 && sched.Sleep(ctx, left()) {
		}
	})()
	if r.Test.Recovery > 0 {
		defer sched.Start(driving, func(ctx context.Context) { r.spare = r.watchOutages(ctx) })()
	}
	if r.sim == nil {
		defer sched.Start(driving, func(ctx context.Context) {
			if r.compareRestarted(ctx) {
				r.decided.Store(true)
			}
		})()
	}
	var err error
	// If a heal fails, what the clients see is no longer due to the plan.
	healed := sched.Go(ctx, func() { err = r.runFaults(breaking, cancel) })
	stopScripts := r.startScripts(ctx)
	if len(r.scripts) > 0 {
		defer sched.Start(driving, r.supervise)()
	}
	if r.left = r.Main; r.Test.Workload == history.TemplatesWorkload { // its script is the load
		sched.Sleep(driving, length)
	} else {
		r.left = r.driver.driveSince(driving, r.loaded, load, r.Test.Concurrency).(untilEnd).g
	}
	r.faults.AwaitSibling(driving)
	stopScripts()
	stopHolds()
	cancel()
	end(interruption(ctx))
	end = r.phase.begin("heal", 0)
	stopFaults() // heals the faults that are still active
	sched.Join(ctx, healed)
	if err != nil {
		end("failed: " + err.Error())
		return r.healFailed(ctx, err)
	}
	end(interruption(ctx))
	return nil
}

// healFailed returns ErrNotHealed with its cause, and with what real faults left on the machine.
func (r *run) healFailed(ctx context.Context, err error) error {
	if r.cluster.virtual() {
		return fmt.Errorf("%w: %w", ErrNotHealed, err)
	}
	return r.notHealed(ctx, err)
}

// interruption returns the note for a phase during which the run was stopped, or "".
func interruption(ctx context.Context) string {
	if ctx.Err() != nil {
		return "interrupted"
	}
	return ""
}

// report calls Observe regularly, until stop is called.
func (r *run) report() (stop func()) {
	if r.Observe == nil {
		return func() {}
	}
	const every = 500 * time.Millisecond
	done, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				r.Observe(r.status())
			case <-done:
				return
			}
		}
	}()
	return func() {
		close(done)
		<-stopped
	}
}

func (r *run) status() Status {
	s := Status{
		OK: r.driver.counts.OK.Load(), Fail: r.driver.counts.Fail.Load(), Info: r.driver.counts.Info.Load(),
		Faults: r.faults.Active(), Leader: r.watcher.Leader(),
	}
	s.Phase, s.Elapsed, s.Left = r.phase.look(r.faults.Delay())
	return s
}

// CheckStore returns an error if runs cannot be written to the results directory.
func CheckStore(store string) error {
	if err := os.MkdirAll(store, 0o755); err != nil {
		return fmt.Errorf("cannot write to the results directory %q: %w; choose another with --store", store, err)
	}
	f, err := os.CreateTemp(store, ".probe-*")
	if err != nil {
		return fmt.Errorf("cannot write to the results directory %q: %w; choose another with --store", store, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}
