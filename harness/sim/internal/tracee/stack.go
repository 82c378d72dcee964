//go:build linux && amd64

package tracee

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Keys of the auxiliary vector; see getauxval(3).
const (
	atEnd, atHeaders, atHeaderSize, atHeaderCount, atPageSize, atLoader, atFlags, atEntry = 0, 3, 4, 5, 6, 7, 8, 9
	atUID, atEffectiveUID, atGID, atEffectiveGID, atPlatform, atFeatures, atClockTick     = 11, 12, 13, 14, 15, 16, 17
	atSecure, atRandom, atMoreFeatures, atProgram, atVDSO, atSignalStack                  = 23, 25, 26, 31, 33, 51
)

// A stack is what the kernel has told a new program.
type stack struct {
	args, env []uint64 // the addresses of the strings
	vector    map[uint64]uint64
}

func (t *Thread) readStack(at uint64) stack {
	var words []uint64
	next := func() (word uint64) {
		if len(words) == 0 {
			words = ReadAll[uint64](t, at, pageSize/WordSize)
		}
		word, words, at = words[0], words[1:], at+WordSize
		return word
	}
	s := stack{vector: make(map[uint64]uint64)}
	next() // the number of arguments
	for _, list := range []*[]uint64{&s.args, &s.env} {
		for word := next(); word != 0; word = next() {
			*list = append(*list, word)
		}
	}
	for key := next(); key != atEnd; key = next() {
		s.vector[key] = next()
	}
	return s
}

// rewriteStack replaces what the kernel has told a new program, below its strings, with what every
// simulated kernel tells it. It takes the stack pointer, and returns the new one.
func (t *Thread) rewriteStack(top uint64, s Setup, moved func(uint64) uint64) uint64 {
	const ticksPerSecond = 100
	old := t.readStack(top)
	v := old.vector
	vector := []uint64{
		atVDSO, vdsoAddress, atSignalStack, signalStackSize, atFeatures, uint64(s.Features), atPageSize, pageSize, atClockTick, ticksPerSecond,
		atHeaders, moved(v[atHeaders]), atHeaderSize, v[atHeaderSize], atHeaderCount, v[atHeaderCount],
		atLoader, moved(v[atLoader]), atFlags, 0, atEntry, moved(v[atEntry]),
		atUID, s.User[0], atEffectiveUID, s.User[0], atGID, s.User[1], atEffectiveGID, s.User[1], atSecure, 0,
		atRandom, v[atRandom], atMoreFeatures, 0, atProgram, v[atProgram], atPlatform, v[atPlatform], atEnd, 0,
	}
	table := Bytes(slices.Concat([]uint64{uint64(len(old.args))}, old.args, []uint64{0}, old.env, []uint64{0}, vector))
	const alignment = 16
	start := (v[atRandom] - uint64(len(table))) &^ (alignment - 1)
	t.Store(top-usedBelow, make([]byte, v[atRandom]-top+usedBelow))
	t.Store(start, table)
	Write(t, v[atRandom], s.Random)
	t.describeMemory(old, start, vector)
	return start
}

// describeMemory gives the kernel the new auxiliary vector, which it shows in /proc, and the place
// of the heap. Kernels disagree on that for a static position-independent program.
func (t *Thread) describeMemory(s stack, top uint64, vector []uint64) {
	heap := uint64(separateHeap)
	if s.vector[atEntry] < vdsoAddress {
		heap = t.must("find the heap", unix.SYS_BRK)
	}
	end := s.vector[atProgram] // its name follows the other strings
	env := append(s.env, end)[0]
	m := struct { // a prctl_mm_map
		code, data, heap [2]uint64
		stack            uint64
		args, env        [2]uint64
		vector           uint64
		vectorSize       uint32
		program          int32
	}{
		code: [2]uint64{heap - 2, heap - 1}, data: [2]uint64{heap - 1, heap - 1}, // only their order matters
		heap: [2]uint64{heap, heap}, stack: top, args: [2]uint64{append(s.args, env)[0], env}, env: [2]uint64{env, end},
		vectorSize: uint32(len(vector) * WordSize), program: -1,
	}
	size := uint64(unsafe.Sizeof(m))
	m.vector = Scratch + size
	Write(t, Scratch, m)
	t.Store(m.vector, Bytes(vector))
	t.must("set the auxiliary vector", unix.SYS_PRCTL, unix.PR_SET_MM, unix.PR_SET_MM_MAP, Scratch, size)
}
