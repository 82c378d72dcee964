//go:build linux && amd64

package kernel

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// setTraps replaces the instructions that the simulation must execute itself, in the mapping of a
// file. It returns what it has found in the file.
func (t *thread) setTraps(file string, m tracee.Mapping) x86.Program {
	p, err := t.world.Scans.Scan(file)
	if err != nil && !strings.HasSuffix(file, " (deleted)") {
		t.world.Fail(fmt.Errorf("read a program or library of %s: %w", t, err))
	}
	if name, ok := strings.CutPrefix(m.Path, t.machine.root); ok && err == nil {
		t.world.programs[name] = p.Sum
	}
	t.world.work += time.Duration(m.End-m.Start) * codeWork
	for _, site := range p.Sites {
		if at := m.Start + uint64(site) - m.Offset; m.Start <= at && at < m.End {
			t.Patch(at, []byte{x86.Trap})
		}
	}
	if err == nil {
		t.addImage(file, m, p.Sum)
	}
	return p
}

// Programs returns a short hash of each program and library that has run, by its path.
func (w *World) Programs() map[string]string { return maps.Clone(w.programs) }

// emulate executes the instruction that has raised a signal, and reports whether it is one of
// those.
func (t *thread) emulate(sig unix.Signal) bool {
	t.LoadRegs()
	at := t.Regs.Rip
	if sig == unix.SIGTRAP {
		at--
	}
	code := load[[3]byte](t, at)
	op, ok := x86.At(code[:])
	if !ok {
		return false
	}
	t.emulateOp(op, at)
	return true
}

// emulateOp executes the instruction at an address.
func (t *thread) emulateOp(op x86.Op, at uint64) {
	r := &t.Regs
	switch op {
	case x86.XGETBV:
		r.Rax, r.Rdx = uint64(t.world.Processor.Enabled()), 0
	case x86.CPUID:
		is := t.world.Processor.CPUID(uint32(r.Rax), uint32(r.Rcx))
		r.Rax, r.Rbx, r.Rcx, r.Rdx = uint64(is.A), uint64(is.B), uint64(is.C), uint64(is.D)
	default:
		cycles := uint64(t.read(unix.CLOCK_MONOTONIC)) // at 1 GHz
		r.Rax, r.Rdx = cycles&(1<<32-1), cycles>>32
	}
	if op == x86.RDTSCP {
		r.Rcx = 0
	}
	r.Rip = at + uint64(len(op))
	t.RegsChanged()
}

// mmap serves the calls that the filter stops: those for shared memory, and for the code of a file.
func (t *thread) mmap() int64 {
	a := t.args
	if a[3]&unix.MAP_SHARED != 0 {
		return t.mapShared()
	}
	start := t.execute()
	if start >= 0 {
		file := t.Proc(fmt.Sprint("fd/", t.int(4)))
		name, _ := os.Readlink(file) // only for Programs
		t.setTraps(file, tracee.Mapping{Start: uint64(start), End: uint64(start) + a[1], Offset: a[5], Path: name})
	}
	return start
}
