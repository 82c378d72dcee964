//go:build linux && amd64

package kernel

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Until a command starts a second thread or process, a delay cannot change the order of anything.
// So its runs can share that start-up, and branch from there.

// shells are programs whose children usually run one after the other.
var shells = []string{"sh", "dash", "bash", "busybox", "zsh"}

// noteClone notes that the thread has started another, or a process.
func (t *thread) noteClone(flags uint64) {
	r := &t.process.text.runtime
	if r.startsJava = r.startsJava && (r.java == nil || len(r.java.passed) == 0); r.startsJava {
		return
	}
	if c := t.world.holds.command; c != nil && c.startUp == 0 && flags&unix.CLONE_VFORK == 0 && !slices.Contains(shells, t.process.program) {
		c.startUp = t.machine.calls
	}
}

// startsUp reports whether the machine runs only a Java command whose own code has started no
// thread. The threads of the virtual machine would use up the delays.
func (m *Machine) startsUp() bool {
	return m.world.holds.command != nil && len(m.processes) == 1 && m.processes[0].text.runtime.startsJava
}

// StartUp estimates the CPU time of the calls that a command made before it became concurrent. It
// is 0 until then.
func (w *World) StartUp() time.Duration { return time.Duration(w.holds.command.startUp) * stopWork }

// Branch picks a command's delays anew, with full budgets, after the streams of Config.Rand have
// got another seed. names is as for [World.HoldCommand].
func (w *World) Branch(seed int64, names []string) {
	old, processors := w.holds.command, w.temper.processors // its runtime has seen those
	w.HoldCommand(old.limit, names)
	c := w.holds.command
	c.count, c.startUp, c.branched = old.count, old.startUp, true
	w.temper.processors, w.temper.switches = processors, pickSwitches(w.random)
	for _, m := range w.machines {
		m.inCode, m.afterWake, m.entropy = budget{}, budget{}, newEntropy(seed, m.Name)
		m.planDelay()
	}
}

// windsDown reports whether a branch is back to one thread, so that breakpoints only cost time.
func (m *Machine) windsDown() bool {
	c := m.world.holds.command
	return c != nil && c.branched && len(m.processes) == 1 && len(m.processes[0].threads) == 1
}
