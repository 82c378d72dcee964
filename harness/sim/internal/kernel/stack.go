//go:build linux && amd64

package kernel

import (
	"os"
	"path"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/tracee"
)

// Stacks returns the stacks of all threads of the machine's program, with times on the world's
// clock.
func (m *Machine) Stacks() (all []history.StackDump) {
	for _, p := range m.processes {
		if !p.visitor && !p.halted { // where that has stopped differs from run to run
			all = append(all, p.dumpStacks(p.threads...))
		}
	}
	return all
}

func (p *Process) dumpStacks(threads ...*thread) history.StackDump {
	u := threads[0].newUnwinder()
	defer u.close()
	dump := history.StackDump{Time: p.machine.world.now, Node: p.machine.Name, Program: p.program}
	for _, t := range threads {
		dump.Threads = append(dump.Threads, history.Stack{Thread: t.name(), Frames: u.frames(t, t.unwindState())})
	}
	return dump
}

func (t *thread) name() string {
	name, _ := os.ReadFile(t.Proc("comm")) // it is only a hint
	return strings.TrimSpace(string(name))
}

// An unwinder walks the stacks of a process.
type unwinder struct {
	process  *Process
	mappings []tracee.Mapping
	files    map[string]*code.File // by their real paths; nil if one cannot be read

	interrupted []code.Registers // by the signals whose handlers it has passed, the innermost first
}

func (t *thread) newUnwinder() *unwinder {
	return &unwinder{process: t.process, mappings: t.Mappings(), files: make(map[string]*code.File)}
}

func (u *unwinder) close() {
	for _, f := range u.files {
		if f != nil {
			f.Close()
		}
	}
}

// returnsFromSignal is the code to which a signal handler returns.
const returnsFromSignal = "\x48\xc7\xc0\x0f\x00\x00\x00\x0f\x05" // mov rax, SYS_rt_sigreturn; syscall

// unwindState returns the registers from which the thread's stack is unwound.
func (t *thread) unwindState() code.Registers {
	v := t.View()
	return code.Registers{v.Rax, v.Rdx, v.Rcx, v.Rbx, v.Rsi, v.Rdi, v.Rbp, v.Rsp, v.R8, v.R9, v.R10, v.R11, v.R12, v.R13, v.R14, v.R15, v.Rip}
}

// frames returns the innermost calls of a thread, starting from some registers.
func (u *unwinder) frames(t *thread, r code.Registers) (all []history.Frame) {
	const most = 40
	for called := uint64(0); r[code.PC] != 0 && len(all) < most; called = 1 {
		if string(tracee.ReadAll[byte](t.Thread, r[code.PC], len(returnsFromSignal))) == returnsFromSignal {
			v := t.Interruption(r[code.SP])
			r, called = code.Registers{v.Rax, v.Rdx, v.Rcx, v.Rbx, v.Rsi, v.Rdi, v.Rbp, v.Rsp, v.R8, v.R9, v.R10, v.R11, v.R12, v.R13, v.R14, v.R15, v.Rip}, 0
			u.interrupted = append(u.interrupted, r)
		}
		at := r[code.PC] - called // a return address may be that of the next line or function
		which := u.codeAt(at)
		if called == 1 && (which < 0 || u.isOurs(u.mappings[which])) {
			break
		}
		if which < 0 || u.isOurs(u.mappings[which]) { // a call through a bad pointer, or of the vDSO
			r = u.caller(t, r, nil, 0, true)
			continue
		}
		frame, file := u.describe(u.mappings[which], at)
		all, r = append(all, frame), u.caller(t, r, file, frame.Address, called == 0)
	}
	return all
}

// caller returns the registers of the caller of the code at an address of a file, which may be nil.
// It follows the frame pointer unless the file has a rule.
func (u *unwinder) caller(t *thread, r code.Registers, file *code.File, address uint64, innermost bool) code.Registers {
	read := func(at uint64) uint64 { return load[uint64](t, at) }
	if file != nil {
		if caller, ok := file.Caller(address, r, read); ok {
			return caller
		}
	}
	if top := read(r[code.SP]); innermost && u.codeAt(top) >= 0 { // as Go's system calls, it has no frame
		r[code.PC], r[code.SP] = top, r[code.SP]+tracee.WordSize
		return r
	}
	r[code.SP], r[code.BP], r[code.PC] = r[code.BP]+2*tracee.WordSize, read(r[code.BP]), read(r[code.BP]+tracee.WordSize)
	return r
}

// codeAt returns the index of the mapping that has code at an address, or -1.
func (u *unwinder) codeAt(at uint64) int {
	return slices.IndexFunc(u.mappings, func(m tracee.Mapping) bool { return m.Start <= at && at < m.End && m.Mode[2] == 'x' })
}

// isOurs reports whether the simulation has added a mapping.
func (u *unwinder) isOurs(m tracee.Mapping) bool {
	return m.Path == u.process.machine.root+u.process.machine.world.Pages
}

// describe returns the frame of the code at an address of a mapping, and its file if that is known.
func (u *unwinder) describe(m tracee.Mapping, at uint64) (frame history.Frame, file *code.File) {
	w := u.process.machine.world
	name, ok := strings.CutPrefix(m.Path, u.process.machine.root)
	if !ok {
		return frame, nil
	}
	sum, offset := w.programs[name], at-m.Start+m.Offset
	file, tried := u.files[m.Path]
	if !tried && sum != "" {
		file, _ = code.Open(m.Path, sum, w.Scans.Dir) // then its frames have no names
		u.files[m.Path] = file
	}
	if frame = (history.Frame{File: path.Base(name), Address: offset}); file == nil {
		return frame, nil
	}
	frame.Address, _ = file.AddressAt(offset)
	frame.Line, frame.Runtime = file.SourceLine(frame.Address), w.identify(m.Path, sum).Role != code.Application
	if i, ok := file.Enclosing(frame.Address); ok {
		frame.Function, frame.Runtime = code.Short(file.Functions[i].Name), frame.Runtime || !file.Functions[i].Own
	}
	return frame, file
}
