package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/sparetime"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/history/replication"
	"rift/nemesis"
)

// Times of a recovery.
const (
	// quiesceTime is the time limit for recovery if the system states neither a recovery time nor
	// a set-up time.
	quiesceTime = 45 * time.Second
	// patienceFactor multiplies the recovery time that a system states. A system that is not
	// serving by then is not merely slow.
	patienceFactor = 3
	// formTime is how long a cluster may take to form before nodes that have exited are
	// restarted.
	formTime = 10 * time.Second
	// splitTime is how long two nodes may both lead a system that states no recovery time.
	splitTime = 20 * time.Second
)

// recoverPhase waits until the cluster serves again, once all faults are healed. If it does not,
// the final reads go to the nodes that respond. It returns false if the run was interrupted.
func (r *run) recoverPhase(ctx context.Context) bool {
	r.phase.begin(history.QuiescePhase, 0)
	start := r.record.Now()
	recovery := r.awaitRecovery(ctx, r.patience())
	note := ""
	switch r.recovered = recovery.Served; {
	case ctx.Err() != nil:
		note = interruption(ctx)
	case recovery.Served:
		note = recovered(recovery.Restarted)
		remaining := r.cluster.remaining(r.cluster.Belonging())
		r.driver.nodes = r.cluster.serving(remaining)
		if r.comparesQuietly() { // as after the earlier faults
			r.agreeQuietly(ctx)
		}
		r.driveAfterFaults(ctx)
		if s, ok := r.cluster.system.(laggard); ok {
			s.CatchUp(ctx, remaining)
		}
		r.awaitCatchUp(ctx)
	default:
		note = fmt.Sprintf("the cluster did not recover within %s after the main phase: %s", recovery.Took.Round(time.Second), recovery.Missing)
		r.driver.nodes = r.cluster.serving(r.cluster.answering(ctx))
	}
	p := history.Phase{Name: history.QuiescePhase, Start: start, End: r.record.Now(), Note: note}
	if ctx.Err() == nil {
		p.Recovery = &recovery
	}
	r.phase.save(p)
	return ctx.Err() == nil
}

// patience returns how long the recovery phase may last.
func (r *run) patience() time.Duration {
	patience := patienceFor(r.System, r.Test)
	if r.Test.Recovery == 0 && r.stuck > r.driver.lastSuccess() && patience == quiesceTime {
		return formTime // it has had that time between two faults, and has not served since
	}
	return patience
}

// awaitRecovery keeps restarting the nodes that are down, like a supervisor, until the cluster
// serves or its time is up. It gives up early if a node keeps exiting with the same error.
func (r *run) awaitRecovery(ctx context.Context, patience time.Duration) (recovery history.Recovery) {
	const between = 500 * time.Millisecond
	begun := r.record.Now()
	waiting, spare := sparetime.Start(ctx, r.Dir, patience)
	defer spare.Stop()
	exits := newExitWatch(r.cluster, r.Test)
	exits.look(waiting, begun)
	var backlog backlogWatch
	var split splitWatch
	var paused time.Duration // it is not the cluster's fault
	for {
		forming, cancel := sched.WithTimeout(waiting, formTime)
		again, err := r.cluster.Recover(forming)
		cancel()
		r.noteRestarts(again)
		if recovery.Served = err == nil; !recovery.Served || backlog.busy {
			r.lookForBacklog(&backlog)
		}
		if recovery.Served {
			break
		}
		now := r.record.Now()
		recovery.Exits = exits.look(waiting, now)
		if missing := r.cluster.missing(err); !alike(missing, recovery.Missing) && (waiting.Err() == nil || recovery.Missing == "") {
			recovery.Missing = missing
			r.Log.Warn("the cluster is not serving yet", "missing", missing, "waiting_at_most", patience)
		}
		if leaders := r.lastingLeaders(&split); len(leaders) > 0 {
			recovery.Missing = strings.Join(leaders, " and ") + " each claim to be the leader"
			if s, ok := r.cluster.system.(Operated); r.Test.Recovery == 0 && (!ok || s.OperatorAfter() == 0) {
				break
			}
		}
		r.callOperator(waiting)
		pause := exits.pause(now)
		if len(recovery.Exits) > 0 || !sched.Sleep(waiting, between+pause) {
			recovery.Down = lists.AddOnce(r.cluster.down(), exits.restarting(r.record.Now())...)
			break
		}
		paused += pause
	}
	recovery.Able, recovery.Short = spare.Result()
	recovery.Able = max(0, recovery.Able-paused)
	if recovery.Served = recovery.Served || r.awaitBacklog(ctx, &backlog); recovery.Served {
		recovery.Missing = ""
	} else {
		recovery.Hung = r.cluster.hung()
	}
	recovery.Took, recovery.Backlog = r.record.Now()-begun, backlog.total
	recovery.Restarted, recovery.Spare = r.restarted, r.spare
	return recovery
}

// A splitWatch remembers since when the same nodes have claimed to lead.
type splitWatch struct {
	leaders []string
	since   time.Duration
}

// lastingLeaders returns the nodes that have all claimed to lead for splitTime, if those are
// several, and the store had a single leader before its first fault.
func (r *run) lastingLeaders(w *splitWatch) (leaders []string) {
	r.record.tracker.with(func(t *replication.Tracker) { leaders = t.Rivals() })
	if !slices.Equal(leaders, w.leaders) {
		*w = splitWatch{leaders, r.record.Now()}
	}
	if r.record.Now()-w.since < splitTime {
		return nil
	}
	return leaders
}

// noteRestarts records that nodes which had exited by themselves have just been started again.
func (r *run) noteRestarts(nodes []string) {
	local := len(r.Test.Hosts) == 0 && r.Test.Cluster != history.Kubernetes
	for _, node := range nodes {
		noOOMKill := r.sim != nil || local && sparetime.OOMKills() == r.oomKills
		r.restarted = append(r.restarted, history.Restart{Node: node, Time: r.cluster.lastStart(node), NoOOMKill: noOOMKill})
	}
}

// missing returns why the cluster does not serve: the error of each node that has exited, or else
// the given one.
func (c *Cluster) missing(err error) string {
	var reasons []string
	for _, node := range c.down() {
		reason := node + " has exited"
		if end, _ := readEnd(host.LogPath(c.dir, node), 8<<10); errorLine(string(end)) != "" {
			reason += ": " + errorLine(string(end))
		}
		reasons = append(reasons, reason)
	}
	if len(reasons) == 0 || !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, nemesis.ErrEndedAtOnce) {
		reason := err.Error()
		if late, ok := err.(interface{ Missing() string }); ok {
			reason = late.Missing() // the error's own time is only that of the last attempt
		}
		reasons = slices.Insert(reasons, 0, reason)
	}
	return strings.Join(reasons, "; ")
}

// patienceFor returns how long to wait for a system once all faults are healed.
func patienceFor(s System, t history.Test) time.Duration {
	if stated := time.Duration(t.Recovery); stated > 0 {
		return patienceFactor * stated
	}
	return max(quiesceTime, TraitsOf(s).SetupTime)
}

// recovered is the note on how the cluster recovered: which nodes had to be started. It leaves out
// nodes that stay down because their data was damaged: the fault's evidence and the views show
// those.
func recovered(restarts []history.Restart) string {
	started := lists.Map(restarts, func(r history.Restart) string { return r.Node })
	slices.Sort(started)
	if len(started) == 0 {
		return ""
	}
	return fmt.Sprintf("%s exited unexpectedly and had to be restarted", strings.Join(slices.Compact(started), ", "))
}

// answering returns the nodes that respond.
func (c *Cluster) answering(ctx context.Context) []Node {
	var nodes []Node
	for _, v := range c.Views(ctx) {
		if n, known := c.Node(v.Node); known && v.Counts() && v.State != history.Unreachable {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
