package code

import (
	"strings"

	"rift/harness/sim/internal/x86"
)

// A Place is an instruction before which a thread can be held.
type Place struct {
	Address uint64
	// Sync means that the place is next to an atomic instruction, or to a call that locks, waits or
	// signals, and not on the side of it where the lock is held. The others are the function's
	// entry, its other calls, and where its branches lead.
	Sync  bool
	After bool   // the place follows the operation, instead of preceding it
	Op    uint64 // the address of that operation, or of the call; 0 if there is none
	// Branch means that a conditional jump leads to the place, if it is taken or if it is not.
	Branch bool
	Access bool // it is only a place because of its access to memory; see [File.WithAccesses]
}

// Places returns the places of a function, in order. It returns none unless the whole function can
// be disassembled, and all its jumps confirm the result.
func (f *File) Places(fn Function) []Place {
	starts, found := make([]bool, fn.Size), make(map[uint64]Place)
	add := func(p Place) {
		if known := found[p.Address]; !known.Sync && (p.Sync || known.Op == 0) {
			found[p.Address] = p
		}
	}
	add(Place{Address: fn.Entry()})
	var targets []uint64
	branches := make(map[uint64]bool)
	at, end := fn.Start, fn.Start+uint64(fn.Size)
	for at < end {
		i := f.decode(at)
		if i.Len == 0 {
			return nil
		}
		next, target := at+uint64(i.Len), at+uint64(i.Target)
		inside := i.Target != 0 && !i.Indirect && fn.Start <= target && target < end
		if starts[at-fn.Start] = true; inside {
			targets = append(targets, target)
		}
		switch callee := f.callee(at, i); {
		case at < fn.Entry():
		case i.Kind == x86.Atomic, i.Kind == x86.CompareSwap, i.Kind == x86.Call && synchronizes(callee):
			if i.Kind != x86.Call {
				callee = f.slowPath(next)
			}
			locks, unlocks := locking(callee)
			add(Place{Address: at, Sync: !unlocks, Op: at})
			add(Place{Address: next, Sync: !locks, After: true, Op: at})
		case i.Kind == x86.Jump && !inside && synchronizes(callee):
			_, unlocks := locking(callee)
			add(Place{Address: at, Sync: !unlocks, Op: at})
		case i.Kind == x86.Call && !strings.HasPrefix(callee, "runtime.morestack") && !strings.HasPrefix(callee, "runtime.panic"):
			add(Place{Address: at, Op: at})
		case i.Kind == x86.Branch && inside:
			add(Place{Address: next})
			add(Place{Address: target})
			branches[next], branches[target] = true, true
		}
		at = next
	}
	for _, target := range targets {
		if !starts[target-fn.Start] {
			return nil
		}
	}
	var places []Place
	for offset := uint64(fn.Prologue); at == end && offset < uint64(fn.Size); offset++ {
		if !starts[offset] {
			continue
		}
		if p, ok := found[fn.Start+offset]; ok && f.CanStop(p.Address) {
			p.Branch = branches[p.Address]
			places = append(places, p)
		}
	}
	return places
}

// callee returns the name of the function that the instruction at an address calls or jumps to, or
// "".
func (f *File) callee(address uint64, i x86.Instruction) string {
	if i.Kind != x86.Call && i.Kind != x86.Jump || i.Target == 0 {
		return ""
	}
	target := address + uint64(i.Target)
	if at, ok := f.Enclosing(target); ok && f.Functions[at].Start == target && !i.Indirect {
		return f.Functions[at].Name
	}
	return f.Imports[target]
}

// slowPath returns the function that a Go lock calls if its inlined atomic instruction, which ends
// at an address, finds it contended. It returns "" for other atomic instructions.
func (f *File) slowPath(address uint64) string {
	const farthest = 8 // instructions
	starts := []uint64{address}
	for n := 0; n < len(starts) && f.Go; n++ {
		for at, left := starts[n], farthest; left > 0; left-- {
			i := f.decode(at)
			if callee := f.callee(at, i); strings.Contains(callee, "sync.") && strings.HasSuffix(callee, "ockSlow") {
				return callee
			}
			if i.Kind == x86.Branch && len(starts) == 1 {
				starts = append(starts, at+uint64(i.Target))
			} else if i.Kind != x86.Plain {
				break
			}
			at += uint64(i.Len)
		}
	}
	return ""
}
