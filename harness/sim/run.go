package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
)

// Timeouts of phases, and how often nodes are asked for their views, in virtual time.
const (
	setUpTime   = 60 * time.Second
	quiesceTime = 60 * time.Second
	finalTime   = 60 * time.Second
	finalOpTime = 30 * time.Second // timeout of one final read, which may list everything
	settleTime  = 5 * time.Second
	watchEvery  = time.Second
)

// Spec describes a simulated run.
type Spec struct {
	Test    history.Test
	Plan    history.Plan
	Main    gen.Generator
	Final   func(keys []string) gen.Generator // may be nil
	System  harness.Simulated
	Program *Program
	Dir     string // the run's folder, made by history.Create
	Early   Early  // may end the run at the first violation; zero: never
}

// run is a simulated run in progress.
type run struct {
	Spec
	world   *world
	cluster *cluster
	record  *harness.Recorder
	driver  *driver
	loaded  time.Duration // when the main phase's load began
	left    gen.Generator // the rest of the load, after the main phase
}

// Run makes a simulated run, and writes the same files as a real one. The same spec gives the same
// bytes. If the context ends early, the error is harness.ErrInterrupted, and the recorded part can
// be judged.
func Run(ctx context.Context, s Spec) (err error) {
	if err := able(s.Plan.Faults); err != nil {
		return err
	}
	s.Test.Roles, s.Test.Groups = harness.RolesOf(s.System, s.Test), harness.GroupsOf(s.System, s.Test)
	harness.Promise(s.System, &s.Test)
	if err := history.WriteJSON(filepath.Join(s.Dir, history.TestFile), s.Test); err != nil {
		return err
	}
	w := newWorld(ctx, s.Test.Seed, drawConditions(s.Test.Seed, s.Test.Nodes+s.Test.Spares))
	record, err := harness.NewRecorder(s.Dir, func() time.Duration { return w.now })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, record.Close()) }()
	logs, closeLogs := openLogs(s.Dir)
	defer func() { err = errors.Join(err, closeLogs()) }()
	c, err := newCluster(w, s, s.Early.watched(w, logs))
	if err != nil {
		return err
	}
	defer w.end()
	defer c.down()
	r := &run{Spec: s, world: w, cluster: c, record: record, driver: &driver{world: w, record: record, open: c.client, nodes: len(c.serving), known: make(map[string]bool)}}
	if err := r.phases(); err != nil && !errors.Is(err, errBroken) {
		if ctx.Err() != nil {
			return harness.ErrInterrupted
		}
		return err
	}
	return record.Err()
}

// openLogs returns a function that opens a node's log, and one that closes all logs.
func openLogs(dir string) (open func(node string) io.Writer, close func() error) {
	var files []*os.File
	open = func(node string) io.Writer {
		f, err := os.Create(filepath.Join(dir, history.NodesDir, node+".log"))
		if err != nil {
			return io.Discard
		}
		files = append(files, f)
		return f
	}
	return open, func() (err error) {
		for _, f := range files {
			err = errors.Join(err, f.Close())
		}
		return err
	}
}

func (r *run) phases() error {
	if err := r.phase("set-up", func() (string, error) { return "", r.cluster.up(setUpTime) }); err != nil {
		return fmt.Errorf("start the cluster: %w", err)
	}
	stop := r.watch()
	if err := r.phase(history.MainPhase, r.mainPhase); err != nil {
		return err
	}
	if within := time.Duration(r.Test.Liveness); within > 0 {
		if err := r.phase(history.LivenessPhase, func() (string, error) { return "", r.livenessPhase(within) }); err != nil {
			return err
		}
	}
	if err := r.recoverPhase(); err != nil {
		return err
	}
	if err := r.phase(history.FinalPhase, r.finalPhase); err != nil {
		return err
	}
	stop()
	if err := r.lastViews(); err != nil {
		return err
	}
	return r.phase(history.ShutDownPhase, r.shutDown)
}

// shutDown asks every node to shut down, as SIGTERM does, and waits until all have exited. No other
// phase tests a clean shutdown of all nodes.
func (r *run) shutDown() (string, error) {
	const limit = 30 * time.Second
	over := false
	r.world.after(limit, func() { over = true })
	for _, n := range r.cluster.All() {
		if p := r.cluster.machines[n.Name].process; p != nil {
			p.deliver(terminate)
		}
	}
	var running []string
	err := r.world.until(func() bool {
		running = slices.DeleteFunc(r.cluster.names(), func(node string) bool { return r.cluster.machines[node].process == nil })
		return over || len(running) == 0
	})
	if err != nil || len(running) == 0 {
		return "", err
	}
	return fmt.Sprintf("%v did not end within %s", running, limit), nil
}

// recoverPhase waits until the cluster serves again, and all nodes have the same data. In virtual
// time, no node waits for a processor, so all of the time counts.
func (r *run) recoverPhase() error {
	start, note := r.world.now, ""
	missing := r.cluster.up(quiesceTime)
	if err := r.world.ctx.Err(); err != nil {
		return err
	}
	back := &history.Recovery{Served: missing == nil, Took: r.world.now - start, Able: r.world.now - start}
	if missing != nil {
		note, back.Missing = missing.Error(), missing.Error()
		for _, n := range r.cluster.standing() {
			if r.cluster.machines[n.Name].process == nil {
				back.Down = append(back.Down, n.Name)
			}
		}
	} else if _, err := r.converge(); err != nil {
		return err
	}
	r.record.Phase(history.Phase{Name: history.QuiescePhase, Start: start, End: r.world.now, Note: note, Recovery: back})
	return nil
}

// phase runs a phase, and records its times and how it ended.
func (r *run) phase(name string, do func() (note string, err error)) error {
	start := r.world.now
	note, err := do()
	if err != nil {
		note = "failed: " + err.Error()
	}
	r.record.Phase(history.Phase{Name: name, Start: start, End: r.world.now, Note: note})
	return err
}

// mainPhase runs clients and faults at the same time. It returns when both have ended and every
// fault is healed.
func (r *run) mainPhase() (string, error) {
	length := time.Duration(r.Test.Time)
	defer r.lookEarly()()
	faults := r.cluster.startFaults(inPhase(r.Plan.Faults, ""), r.record)
	r.loaded = r.world.now
	left, err := r.driver.drive(gen.Until(length, r.Main), r.Test.Concurrency, r.loaded, length)
	if err != nil {
		return "", err
	}
	r.left = gen.Rest(left)
	return "", r.world.until(func() bool { return *faults == 0 })
}

// livenessPhase breaks all nodes except the plan's core, and does not heal them meanwhile. The
// clients continue the load of the main phase, and must be served within the given time. At the
// end, all faults are healed.
func (r *run) livenessPhase(within time.Duration) error {
	if err := r.cluster.raise(r.Plan.Core); err != nil {
		return err
	}
	broken := r.cluster.hold(inPhase(r.Plan.Faults, history.LivenessPhase), r.record, r.world.now+within)
	if _, err := r.driver.drive(gen.Until(r.world.now-r.loaded+within, r.left), r.Test.Concurrency, r.loaded, r.world.now-r.loaded+within); err != nil {
		return err
	}
	return r.world.until(func() bool { return *broken == 0 })
}

// inPhase returns the faults of one phase of a plan.
func inPhase(plan []history.PlannedFault, phase string) []history.PlannedFault {
	return slices.DeleteFunc(slices.Clone(plan), func(f history.PlannedFault) bool { return f.Phase != phase })
}

func (r *run) finalPhase() (string, error) {
	if r.Final == nil {
		return "", nil
	}
	began := r.world.now
	r.cluster.patience = max(finalOpTime, r.cluster.patience)
	_, err := r.driver.drive(r.Final(r.driver.keys), harness.FinalWorkers(r.Test), began, finalTime)
	if err == nil && r.world.now-began >= finalTime {
		return fmt.Sprintf("not done after %s", finalTime), nil
	}
	return "", err
}

// watch records the nodes' views regularly, until stop is called.
func (r *run) watch() (stop func()) {
	t := r.world.spawn(func(t *task) {
		s := r.cluster.asking(t, askTime)
		for t.sleep(watchEvery) {
			for _, v := range r.cluster.views(s) {
				r.record.View(v)
			}
		}
	})
	return t.stop
}

// lastViews records the final view of every node.
func (r *run) lastViews() error {
	views, err := r.converge()
	for _, v := range views {
		r.record.View(v)
	}
	return err
}

// converge waits until all nodes have the same revision, or until settleTime is over. It returns
// their views.
func (r *run) converge() (views []history.View, err error) {
	const between = 100 * time.Millisecond
	until, done := r.world.now+settleTime, false
	r.world.spawn(func(t *task) {
		s := r.cluster.asking(t, askTime)
		views = r.cluster.views(s)
		for !harness.Level(views) && r.world.now < until && t.sleep(between) {
			views = r.cluster.views(s)
		}
		done = true
	})
	err = r.world.until(func() bool { return done })
	return views, err
}
