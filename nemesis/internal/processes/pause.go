package processes

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// Pause stops nodes with signals.
var Pause = fault.Kind{
	Name:      "pause",
	Doc:       "Pauses nodes with SIGSTOP, like a long garbage collection or a frozen VM. Their sockets stay open.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectPause, history.EffectDown},
	How:       "SIGSTOP to all of a node's processes through pidfds, repeated until no new process appears; SIGCONT to heal",
	Needs:     "permission to signal the nodes' processes",
	Proof:     "/proc shows every thread as stopped, and none after the heal",
	Draw:      fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, nil); err != nil {
			return nil, err
		}
		return &stopFault{planned: p, state: "paused", newStopper: newProcessStopper}, nil
	},
	Able: ableToSignal,
}

// ableToSignal checks that this program may send signals to the nodes' processes. It sends signal
// 0, which does nothing.
var ableToSignal = fault.NewHostCheck("pause.able", func(h fault.Host) error {
	if err := unix.Kill(h.PID, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("signal the process of %s: %w; run rift as root, or use --cluster local to run the nodes as your own user", h.Node, err)
	}
	return nil
})

var newProcessStopper = stopperFunc("pause.new", func(h fault.Host) (stopper, error) {
	return &processStopper{first: h.PID}, nil
})

// processStopper stops a node's processes with SIGSTOP.
type processStopper struct {
	first     int            // the node's first process
	processes []proc.Process // that were sent the signal
}

// stop sends the signal to all processes, and looks again until it finds no new one: a process may
// start another before it stops.
func (s *processStopper) stop() error {
	seen := make(map[int]bool)
	for more := true; more; {
		more = false
		pids, err := proc.Family(s.first)
		if err != nil {
			return err
		}
		for _, pid := range pids {
			if seen[pid] {
				continue
			}
			seen[pid], more = true, true
			p, err := proc.Open(pid)
			if errors.Is(err, unix.ESRCH) {
				continue // it has exited meanwhile
			}
			if err != nil {
				return err
			}
			s.processes = append(s.processes, p)
			if err := p.Signal(unix.SIGSTOP); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *processStopper) resume() error {
	var errs []error
	for _, p := range s.processes {
		errs = append(errs, p.Signal(unix.SIGCONT))
	}
	return errors.Join(errs...)
}

func (s *processStopper) threads() (all, stopped int, err error) {
	for _, p := range s.processes {
		there, still := p.Threads()
		all, stopped = all+there, stopped+still
	}
	return all, stopped, nil
}

func (s *processStopper) resumed() (bool, error) {
	_, stopped, err := s.threads()
	return stopped == 0, err
}

func (s *processStopper) close() {
	for _, p := range s.processes {
		p.Close()
	}
}
