package clocks

import (
	"context"
	"errors"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
	"rift/nemesis/procevents"
	"rift/nemesis/vdso"
)

// agentState is what a skewer on another machine has in place of the cluster and the run's record.
type agentState struct {
	steps chan takenStep // for the harness to fetch

	mu    sync.Mutex
	first map[string]proc.Process // by node
}

// takenStep has the arguments of a fault.Teller.
type takenStep struct {
	Name     string
	Took     time.Duration
	Evidence history.Evidence
	Error    string
}

// maxSteps is how many steps may wait for the harness. Further ones are taken, but not reported.
const maxSteps = 1024

type skewerSpec struct {
	Courses map[string]course
	Elapsed time.Duration // since they began
}

var newAgentSkewer = remote.NewFunc("clock.new", func(ctx context.Context, s skewerSpec) (remote.Ref[*skewer], error) {
	now, err := vdso.Now()
	if err != nil {
		return remote.Ref[*skewer]{}, err
	}
	a := &agentState{steps: make(chan takenStep, maxSteps), first: make(map[string]proc.Process)}
	k := &skewer{
		timetable: &timetable{courses: s.Courses, began: now - s.Elapsed},
		host:      a.host, report: a.report, agent: a, applied: make(chan struct{}),
	}
	k.watchPrograms(procevents.Listen)
	return remote.Keep(ctx, k, k.close), nil
})

var nextStep = remote.NewMethod("clock.next", func(k *skewer, ctx context.Context, _ remote.None) (takenStep, error) {
	select {
	case s := <-k.agent.steps:
		return s, nil
	case <-ctx.Done():
		return takenStep{}, ctx.Err()
	}
})

// relaySteps reports the steps that a skewer on another machine takes, until the context ends.
func relaySteps(ctx context.Context, k remote.Ref[*skewer], report fault.Teller) {
	for {
		s, err := nextStep.Call(ctx, k, remote.None{})
		if err != nil {
			return
		}
		if s.Error != "" {
			err = errors.New(s.Error)
		}
		report(s.Name, s.Took, s.Evidence, err)
	}
}

func (a *agentState) report(name string, took time.Duration, e history.Evidence, err error) {
	s := takenStep{Name: name, Took: took, Evidence: e}
	if err != nil {
		s.Error = err.Error()
	}
	select {
	case a.steps <- s:
	default:
	}
}

// hold holds a node's first process, so that a later one with its number is not taken for it.
func (a *agentState) hold(h fault.Host) {
	p, err := proc.Open(h.PID)
	if err != nil {
		return // it has exited
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if old, ok := a.first[h.Node]; ok {
		old.Close()
	}
	a.first[h.Node] = p
}

func (a *agentState) host(node string) (fault.Host, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	p, ok := a.first[node]
	return fault.Host{Node: node, PID: p.PID}, ok && !p.Ended(context.Background(), 0)
}

func (a *agentState) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.first {
		p.Close()
	}
	clear(a.first)
}

// reset restores the clocks of the nodes, without a proof. That includes nodes that were skewed at
// a restart which the harness has not reported yet.
func (k *skewer) reset() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), clockProof)
	defer cancel()
	pids := make(map[int]bool)
	for node := range k.courses {
		if h, up := k.host(node); up {
			pids[h.PID] = true
		}
	}
	for pid := range k.delays.Range {
		if k.owners.nodeOf(pid.(int)) != "" {
			pids[pid.(int)] = true
		}
	}
	for pid := range pids {
		_, failed := changeProcesses(ctx, pid, (*vdso.Process).Heal, func(context.Context, *vdso.Process) (fault.Proof, error) {
			return fault.Proof{}, nil
		})
		err = errors.Join(err, failed)
	}
	return err
}
