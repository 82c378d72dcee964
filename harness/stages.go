package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/sched"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// LogPath returns the file with a node's output.
func (c *Cluster) LogPath(node string) string { return host.LogPath(c.dir, node) }

// setStage records the stage of nodes, for their crash points.
func (c *Cluster) setStage(ctx context.Context, stage string, nodes ...string) {
	c.staging.Lock()
	defer c.staging.Unlock()
	for _, node := range nodes {
		c.setStageLocked(ctx, stage, node)
	}
}

func (c *Cluster) setStageLocked(ctx context.Context, stage, node string) {
	if c.stages == nil {
		c.stages = make(map[string]string)
	}
	if c.stages[node] == stage || c.simulated() {
		return
	}
	c.stages[node] = stage
	if err := nemesis.SetStage(context.WithoutCancel(ctx), c, node, stage); err != nil {
		c.log.Warn("could not watch for crash points", "node", node, "error", err)
	}
}

// beginRecovery records that a node is about to be started again. The first start lasts until the
// cluster has formed, however many attempts that takes.
func (c *Cluster) beginRecovery(ctx context.Context, node string) {
	c.staging.Lock()
	defer c.staging.Unlock()
	if c.stages[node] != history.StageStart {
		delete(c.stages, node) // a recovery that was cut short begins anew
		c.setStageLocked(ctx, history.StageRecovery, node)
		if c.record != nil {
			c.recovering = c.record.Now()
		}
	}
}

// inRecovery reports whether a node has yet to respond after a restart.
func (c *Cluster) inRecovery(node string) bool {
	c.staging.Lock()
	defer c.staging.Unlock()
	return c.stages[node] == history.StageRecovery
}

// endOnlyRecovery ends the recovery of a cluster's only node, once it has served an operation that
// was invoked at some time. Among several nodes, a client may have turned to another.
func (c *Cluster) endOnlyRecovery(ctx context.Context, invoked time.Duration) {
	c.staging.Lock()
	defer c.staging.Unlock()
	if node := c.nodes[0].Name; c.stages[node] == history.StageRecovery && invoked > c.recovering {
		c.setStageLocked(ctx, history.StageServing, node)
	}
}

// endRecoveries calls ask, and ends the recovery of the nodes that respond to it. A node that is
// restarted meanwhile counts as unreachable, since its earlier process may have responded.
func (c *Cluster) endRecoveries(ctx context.Context, ask func(context.Context) []history.View) []history.View {
	starts := make(map[string]int)
	for _, node := range c.Nodes() {
		starts[node] = c.startsOf(node)
	}
	views := ask(ctx)
	c.staging.Lock()
	defer c.staging.Unlock()
	for i, v := range views {
		if before, asked := starts[v.Node]; asked && c.startsOf(v.Node) != before {
			views[i] = history.View{Node: v.Node, State: history.Unreachable, Internal: v.Internal, Group: v.Group}
		} else if v.Counts() && v.State != history.Unreachable || c.test.IsWitness(v.Node) && v.State == history.Up {
			c.setStageLocked(ctx, history.StageServing, v.Node)
		}
	}
	return views
}

// savePoints writes the crash points of a run, if it has any.
func (r *run) savePoints() error {
	if r.sim != nil || r.cluster.Roster == nil {
		return nil
	}
	points := r.faults.Points(namesOf(r.cluster.All()))
	if len(points) == 0 {
		return nil
	}
	return r.save(history.PointsFile, points)
}

// saveRequests stops watching the requests between nodes, and writes those that were seen.
func (r *run) saveRequests() error {
	requests := r.faults.Unwatch()
	if len(requests) == 0 {
		return nil
	}
	return r.save(history.RequestsFile, requests)
}

// saveNarrowed writes which faults of the test's plan have hit less than their targets.
func (r *run) saveNarrowed() error {
	narrowed := r.faults.Narrowed()
	if len(narrowed) == 0 || r.Test.Plan == "" {
		return nil
	}
	return r.save(history.NarrowedFile, narrowed)
}

// splitAtStart returns the faults of the first start, and those of the main phase.
func splitAtStart(plan []history.PlannedFault) (start, main []history.PlannedFault) {
	for _, f := range inPhase(plan, "") {
		if f.Trigger.AtStart() {
			start = append(start, f)
		} else {
			main = append(main, f)
		}
	}
	return start, main
}

// startTime returns how much longer than usual the set-up may take, for the faults in it.
func (r *run) startTime() (extra time.Duration) {
	start, _ := splitAtStart(r.Plan.Faults)
	if len(start) == 0 {
		return 0
	}
	for _, f := range start {
		extra += time.Duration(f.For+f.Trigger.Delay) + formTime
	}
	return extra + 3*r.startPatience()
}

// startPatience returns how long a cluster may take to form after a fault in its first start.
func (r *run) startPatience() time.Duration {
	return max(patienceFor(r.System, r.Test), setupTimeOf(r.System))
}

// neverFormed is the error of a first start that a fault has hit, and that did not succeed
// afterwards. It is a result of the run, and the checkers decide what it means.
type neverFormed struct{ recovery history.Phase }

func (e neverFormed) Error() string { return e.recovery.Note }

// startUnderFaults starts the nodes for the first time, while faults wait for them.
func (r *run) startUnderFaults(ctx context.Context) error {
	if r.cluster.virtual() { // it then learns the statements that nodes prepare as they start
		r.faults.Watch(r.Plan.Faults)
	}
	faults, _ := splitAtStart(r.Plan.Faults)
	if len(faults) == 0 || r.able(faults) != nil {
		return r.cluster.startRoles(ctx) // the set-up reports faults that it cannot have
	}
	if r.cluster.hasRecipe() && (r.Test.Plan == "" || faults[0].Trigger.Optional) {
		r.Plan.Faults = slices.DeleteFunc(slices.Clone(r.Plan.Faults), func(f history.PlannedFault) bool { return f.Trigger.AtStart() })
		if err := history.WriteJSON(filepath.Join(r.Dir, history.PlanFile), r.Plan); err != nil {
			return err
		}
		return r.cluster.startRoles(ctx)
	}
	stop := r.faults.Arm(ctx, faults)
	forming, cancel := sched.WithTimeout(ctx, setupTimeOf(r.System))
	err := r.cluster.startRoles(forming)
	cancel()
	// The other faults keep waiting while the cluster recovers from one.
	for healed := time.Duration(0); err != nil && r.awaitHeals(ctx) && r.faults.LastHeal() > healed; {
		healed = r.faults.LastHeal()
		forming, cancel := sched.WithTimeout(ctx, formTime)
		_, err = r.cluster.Recover(forming)
		cancel()
	}
	if failed := stop(); failed != nil {
		return errors.Join(err, failed)
	}
	if r.faults.LastHeal() == 0 || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	start := r.record.Now()
	recovery := r.awaitRecovery(ctx, r.startPatience())
	r.restarted = nil // it may have been their first start
	if recovery.Served || ctx.Err() != nil {
		return ctx.Err()
	}
	note := fmt.Sprintf("the cluster did not form within %s after the faults in its first start were healed: %s", recovery.Took.Round(time.Second), recovery.Missing)
	never := neverFormed{history.Phase{Name: history.QuiescePhase, Start: start, End: r.record.Now(), Note: note, Recovery: &recovery}}
	if r.cluster.hasRecipe() {
		return fmt.Errorf("%s; that may be due to the commands for the first start, which Rift cannot resume", note)
	}
	if err := r.cluster.formFromScratch(ctx); err != nil {
		return fmt.Errorf("%s; it does not form without faults either: %w", note, err)
	}
	return never
}

// hasRecipe reports whether the first start takes other commands than later ones. If it is
// interrupted, nothing says which of them to run next.
func (c *Cluster) hasRecipe() bool {
	if s, ok := c.system.(interface{ File() systemfile.File }); ok && s.File().HasFormingSteps() {
		return true
	}
	return slices.ContainsFunc(c.nodes, func(n Node) bool { return c.launch(n.Name).First != nil })
}

// formFromScratch checks that the cluster forms on empty disks, and stops it again. Only then can a
// fault be blamed for a failed start. If it forms, the logs keep nothing of this attempt.
func (c *Cluster) formFromScratch(ctx context.Context) error {
	ctx, cancel := sched.WithTimeout(ctx, setupTimeOf(c.system))
	defer cancel()
	c.setStage(ctx, "", namesOf(c.nodes)...)
	c.endExits()
	logged := make(map[string]int64)
	for _, node := range namesOf(c.nodes) {
		if err := cmp.Or(c.hosts.Kill(ctx, node), c.Wipe(ctx, node)); err != nil {
			return err
		}
		logged[node] = fileSize(c.LogPath(node))
	}
	if err := c.startRoles(ctx); err != nil {
		return err
	}
	for node, size := range logged {
		if err := cmp.Or(c.hosts.Kill(ctx, node), os.Truncate(c.LogPath(node), size)); err != nil {
			return err
		}
	}
	return nil
}

// awaitHeals waits until no fault is active. It returns false if the context ends first.
func (r *run) awaitHeals(ctx context.Context) bool {
	for sched.Sleep(ctx, exitInterval) {
		if len(r.faults.Active()) == 0 {
			return true
		}
	}
	return false
}

// withoutUnablePoints removes the faults at crash points from a swarm that cannot inject them, if
// it has others.
func (r *run) withoutUnablePoints(able func([]history.PlannedFault) error) (removed error) {
	waits := func(f history.PlannedFault) bool { return f.Trigger != nil }
	timed := slices.DeleteFunc(slices.Clone(r.Plan.Faults), waits)
	atPoints := slices.DeleteFunc(slices.Clone(r.Plan.Faults), func(f history.PlannedFault) bool { return !waits(f) })
	if removed = able(atPoints); removed == nil || len(inPhase(timed, "")) == 0 {
		return nil
	}
	r.Plan.Faults = timed
	return removed
}
