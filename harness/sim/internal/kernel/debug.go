//go:build linux && amd64

package kernel

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"unsafe"

	"rift/harness/sim/internal/tracee"
	"rift/internal/debugger"
)

// This file carries out the orders of a debugger; see package debugger.

// debugging is the state of a world's debugger.
type debugging struct {
	world  *World
	target debugger.Target
	ask    func(debugger.Pause) debugger.Order

	order   debugger.Order
	given   uint64   // the turn in which the order was given
	from    uint64   // the address at which it was
	watched [][]byte // the values of its watchpoints
	found   debugger.Finding

	process *Process          // nil until it has run
	last    debugger.Position // the latest at which it has existed
	timed   bool              // the watchdog is running
}

// ErrAbandoned is the error of a run that its debugger does not need any further.
var ErrAbandoned = errors.New("the debugger has abandoned the run")

// Debug lets a debugger follow a process. The whole world stands still while ask runs.
func (w *World) Debug(target debugger.Target, ask func(debugger.Pause) debugger.Order) {
	w.debugging = &debugging{world: w, target: target, ask: ask, timed: true}
	w.AskDebugger()
}

// AskDebugger asks for the first order of a replay, which may begin at a snapshot.
func (w *World) AskDebugger() {
	d := w.debugging
	d.found = debugger.Finding{}
	d.pause(nil, debugger.Pause{Reason: debugger.Begun, At: debugger.Position{Turn: d.last.Turn}})
	d.watchTime(true)
}

// DebuggerTurns returns the last turn that the debugger's process has had, and the turn that its
// order runs to. Each is 0 if there is none.
func (w *World) DebuggerTurns() (last, goal uint64) {
	if d := w.debugging; d != nil {
		return d.last.Turn, d.order.To.Turn
	}
	return 0, 0
}

// Debuggee returns the process of the machine's program that has run last, and where it stands. It
// returns false if that has exited.
func (m *Machine) Debuggee() (_ debugger.Target, program string, ok bool) {
	if m.latest == nil || !slices.Contains(m.processes, m.latest.process) {
		return debugger.Target{}, "", false
	}
	p := m.latest.process
	program, _ = m.readLink(p.threads[0].Proc("exe")) // a debugger can do without
	return debugger.Target{Process: p.id, Started: p.started, FirstTurn: p.oldTurns + 1, At: m.position}, program, true
}

// follows reports whether the next turn of a process is the debugger's. d may be nil.
func (d *debugging) follows(p *Process) bool {
	return d != nil && d.order.Do != debugger.Leave && p.id == d.target.Process && p.started == d.target.Started && p.oldTurns+1 == d.target.FirstTurn
}

// watchTime starts or stops the watchdog, which would take a thread that waits for the debugger for
// a blocked one.
func (d *debugging) watchTime(on bool) {
	if on && !d.timed {
		d.world.Fail(d.world.resumeWatchdog())
	} else if !on && d.timed {
		d.world.stopWatchdog()
	}
	d.timed = on
}

// look reports the end of the process, or of its program. d may be nil.
func (d *debugging) look() {
	if d != nil && d.process != nil && d.order.Do != debugger.Leave && (!d.follows(d.process) || !slices.Contains(d.process.machine.processes, d.process)) {
		d.pause(nil, debugger.Pause{Reason: debugger.Ended, At: d.last})
		d.watchTime(true)
	}
}

// runTurn runs a turn of the process, and pauses wherever the orders say.
func (d *debugging) runTurn(c *turn) tracee.Stop {
	d.process, d.last = c.process, debugger.Position{Turn: c.process.turns}
	for p := d.follow(c); p.Reason != 0 && !c.gone(); p = d.follow(c) {
		d.pause(c, p)
	}
	if c.move(nil); !c.gone() {
		d.last.Moves = debugger.ToEnd
	}
	d.watchTime(true)
	return *c.end
}

// follow follows the order during a turn. It returns the zero Pause if that needs further turns.
func (d *debugging) follow(c *turn) debugger.Pause {
	turn, o := c.process.turns, d.order
	switch {
	case o.Do == debugger.Seek && turn == o.To.Turn:
		c.repeat(o.To.Moves)
		return debugger.Pause{Reason: debugger.Arrived}
	case o.Do == debugger.Search && turn == o.To.Turn:
		d.searchSteps(c)
		return debugger.Pause{Reason: debugger.Arrived, Found: d.found}
	case o.Do == debugger.Search:
		d.searchTurn(c)
	case (o.Do == debugger.Step || o.Do == debugger.Continue) && turn != d.given && c.crashes(c.signal):
		return debugger.Pause{Reason: debugger.Crashed}
	case o.Do == debugger.Step && c.ID == o.Thread:
		return d.step(c)
	case o.Do == debugger.Continue:
		return d.proceed(c)
	}
	return debugger.Pause{}
}

// step executes the instruction at which the order was given. That may take a further turn, as for
// a system call.
func (d *debugging) step(c *turn) debugger.Pause {
	if !c.entered {
		c.step()
	}
	if c.end == nil && c.registers().Rip == d.from {
		c.step()
	}
	if c.end != nil {
		return debugger.Pause{}
	}
	return debugger.Pause{Reason: debugger.Arrived}
}

// proceed runs to a breakpoint or a watchpoint. It compares the watched values after each
// instruction in the turn of the order, and otherwise only after the turn.
func (d *debugging) proceed(c *turn) debugger.Pause {
	o, exact := d.order, c.process.turns == d.given
	if c.end != nil {
		return debugger.Pause{}
	}
	at, changed := d.changed(c)
	for exact && len(o.Watches) > 0 && !changed && c.canStep() && !c.isAt(o.Breaks) {
		c.step()
		at, changed = d.changed(c)
	}
	if !changed {
		c.move(o.Breaks)
		if at, changed = d.changed(c); changed && !exact {
			return debugger.Pause{Reason: debugger.Overshot}
		}
	}
	switch {
	case changed:
		return debugger.Pause{Reason: debugger.Watchpoint, Watch: at}
	case c.isAt(o.Breaks):
		return debugger.Pause{Reason: debugger.Breakpoint}
	}
	return debugger.Pause{}
}

// changed returns the address of a watched value that has changed since the last call.
func (d *debugging) changed(c *turn) (at uint64, changed bool) {
	if c.gone() {
		return 0, false
	}
	first := d.watched == nil
	if first {
		d.watched = make([][]byte, len(d.order.Watches))
	}
	for i, w := range d.order.Watches {
		now := tracee.ReadAll[byte](c.Thread, w.Address, w.Length)
		if !first && !bytes.Equal(now, d.watched[i]) {
			at, changed = w.Address, true
		}
		d.watched[i] = now
	}
	return at, changed
}

// searchTurn notes whether a whole turn has what a search looks for.
func (d *debugging) searchTurn(c *turn) {
	d.noteWriteBefore(c)
	c.move(d.order.Breaks)
	hit := c.isAt(d.order.Breaks)
	c.move(nil)
	if _, changed := d.changed(c); changed || hit || c.ID == d.order.Thread {
		d.found = debugger.Finding{Turn: c.process.turns}
	}
}

// noteWriteBefore blames the previous turn if a watched value has changed since. A system call at
// its end has probably written it.
func (d *debugging) noteWriteBefore(c *turn) {
	if at, changed := d.changed(c); changed && c.process.turns > d.target.FirstTurn {
		d.found = debugger.Finding{Turn: c.process.turns - 1, ByCall: true, Watch: at}
	}
}

// searchSteps repeats the moves of a search's last turn one instruction at a time, and notes the
// last instruction that it looks for.
func (d *debugging) searchSteps(c *turn) {
	d.noteWriteBefore(c)
	for _, m := range d.order.To.Moves {
		for n := 0; c.canStep() && (n < m.Steps || m.Steps == 0 && !c.isAt(m.Until)); n++ {
			here := debugger.Finding{Turn: c.process.turns, Steps: c.steps}
			if !c.entered {
				c.step()
				d.noteWriteBefore(c)
				continue
			}
			if here.Breakpoint = c.isAt(d.order.Breaks); here.Breakpoint || c.ID == d.order.Thread {
				d.found = here
			}
			c.step()
			if at, changed := d.changed(c); changed {
				d.found, d.found.Watch = here, at
			}
		}
	}
	d.found.Executed, d.found.Partial = c.steps, c.steps == maxSteps
}

// pause reports to the debugger, serves its reads, and takes its next order. c is nil if there is
// no process to look at.
func (d *debugging) pause(c *turn, p debugger.Pause) {
	d.watchTime(false)
	if p.Time = d.world.now; c != nil {
		d.describe(c, &p)
	}
	for d.order = d.ask(p); d.order.Do == debugger.Read && c != nil; d.order = d.ask(p) {
		p = debugger.Pause{Reason: debugger.Arrived, Data: c.readCode(d.order.Memory)}
	}
	if d.order.Do == debugger.Abandon {
		d.order.Do = debugger.Leave
		d.world.Fail(ErrAbandoned)
	}
	if d.watched = nil; c != nil {
		d.given, d.from = c.process.turns, c.registers().Rip
		for _, t := range c.process.threads {
			if t.ID == d.order.Thread && t != c.thread {
				d.from = 0 // it has moved once it has left its system call
			}
		}
		d.changed(c)
	}
}

func (d *debugging) describe(c *turn, p *debugger.Pause) {
	p.At, p.Thread = debugger.Position{Turn: c.process.turns, Moves: c.moves}, c.ID
	if c.crashes(c.signal) {
		p.Signal = c.signal
	}
	p.Vector, _ = os.ReadFile(c.Proc("auxv")) // without it, a debugger finds no libraries
	for _, t := range c.process.threads {
		general, math := t.View(), t.MathRegisters()
		if t == c.thread {
			general = c.registers()
		}
		p.Threads = append(p.Threads, debugger.Thread{ID: t.ID, Name: t.name(), General: *(*debugger.Registers)(unsafe.Pointer(&general)), Math: math[:]})
	}
}

// readCode reads as much of some memory as is mapped, without the simulation's breakpoints.
func (t *thread) readCode(s debugger.Span) []byte {
	data := make([]byte, s.Length)
	data = data[:t.Gather(data, tracee.Span{Addr: s.Address, Len: uint64(s.Length)})]
	for _, i := range t.process.text.images {
		for n := range data {
			if address := s.Address + uint64(n) - i.shift; i.patched[address] && !i.gone {
				data[n] = i.Bytes(address, 1)[0]
			}
		}
	}
	return data
}
