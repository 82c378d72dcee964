//go:build linux && amd64

package native

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/sim/internal/kernel"
	"rift/internal/debugger"
)

// This file looks inside the nodes: at crashes and hangs, at a job's stop, and for a debugger.

// examined is what a supervisor has seen inside the nodes.
type examined struct {
	stacks    []history.StackDump
	crashes   []crashPlace // of those
	tidy      func() error // prepares the nodes' files for a stop; may be nil
	stopErr   error
	onFailure func(kernel.Failure) // of a command; may be nil
}

// A crashPlace tells the crashes of a run apart.
type crashPlace struct {
	node, signal, frames string
}

// maxCrashes limits how many crashes of a run are unwound, since a node may crash at every start.
// It does not apply to masked crashes, of which there is no other record.
const maxCrashes = 32

// noteFailure records the stack of a crash that is new, and stops the run if the job waits for it.
func (s *supervisor) noteFailure(f kernel.Failure) {
	if s.onFailure != nil {
		s.onFailure(f)
	}
	if f.Signal != 0 && (len(s.crashes) < maxCrashes || s.isMasked(f)) {
		dump := f.Stack()
		place := crashPlace{dump.Node, dump.Signal, fmt.Sprint(dump.Threads[0].Frames)}
		if dump.Masked = s.isMasked(f); dump.Masked {
			dump.Logged = host.NewExit(runDir, dump.Node, 0).Logged
		}
		if dump.Masked || !slices.Contains(s.crashes, place) {
			s.addStacks(dump)
		}
		s.crashes = append(s.crashes, place)
	}
	if stop := s.Stop; stop != nil && stop.AtFailure && f.Machine.Name == stop.Node && s.world.Now()-s.origin >= stop.At {
		s.stop()
	}
}

// isMasked reports whether a node's exit code may not show a crash. It leaves out an illegal
// instruction in a child process, which is a way to probe the processor.
func (s *supervisor) isMasked(f kernel.Failure) bool {
	if s.Test.Exec != nil {
		return false
	}
	if slices.ContainsFunc(s.nodes, func(n *node) bool { return n.process == f.Process() }) {
		return f.Handled
	}
	return f.Signal != unix.SIGILL
}

// noteHang describes how a node hangs, if it does, and records its stacks.
func (n *node) noteHang() string {
	how, _ := n.machine.Hang()
	if how != "" {
		n.supervisor.addStacks(n.machine.Stacks()...)
	}
	return how
}

func (s *supervisor) addStacks(dumps ...history.StackDump) {
	for _, d := range dumps {
		d.Time -= s.origin
		s.stacks = append(s.stacks, d)
	}
}

// failureTime is how long after its time a stop waits for a failure.
const failureTime = 10 * time.Millisecond

// stopIfDue reports whether the run has reached the job's stop.
func (s *supervisor) stopIfDue() bool {
	if s.Stop == nil {
		return false
	}
	if late := s.world.Now() - s.origin - s.Stop.At; late >= failureTime || late >= 0 && !s.Stop.AtFailure {
		s.stop()
	}
	return s.outcome.Stopped
}

// stop saves what the job's stop asks for, unless it has already.
func (s *supervisor) stop() {
	if s.outcome.Stopped {
		return
	}
	s.outcome.Stopped, s.outcome.StoppedAt = true, s.world.Now()-s.origin
	if s.Stop.ForDebugger {
		s.stopErr = s.findDebuggee()
		return
	}
	if s.tidy != nil {
		s.stopErr = s.tidy()
	}
	for _, n := range s.nodes {
		if err := s.dumpNode(n, filepath.Join(s.Stop.Dir, n.Name)); err != nil {
			s.stopErr = fmt.Errorf("save the state of %s: %w", n.Name, err)
			return
		}
	}
}

// dumpNode saves a node's data, its core files and the last calls of its threads.
func (s *supervisor) dumpNode(n *node, dir string) error {
	if err := copyTree(n.backing(), filepath.Join(dir, "data")); err != nil {
		return err
	}
	cores, err := n.machine.Dump(dir, s.origin)
	for _, c := range cores {
		err = errors.Join(err, s.addCore(n, filepath.Join(dir, c.File), c.Program))
	}
	return err
}

// addCore adds a core file to the outcome, and saves its program.
func (s *supervisor) addCore(n *node, file, program string) (err error) {
	core := Core{Node: n.Name, File: file, Program: filepath.Join(s.Stop.Dir, filepath.Base(program)), Root: n.image.Dir}
	if !slices.ContainsFunc(s.outcome.Cores, func(other Core) bool { return other.Program == core.Program }) {
		err = copyFile(n.root.Path+program, core.Program, 0o755)
	}
	s.outcome.Cores = append(s.outcome.Cores, core)
	return err
}

// findDebuggee adds the process of the stop's node to the outcome, if that node is running.
func (s *supervisor) findDebuggee() error {
	for _, n := range s.nodes {
		if target, program, ok := n.machine.Debuggee(); ok && n.Name == s.Stop.Node {
			s.outcome.Debuggee = &target
			return errors.Join(os.MkdirAll(s.Stop.Dir, 0o700), s.addCore(n, "", program))
		}
	}
	return nil
}

// askDebugger passes a pause to the parent, and returns its order.
func (s *supervisor) askDebugger(p debugger.Pause) (o debugger.Order) {
	p.Time -= s.origin
	if s.reports.Encode(report{Paused: &p}) != nil || s.orders.Decode(&o) != nil {
		return debugger.Order{Do: debugger.Abandon}
	}
	return o
}

// debuggerLead is how many turns of its process before a debugger's position the world is saved.
const debuggerLead = 500

// debuggerWantsSnapshot reports whether a debugger should have a snapshot now. It has one at the
// start of its process, and one shortly before its position.
func (s *supervisor) debuggerWantsSnapshot() bool {
	last, goal := s.world.DebuggerTurns()
	if s.Memory <= 0 || last <= s.tried || last >= goal {
		return false
	}
	return len(s.saved) == 0 || last+debuggerLead >= goal && last >= s.saved[len(s.saved)-1].Turn+debuggerLead
}

func (s *supervisor) saveForDebugger() error {
	if !s.debuggerWantsSnapshot() {
		return nil
	}
	s.tried, _ = s.world.DebuggerTurns()
	return s.save(place{Turn: s.tried}, len(s.saved) > 1)
}
