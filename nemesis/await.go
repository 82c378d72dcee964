package nemesis

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/objects"
	"rift/nemesis/lossyfs"
)

// How often a waiting fault polls.
const (
	logInterval    = 2 * time.Millisecond
	leaderInterval = 20 * time.Millisecond
	targetInterval = 250 * time.Millisecond // for the nodes that its target means
)

// occasion is an event that has occurred.
type occasion struct {
	history.Event
	leads   bool          // see fault.Occasion
	trap    *disks.Trap   // blocks the call, if the event is one
	message *network.Trap // holds the message, if the event is one
	// blocks the thread, if the event is a function or rare code
	function interface{ Release() bool }
}

// blocks reports whether the node waits at the event.
func (o *occasion) blocks() bool { return o.trap != nil || o.message != nil || o.function != nil }

// unblock lets the call, message or thread go, unless the fault has taken it over. It reports
// whether the node has got past the event by that.
func (o *occasion) unblock() bool {
	return o.trap != nil && o.trap.Release() || o.message != nil && o.message.Release() || o.function != nil && o.function.Release()
}

// await waits for the fault's event. It returns nil if the context ends first, or if the wait must
// begin again because the target now means other nodes.
func (t *triggered) await(ctx context.Context) (o *occasion, err error) {
	trigger := t.planned.Trigger
	switch trigger.On {
	case history.OnLeader:
		t.armed()
		return t.awaitLeader(ctx), nil
	case history.OnFault:
		return t.awaitFault(ctx), nil
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	nodes := t.watched(ctx)
	if !trigger.AtCall() && !trigger.AtFunction() && !trigger.AtRare() {
		t.armed()
	}
	defer sched.Start(ctx, func(ctx context.Context) {
		defer stop()
		for sched.Sleep(ctx, targetInterval) && slices.Equal(nodes, t.watched(ctx)) {
		}
	})()
	switch atService, ok := t.fault.(*objects.Fault); {
	case ok && trigger.AtRequest():
		o, err = t.awaitObject(ctx, atService, nodes)
	case trigger.On == history.OnLog:
		o, err = t.awaitLine(ctx, nodes)
	case trigger.AtMessage():
		o, err = t.awaitMessage(ctx, nodes)
	case trigger.AtRequest():
		o, err = t.awaitRequest(ctx, nodes)
	case trigger.AtRare():
		o, err = t.awaitRare(ctx, nodes)
	case trigger.AtFunction():
		o = t.awaitFunction(ctx, nodes, FunctionFilter{Name: trigger.Match, Nth: trigger.Nth})
	default:
		o, err = t.awaitCall(ctx, nodes)
	}
	if o != nil {
		o.leads = trigger.Node == "" // it matters only if the target is the leader
	}
	return o, err
}

// watched returns the nodes on which the event may occur now. It leaves out a node on which the
// fault has blocked a call in vain, until that node is free: its holder may be waiting for it.
func (t *triggered) watched(ctx context.Context) []string {
	nodes := []string{cmp.Or(t.planned.Trigger.Node, t.series.node)}
	if t.planned.Trigger.AtRare() || t.planned.Trigger.Others { // other nodes react to a fault too
		nodes[0] = t.planned.Trigger.Node
	}
	if nodes[0] == "" {
		nodes = slices.Clone(fault.Candidates(ctx, t.Cluster, network.NodeTarget(t.planned.Target)))
	}
	t.held = slices.DeleteFunc(t.held, func(node string) bool { return t.Cluster.Board().FreeFor(node, t.planned.ID) })
	return slices.DeleteFunc(nodes, func(node string) bool {
		return slices.Contains(t.held, node) || t.planned.Trigger.Others && node == t.series.node
	})
}

func (t *triggered) awaitCall(ctx context.Context, nodes []string) (*occasion, error) {
	if f, ok := t.rareFunction(); ok {
		limited, cancel := sched.WithTimeout(ctx, chooser{planned: t.planned}.wait()*2/3)
		o := t.awaitFunction(limited, nodes, f)
		if cancel(); o != nil {
			return o, nil
		}
	}
	trigger := t.planned.Trigger
	f := lossyfs.Filter{
		Stages: []string{history.StageRecovery, history.StageServing, history.StageShutdown}, Path: trigger.Match, Nth: trigger.Nth,
		Before: trigger.On == history.OnBefore || onlyBefore(t.planned), After: trigger.On == history.OnAfter, Stall: trigger.Stall,
		Failure: disks.FailureOf(t.planned), Straddle: trigger.Straddle,
	}
	if trigger.Stage != "" {
		f.Stages, f.OneStay = []string{trigger.Stage}, trigger.Then && trigger.Stage != history.StageServing
	}
	if trigger.Call != anyCall {
		f.Call = trigger.Call
	}
	if trigger.On == history.OnPoint {
		members, hit, known := t.Cluster.Nodes(), 1, t.Known
		if t.planned.Target == All {
			hit = len(nodes)
		}
		if len(members) > 1 {
			known = withPeers(known)
		}
		// Reads are many, and matter only if they fail. Most waits leave them to other calls.
		f.Reads = disks.FailsCall(t.planned) && f.Failure == lossyfs.IOError && t.random.IntN(2) == 0
		run, reads := t.Points(members).Split()
		if f.Reads {
			run = run.Merge(reads)
		}
		chooser{t.planned, action(t.planned.Kind, hit, len(members)), run, known.Merge(run)}.choose(t.random, &f)
	}
	traps, err := disks.SetTraps(ctx, t.Cluster, nodes, f)
	if err != nil {
		return nil, err
	}
	t.armed()
	trap, e, err := traps.Await(ctx, t.Record.Now)
	if trap == nil {
		return nil, err
	}
	return &occasion{Event: e, trap: trap}, nil
}

func (t *triggered) awaitMessage(ctx context.Context, nodes []string) (*occasion, error) {
	t.closeTraps()
	t.traps = network.NewTraps(t.Cluster, t.planned)
	trap, e, err := t.traps.Await(ctx, nodes)
	if trap == nil {
		return nil, err
	}
	e.Time = t.Record.Now()
	return &occasion{Event: e, message: trap}, nil
}

// closeTraps removes the traps for messages. It must wait for the heal, since it drops the packets
// that a fault delays on the same nodes.
func (t *triggered) closeTraps() {
	if t.traps != nil {
		t.traps.Close()
	}
	if t.request != nil {
		t.request.Close()
	}
}

// awaitLeader waits until another node than the last known leader leads.
func (t *triggered) awaitLeader(ctx context.Context) *occasion {
	last, changes, waited := "", 0, sched.Stopwatch(ctx)
	// Each request costs the nodes CPU time, and a store that is slow to elect needs fewer.
	for ; ctx.Err() == nil; sched.Sleep(ctx, max(leaderInterval, (waited()-fault.LeaderWait)/20)) {
		leader, err := fault.AskLeader(ctx, t.Cluster)
		if err != nil || leader == last {
			continue
		}
		if last != "" {
			if changes++; changes >= t.planned.Trigger.Nth {
				e := history.Event{Text: fmt.Sprintf("when the leader changed from %s to %s", last, leader), Node: leader, Time: t.Record.Now()}
				return &occasion{Event: e, leads: t.planned.Target == Leader}
			}
		}
		last = leader
	}
	return nil
}

// listeners are the faults that wait for the start of another.
type listeners struct {
	mu  sync.Mutex
	all []*listener
}

type listener struct {
	kind  string
	left  int // starts to go
	event history.Event
	heard chan struct{}
}

func (t *triggered) awaitFault(ctx context.Context) *occasion {
	l, all := &listener{kind: t.planned.Trigger.Match, left: max(1, t.planned.Trigger.Nth), heard: make(chan struct{})}, &t.listeners
	all.mu.Lock()
	all.all = append(all.all, l)
	all.mu.Unlock()
	t.armed()
	heard := sched.Wait(ctx, l.heard)
	all.mu.Lock()
	defer all.mu.Unlock()
	all.all = slices.DeleteFunc(all.all, func(other *listener) bool { return other == l })
	if !heard {
		return nil
	}
	return &occasion{Event: l.event}
}

// announce tells the listeners that a fault begins on some nodes, unless it has already.
func (r *Runner) announce(a *activeFault, nodes []string) {
	if a.announced.Swap(true) {
		return
	}
	e := history.Event{Text: fmt.Sprintf("at the start of %s (fault %d)", a.planned.Kind, a.planned.ID), Time: r.Record.Now()}
	if len(nodes) > 0 {
		e.Text, e.Node = e.Text+" on "+fault.Joined(nodes), nodes[0]
	}
	r.listeners.mu.Lock()
	defer r.listeners.mu.Unlock()
	for _, l := range r.listeners.all {
		if l.kind != a.planned.Kind {
			continue
		}
		if l.left--; l.left == 0 {
			l.event = e
			close(l.heard)
		}
	}
}

// logged is a Cluster that keeps its nodes' output in files on this machine.
type logged interface{ LogPath(node string) string }

var errNoLogs = errors.New("this cluster has no logs to watch")

// awaitLine waits for a line that a node logs from now on.
func (t *triggered) awaitLine(ctx context.Context, nodes []string) (*occasion, error) {
	trigger := t.planned.Trigger
	c, ok := t.Cluster.(logged)
	if !ok {
		return nil, errNoLogs
	}
	pattern, err := regexp.Compile(trigger.Match)
	if err != nil {
		return nil, err
	}
	tails, matched := make([]tail, len(nodes)), make([]int, len(nodes))
	for i, node := range nodes {
		tails[i] = newTail(c.LogPath(node))
	}
	for sched.Sleep(ctx, logInterval) {
		for i, node := range nodes {
			for line := range bytes.Lines(tails[i].read()) {
				if line = bytes.TrimRight(line, "\r\n"); !pattern.Match(line) {
					continue
				}
				if matched[i]++; matched[i] >= trigger.Nth {
					const width = 200
					text := fmt.Sprintf("when %s logged %q", node, strings.ToValidUTF8(string(line[:min(len(line), width)]), ""))
					return &occasion{Event: history.Event{Text: text, Node: node, Time: t.Record.Now()}}, nil
				}
			}
		}
	}
	return nil, nil
}

// tail reads what is appended to a file, which need not exist yet.
type tail struct {
	path   string
	offset int64
}

func newTail(path string) tail {
	t := tail{path: path}
	t.offset = t.size()
	return t
}

func (t *tail) size() int64 {
	info, err := os.Stat(t.path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// read returns the next complete lines. A line of more than a MiB comes in pieces.
func (t *tail) read() []byte {
	const limit = 1 << 20
	length := min(t.size()-t.offset, limit)
	if length <= 0 {
		return nil
	}
	f, err := os.Open(t.path)
	if err != nil {
		return nil
	}
	defer f.Close()
	lines, _ := io.ReadAll(io.NewSectionReader(f, t.offset, length)) // the next call reads the rest
	if end := bytes.LastIndexByte(lines, '\n') + 1; end > 0 || length < limit {
		lines = lines[:end]
	}
	t.offset += int64(len(lines))
	return lines
}
