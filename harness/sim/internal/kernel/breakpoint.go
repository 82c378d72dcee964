//go:build linux && amd64

package kernel

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// Breakpoints stop a thread inside the store's own code. They are set for a whole machine, and each
// process brings its memory up to date before it runs. Coverage, activities, holds and
// traps use them. A breakpoint at which no thread waits has no effect on the run.

// A codeFile is a program or library in which breakpoints can be set.
type codeFile struct {
	*code.File
	name, sum   string
	interpreter bool // see code.Identity.Interprets
	coverage
	blockLog
	siteLog
	modules      []*module
	disassembled map[int][]code.Place // by the index of their function
	withAccesses map[int][]code.Place // likewise
	described    map[uint64]string    // places, by their addresses
}

// A module is a codeFile on one machine.
type module struct {
	*codeFile
	machine *Machine
	wanted  map[uint64]int // how many users each breakpoint has
	changes []uint64       // the breakpoints that were set or removed, in order
	places  map[uint64]*place
}

func (m *module) arm(address uint64) {
	if m.wanted[address]++; m.wanted[address] == 1 {
		m.changes = append(m.changes, address)
	}
}

func (m *module) disarm(address uint64) {
	if m.wanted[address]--; m.wanted[address] == 0 {
		delete(m.wanted, address)
		m.changes = append(m.changes, address)
	}
}

// An image is a segment of a module in the memory of a process.
type image struct {
	*module
	code.Segment
	shift   uint64          // from an address of the file to one of the process
	patched map[uint64]bool // its breakpoints
	applied int             // how many of the module's changes it has
	gone    bool            // it has been unmapped
}

// mayBreakAt reports whether the code around an address of the process may get breakpoints.
func (i *image) mayBreakAt(at uint64) bool {
	if !i.Contains(at - i.shift) {
		return false
	}
	function, ok := i.Enclosing(at - i.shift)
	return !i.Go || !ok || i.Functions[function].Own
}

// A text is the code of a process, which a child shares until it has memory of its own.
type text struct {
	images    []*image
	loops     map[uint64]byte // see trapLoop; the bytes that its breakpoints have replaced
	loader    [2]uint64       // where the dynamic loader's code begins and ends
	generated generated
	gaps      history.Gaps // of its files
	virtual   bool         // it has an interpreter or a virtual machine
	runtime   languageRuntime

	sites   map[uint64]int // how often calls that may get offers have stopped at each address
	detours tracee.Detours
	accepts bool // offers, at one of those sites
}

func newText() *text { return &text{loops: make(map[uint64]byte), sites: make(map[uint64]int)} }

func (x *text) clone() *text {
	c := &text{loops: maps.Clone(x.loops), loader: x.loader, generated: x.generated, gaps: x.gaps}
	c.sites, c.detours, c.accepts = maps.Clone(x.sites), x.detours, x.accepts
	c.virtual, c.runtime = x.virtual, x.runtime.clone()
	for _, i := range x.images {
		c.images = append(c.images, &image{i.module, i.Segment, i.shift, maps.Clone(i.patched), i.applied, i.gone})
	}
	return c
}

// addImage notes that the thread's process has mapped the code of a file, which this process can
// read at a path.
func (t *thread) addImage(file string, m tracee.Mapping, sum string) {
	x, name := t.process.text, strings.TrimPrefix(m.Path, t.machine.root)
	x.images = slices.DeleteFunc(x.images, func(i *image) bool { return i.Address+i.shift < m.End && m.Start < i.Address+i.Size+i.shift })
	maps.DeleteFunc(x.loops, func(at uint64, _ byte) bool { return m.Start <= at && at < m.End })
	t.trapKnownLoops(m, sum)
	if t.machine.Harness {
		return
	}
	id := t.world.identify(file, sum)
	if id.Role == code.Loader {
		x.loader = [2]uint64{m.Start, m.End}
	}
	if t.process.visitor {
		return
	}
	t.addExports(id.Identity, m)
	x.virtual = x.virtual || id.Role == code.Interpreter || id.Role == code.VirtualMachine
	var b *codeFile
	hasLines := id.IsPython() || id.Java // threads are held there instead
	if id.Wanted(name) && (!hasLines || t.world.namesFunctions()) {
		b = t.world.codeFile(file, name, sum)
	}
	if reason := id.gap(name, b); reason != "" {
		x.gaps = x.gaps.Merge(history.Gaps{{Program: path.Base(name), Reason: reason}})
	}
	for n := 0; b != nil && n < len(b.Segments); n++ {
		if s := b.Segments[n]; m.Offset <= s.Offset && s.Offset+s.Size <= m.Offset+m.End-m.Start {
			i := &image{module: t.machine.module(b), Segment: s, shift: m.Start + s.Offset - m.Offset - s.Address, patched: make(map[uint64]bool)}
			x.images = append(x.images, i)
			t.trapRuntimeLoops(i)
		}
	}
}

// codeFile returns the file with a sum, or nil if it cannot be read.
func (w *World) codeFile(file, name, sum string) *codeFile {
	b, known := w.codeFiles[sum]
	if !known {
		k := w.known[sum]
		if k.unused == nil && k.err == nil {
			var f *code.File
			if f, k.err = code.Open(file, sum, w.Scans.Dir); k.err == nil {
				k.unused = &codeFile{File: f, sum: sum, coverage: newCoverage(f), disassembled: make(map[int][]code.Place)}
				k.unused.withAccesses = make(map[int][]code.Place)
			}
		}
		if k.err == nil {
			b = new(*k.unused)
			b.name, b.interpreter, b.described = path.Base(name), k.Interprets(name), make(map[uint64]string)
			b.reached, b.common = make([]bool, len(b.Functions)), make([]uint8, len(b.Functions))
		}
		w.codeFiles[sum] = b
	}
	return b
}

func (m *Machine) module(b *codeFile) *module {
	if at := slices.IndexFunc(m.modules, func(known *module) bool { return known.codeFile == b }); at >= 0 {
		return m.modules[at]
	}
	added := &module{codeFile: b, machine: m, wanted: make(map[uint64]int), places: make(map[uint64]*place)}
	m.modules, b.modules = append(m.modules, added), append(b.modules, added)
	added.armUnreached()
	added.armAwaited()
	added.armSites()
	added.addAllPlaces()
	return added
}

// updateBreakpoints applies the changes of its machine's breakpoints to the thread's process.
func (t *thread) updateBreakpoints() {
	const many = 64
	for _, i := range t.process.text.images {
		changes := i.changes[i.applied:]
		if i.applied = len(i.changes); len(changes) >= many {
			t.patchPages(i, changes)
		}
		for _, address := range changes {
			if i.isStale(address) {
				t.patch(i, address, !i.patched[address])
			}
		}
	}
}

// isStale reports whether a breakpoint must be set or removed at an address.
func (i *image) isStale(address uint64) bool {
	return (i.wanted[address] > 0) != i.patched[address] && i.Contains(address)
}

// patchPages is like patch for the stale ones of many addresses, with one write for each page. It
// leaves the rest to patch if that fails.
func (t *thread) patchPages(i *image, addresses []uint64) {
	memory, err := os.OpenFile(t.Proc("mem"), os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer memory.Close()
	addresses = slices.DeleteFunc(slices.Clone(addresses), func(address uint64) bool {
		_, taken := t.process.text.loops[address+i.shift]
		return taken || !i.isStale(address)
	})
	slices.Sort(addresses)
	var page [pageSize + tracee.WordSize]byte
	for addresses = slices.Compact(addresses); len(addresses) > 0 && !i.gone; {
		first := addresses[0]
		n, _ := slices.BinarySearch(addresses, first&^(pageSize-1)+pageSize)
		length := addresses[n-1] - first + 1
		code := page[:length-1+tracee.WordSize]
		if t.Gather(code, tracee.Span{Addr: first + i.shift, Len: uint64(len(code))}) < len(code) {
			return
		}
		for _, address := range addresses[:n] {
			if !i.toggle(code[address-first:], address, !i.patched[address]) {
				return
			}
		}
		if _, err := memory.WriteAt(code[:length], int64(first+i.shift)); err != nil {
			return
		}
		for _, address := range addresses[:n] {
			i.note(address, !i.patched[address])
		}
		addresses = addresses[n:]
	}
}

// toggle sets or removes a breakpoint in a copy of the code at an address. It returns false if that
// is not the image's code.
func (i *image) toggle(code []byte, address uint64, set bool) bool {
	original := i.Bytes(address, tracee.WordSize)
	for n, b := range original {
		if code[n] != b && code[n] != x86.Trap {
			return false
		}
	}
	if code[0] = original[0]; set {
		code[0] = x86.Trap
	}
	return true
}

// note records whether the image has a breakpoint at an address.
func (i *image) note(address uint64, set bool) {
	if set {
		i.patched[address] = true
	} else {
		delete(i.patched, address)
	}
}

// patch sets or removes a breakpoint. No stop reports that a library is unloaded, so it first
// checks that the code is still there.
func (t *thread) patch(i *image, address uint64, set bool) {
	at := address + i.shift
	if _, taken := t.process.text.loops[at]; taken || i.gone {
		return
	}
	word, ok := t.Peek(at)
	if i.gone = !ok || !i.toggle(word[:], address, set); !i.gone {
		i.note(address, set)
		t.Poke(at, word)
	}
}

// runPastBreakpoints is like Run, but handles the breakpoints on the way. If the thread must wait
// at one, it returns a function that does so instead.
func (t *thread) runPastBreakpoints(sig unix.Signal) (stop tracee.Stop, wait func()) {
	x := t.process.text
	var lifted *place
	for ; ; sig = 0 {
		t.updateBreakpoints()
		if stop = t.runTurn(sig); lifted != nil {
			lifted.module.changes, lifted = append(lifted.module.changes, lifted.Address), nil
		}
		if stop.Event != tracee.Signaled || stop.Status.StopSignal() != unix.SIGTRAP ||
			len(x.images)+len(x.loops)+len(x.runtime.entries) == 0 || t.SignalInfo().Code != fromKernel {
			return stop, nil
		}
		t.LoadRegs()
		at := t.Regs.Rip - 1
		original, isLoop := x.loops[at]
		which := slices.IndexFunc(x.images, func(i *image) bool { return i.patched[at-i.shift] && !i.gone })
		entry, isEntry := x.runtime.entries[at]
		if !isLoop && !isEntry && which < 0 {
			return stop, nil
		}
		t.Regs.Rip = at
		t.RegsChanged()
		t.world.work += stopWork
		if isEntry {
			if wait := entry.enter(t); wait != nil {
				return stop, wait
			}
			t.stepOver(entry.original)
			continue
		}
		if isLoop {
			if t.stepOver(original); t.lap() {
				return tracee.Stop{ID: t.ID, Event: tracee.Spinning}, nil
			}
			continue
		}
		i := x.images[which]
		if wait := t.reach(i.module, at-i.shift); wait != nil {
			return stop, func() {
				if wait(); !t.dead {
					t.leave(i)
				}
			}
		}
		if lifted = t.lift(i); lifted == nil {
			t.leave(i)
		}
	}
}

// lift removes the breakpoint at which the thread stands, if only a place needs it, and returns
// that place. The caller must set it again at the thread's next stop. No other thread runs until
// then, and this saves the stop of a single step.
func (t *thread) lift(i *image) *place {
	address := t.Regs.Rip - i.shift
	p := i.places[address]
	if p == nil || !p.armed || i.wanted[address] > 1 {
		return nil
	}
	t.updateBreakpoints()
	t.patch(i, address, false)
	return p
}

// reach informs the users of a breakpoint. It returns nil unless the thread must wait there.
func (t *thread) reach(m *module, address uint64) (wait func()) {
	m.cover(address)
	t.noteCode(m.codeFile, address)
	t.passWatches(m, address)
	if wait := t.passFunctionTraps(m, address); wait != nil {
		return wait
	}
	if wait := t.passSite(m.sites[address]); wait != nil {
		return wait
	}
	return t.passPlace(m.places[address])
}

// leave takes the thread past the breakpoint at which it stands, if that is still set.
func (t *thread) leave(i *image) {
	t.updateBreakpoints()
	if address := t.Regs.Rip - i.shift; i.patched[address] && !i.gone && !t.stepOver(i.Bytes(address, 1)[0]) {
		delete(i.patched, address)
	}
}

// stepOver executes the instruction whose first byte a breakpoint has replaced. If that faults, it
// returns false and leaves the byte restored, so that the thread faults again when it continues.
func (t *thread) stepOver(original byte) bool {
	at := t.Regs.Rip
	t.Patch(at, []byte{original})
	if !t.Step() {
		return false
	}
	t.Patch(at, []byte{x86.Trap})
	return true
}

// stopInCode notes that the thread waits outside of any call. The Go runtime does not know of such
// a wait, as of a call that should not block; see Process.blocked.
func (t *thread) stopInCode() { t.nr = unix.SYS_GETPID }
