package code

import (
	"slices"

	"rift/harness/sim/internal/x86"
)

// WithAccesses adds places to those of a function, so that one lies between any two of its accesses
// to memory that other threads may share. Each instruction that updates such memory gets one too.
func (f *File) WithAccesses(fn Function, places []Place) (all []Place) {
	accessed := false // since the last place
	for at := fn.Entry(); len(places)+len(all) > 0 && at < fn.Start+uint64(fn.Size); {
		i := f.decode(at)
		access, accesses := f.Access(at)
		if len(places) > 0 && places[0].Address == at {
			all, places, accessed = append(all, places[0]), places[1:], false
		} else if accesses && (accessed || access.Updates) {
			all = append(all, Place{Address: at, Access: true})
		}
		accessed, at = accessed || accesses || i.Kind == x86.Call, at+uint64(max(1, i.Len))
	}
	return slices.Clip(all)
}

// Access returns the access of the instruction at an address, unless that is atomic or has none.
func (f *File) Access(address uint64) (x86.Access, bool) {
	if i := f.decode(address); i.Kind == x86.Plain {
		return x86.AccessOf(f.Bytes(address, i.Len))
	}
	return x86.Access{}, false
}
