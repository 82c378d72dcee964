package clocks

import (
	"context"
	"sync"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/vdso"
)

// skewer is the part of a clock fault that runs on a machine with nodes. It changes and measures
// the clocks of their processes, and of each program that they start.
type skewer struct {
	*timetable
	host   func(node string) (fault.Host, bool)
	report fault.Teller
	agent  *agentState // nil on the harness's machine

	owners     owners             // finds the node of a process
	delays     sync.Map           // by process ID: the time.Duration from its exec until it was skewed
	applied    chan struct{}      // closed when all processes have been skewed once
	stop       context.CancelFunc // ends the background work
	background sync.WaitGroup
}

var (
	addHost     = remote.NewMethod("clock.add", (*skewer).add)
	applySkew   = remote.NewMethod("clock.apply", (*skewer).apply)
	markApplied = remote.NewAction("clock.applied", (*skewer).markApplied)
	readClocks  = remote.NewMethod("clock.read", (*skewer).read)
	execDelay   = remote.NewMethod("clock.delay", (*skewer).delay)
	healClocks  = remote.NewFunc("clock.heal", heal)
)

// add takes note of a node's first process.
func (k *skewer) add(_ context.Context, h fault.Host) (remote.None, error) {
	k.owners.add(h)
	if k.agent != nil {
		k.agent.hold(h)
	}
	return remote.None{}, nil
}

type applyRequest struct {
	Host    fault.Host
	Segment int32 // the current one
}

// apply skews all processes of a node, and measures the clocks of each.
func (k *skewer) apply(ctx context.Context, r applyRequest) (fault.Proof, error) {
	k.advance(r.Segment)
	if k.agent != nil {
		k.agent.hold(r.Host)
	}
	return changeProcesses(ctx, r.Host.PID, func(p *vdso.Process) error {
		return k.skewProcess(p, r.Host.Node)
	}, func(ctx context.Context, p *vdso.Process) (fault.Proof, error) {
		return k.prove(ctx, p, r.Host.Node)
	})
}

func (k *skewer) markApplied() error {
	select {
	case <-k.applied:
	default:
		close(k.applied)
	}
	return nil
}

// read reads the clocks of a process, or returns nil if it has exited. The reading's time is
// relative to the start of the courses, so that readings from several machines can be compared.
func (k *skewer) read(ctx context.Context, pid int) (*vdso.Reading, error) {
	var r vdso.Reading
	proof, err := withProcess(ctx, pid, func(p *vdso.Process) (_ fault.Proof, err error) {
		r, err = p.Read()
		return fault.Proof{}, err
	})
	if err != nil || proof.Ended {
		return nil, err
	}
	r.At -= k.began
	return &r, nil
}

// delay returns the time from the exec of a process until it was skewed; 0 if it is not known.
func (k *skewer) delay(_ context.Context, pid int) (time.Duration, error) {
	stored, _ := k.delays.Load(pid)
	delay, _ := stored.(time.Duration)
	return delay, nil
}

// close ends the background work. An agent also sets the clocks right: its harness may be gone.
func (k *skewer) close() error {
	k.stop()
	k.background.Wait()
	defer k.owners.close()
	if k.agent == nil {
		return nil
	}
	defer k.agent.close()
	return k.reset()
}

type healRequest struct {
	PID    int
	Slowed bool // whether the monotonic clock was skewed
}

// heal heals all processes of a node, and measures the clocks of each.
func heal(ctx context.Context, r healRequest) (fault.Proof, error) {
	return changeProcesses(ctx, r.PID, (*vdso.Process).Heal, func(ctx context.Context, p *vdso.Process) (fault.Proof, error) {
		return proveHealed(ctx, p, r.Slowed)
	})
}
