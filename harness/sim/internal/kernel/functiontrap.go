//go:build linux && amd64

package kernel

import (
	"slices"

	"rift/harness/sim/internal/code"
	"rift/nemesis"
)

// A FunctionTrap blocks a thread of a machine as it enters a function.
type FunctionTrap struct {
	Function string // valid once Caught is closed
	Caught   chan struct{}

	machine *Machine
	filter  nemesis.FunctionFilter
	entries map[entry]int // the indexes of the functions that it waits for
	since   int           // the machine's calls when it was set
	thread  *thread       // the one that it blocks
}

type entry struct {
	module  *module
	address uint64
}

// A function is not rare if it runs within commonWait calls of a trap's beginning, or has been let
// pass commonAfter times.
const commonWait, commonAfter = rareWait / 2, 3

// TrapFunction sets a trap, which the caller must release. It returns nil if the machine has no
// function that the filter could match.
func (m *Machine) TrapFunction(f nemesis.FunctionFilter) *FunctionTrap {
	t := &FunctionTrap{Caught: make(chan struct{}), machine: m, filter: f, entries: make(map[entry]int), since: m.calls}
	for _, module := range m.modules {
		for i, fn := range module.Functions {
			rare := f.Name == "" && module.serves && !module.interpreter && module.common[i] < commonAfter && fn.Listed()
			if rare || code.Matches(f.Name, fn.Name) && module.CanStop(fn.Entry()) {
				t.entries[entry{module, fn.Entry()}] = i
				module.arm(fn.Entry())
			}
		}
	}
	if len(t.entries) == 0 {
		return nil
	}
	if f.Name == "" { // a small program has few
		const perSkip = 100
		t.filter.Nth = min(f.Nth, len(t.entries)/perSkip)
	}
	m.functionTraps = append(m.functionTraps, t)
	return t
}

// Release removes the trap, and lets its thread continue. It reports whether that thread still
// exists, and may be called again.
func (f *FunctionTrap) Release() bool {
	f.disarm()
	t := f.thread
	if f.thread = nil; t != nil {
		t.wake()
	}
	return t != nil && !t.dead
}

func (f *FunctionTrap) disarm() {
	for e := range f.entries {
		e.module.disarm(e.address)
	}
	f.entries, f.machine.functionTraps = nil, remove(f.machine.functionTraps, f)
}

// passFunctionTraps returns nil unless a trap catches the thread at an address.
func (t *thread) passFunctionTraps(m *module, address uint64) (wait func()) {
	for _, f := range slices.Clone(t.machine.functionTraps) {
		if i, ok := f.entries[entry{m, address}]; ok && f.matches(m, i) {
			f.disarm()
			f.Function, f.thread = m.Functions[i].Name, t
			return func() { f.block(t) }
		}
	}
	return nil
}

// matches counts a call of a function, and reports whether it is the one that the trap waits for.
// Of rare functions, only the first call of each counts.
func (f *FunctionTrap) matches(m *module, function int) bool {
	if f.filter.Name == "" {
		address := m.Functions[function].Entry()
		delete(f.entries, entry{m, address})
		m.disarm(address)
		if m.common[function] = min(m.common[function]+1, commonAfter); f.machine.calls-f.since < commonWait {
			return false
		}
	}
	f.filter.Nth--
	return f.filter.Nth <= 0
}

// block blocks a thread until the release. A Hold that begins meanwhile takes that thread over.
func (f *FunctionTrap) block(t *thread) {
	close(f.Caught)
	t.world.changed, f.machine.trapped = true, f
	t.blockInCode(func() bool { return f.thread == nil })
	if f.machine.trapped == f {
		f.machine.trapped = nil
	}
	if h := t.heldBy; h != nil {
		t.blockInCode(func() bool { return h.thread == nil })
		t.heldBy = nil
	}
}

// blockInCode blocks a thread that stands at a breakpoint, until done returns true.
func (t *thread) blockInCode(done func() bool) {
	t.stopInCode()
	t.blockForFault(done)
}
