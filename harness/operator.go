package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// Operated is a system that needs an operator once it has lost its majority. The operator stops all
// nodes that clients connect to, promotes the one with the most data, and starts them again. Since
// no node runs meanwhile, the positions are final, and no second majority can form.
type Operated interface {
	// OperatorAfter returns how long the cluster gets to recover by itself. Zero means forever.
	OperatorAfter() time.Duration
	// Writable reports whether one of the nodes accepts a write.
	Writable(ctx context.Context, nodes []Node) bool
	// OperatorScripts returns two shell scripts for a stopped node. The last line that position
	// prints is an integer, which grows with the node's data. After promote, the node's next start
	// forms a new cluster from that data.
	OperatorScripts(n Node, all []Node, t history.Test) (position, promote string, err error)
}

// operatorState is what a run remembers of its operator.
type operatorState struct {
	looked  time.Duration // when the operator last found a writable node, or finished its work
	tries   int           // how often it has stepped in since the cluster last served
	failure error         // of its last attempt
}

// callOperator recovers the cluster as an operator would, if the system has such a procedure, no
// fault is active, and nothing has succeeded for long enough. Otherwise it returns at once, so a
// loop that waits for the cluster may call it in every round. It reports whether it stepped in; the
// nodes are then starting.
func (r *run) callOperator(ctx context.Context) bool {
	s, ok := r.cluster.system.(Operated)
	if !ok || s.OperatorAfter() == 0 || r.loaded == 0 || r.faults.LastHeal() == 0 || len(r.faults.Active()) > 0 {
		return false
	}
	o := &r.phase.operator
	if r.driver.lastSuccess() > o.looked {
		o.tries = 0
	}
	// Each attempt doubles the wait, since the cluster may merely be slow to start.
	if r.record.Now()-max(r.faults.LastHeal(), r.driver.lastSuccess(), o.looked) < s.OperatorAfter()<<o.tries {
		return false
	}
	defer func() { o.looked = r.record.Now() }()
	nodes := r.cluster.serving(r.cluster.Belonging())
	if s.Writable(ctx, nodes) || ctx.Err() != nil {
		return false
	}
	const operator = -2 // in place of a fault's ID
	for _, n := range nodes {
		if r.cluster.board.Claim(n.Name, operator, "with the operator") != nil {
			return false // a node that stays down may have the most data
		}
		defer r.cluster.board.Release(n.Name, operator)
	}
	o.tries++
	start := r.record.Now()
	note, err := r.restartCluster(ctx, s, nodes)
	if err != nil && ctx.Err() != nil && o.failure != nil {
		err = o.failure // this attempt has only run out of time
	}
	if o.failure = err; err != nil {
		note = "could not restart the cluster: " + err.Error()
	}
	note = r.driver.secrets.Text(note)
	r.Log.Warn("the cluster did not recover by itself, so an operator stepped in", "result", note)
	r.record.Phase(history.Phase{Name: history.OperatorPhase, Start: start, End: r.record.Now(), Note: note})
	return true
}

// restartCluster stops the nodes, promotes the most advanced one, and describes that. It starts
// them again whatever happens.
func (r *run) restartCluster(ctx context.Context, s Operated, nodes []Node) (note string, err error) {
	c := r.cluster
	defer func() {
		ctx, cancel := sched.WithTimeout(context.WithoutCancel(ctx), tearDownTime)
		defer cancel()
		for _, n := range nodes {
			err = errors.Join(err, nemesis.StartAgain(ctx, c, n.Name))
		}
	}()
	ctx, cancel := sched.WithTimeout(ctx, setupTimeOf(r.System))
	defer cancel()
	if err := sched.Each(ctx, len(nodes), func(i int) error { return nemesis.ShutDown(ctx, r.faults.Cluster, nodes[i].Name) }); err != nil {
		return "", err
	}
	positions, promotes := make([]int64, len(nodes)), make([]string, len(nodes))
	if err := sched.Each(ctx, len(nodes), func(i int) (err error) {
		var script string
		if script, promotes[i], err = s.OperatorScripts(nodes[i], c.Belonging(), c.test); err == nil {
			positions[i], err = c.position(ctx, nodes[i], script)
		}
		return err
	}); err != nil {
		return "", err
	}
	best := slices.Index(positions, slices.Max(positions))
	if _, err := c.runOffline(ctx, nodes[best], "promote", promotes[best]); err != nil {
		return "", err
	}
	var all []string
	for i, n := range nodes {
		all = append(all, fmt.Sprintf("%s at %d", n.Name, positions[i]))
	}
	return fmt.Sprintf("restarted the cluster from %s (%s)", nodes[best].Name, strings.Join(all, ", ")), nil
}

// position runs a script on a stopped node, and returns the integer in its last line.
func (c *Cluster) position(ctx context.Context, n Node, script string) (int64, error) {
	output, err := c.runOffline(ctx, n, "position", script)
	if err != nil {
		return 0, err
	}
	output = strings.TrimSpace(output)
	last := strings.TrimSpace(output[strings.LastIndexByte(output, '\n')+1:])
	position, err := strconv.ParseInt(last, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("invalid position %.80q of %s: must be an integer", last, n.Name)
	}
	return position, nil
}

// runOffline runs a script on a stopped node, which then starts as before.
func (c *Cluster) runOffline(ctx context.Context, n Node, name, script string) (output string, err error) {
	version, _ := c.versions.LoadOrStore(n.Name, ownVersion)
	l, err := c.launchOf(n.Name, version.(string))
	if err != nil {
		return "", err
	}
	output, err = c.runScript(ctx, n, name, scriptLaunch(l, name, script, c.hosts.Kind()))
	ctx, cancel := sched.WithTimeout(context.WithoutCancel(ctx), tearDownTime)
	defer cancel()
	return output, errors.Join(err, c.hosts.Kill(ctx, n.Name), c.hosts.Relaunch(ctx, n.Name, l))
}
