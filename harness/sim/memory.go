package sim

import (
	"errors"
	"sync"

	"github.com/tetratelabs/wazero/experimental"
)

// memories allocates the memory of guests. When a guest ends, the next one reuses its memory, since
// clearing used pages is cheaper than getting new ones from the system. It is safe for concurrent
// use.
type memories struct {
	mu   sync.Mutex
	idle []*memory
}

// maxIdle is how many memories are kept for later guests. That is enough for a world or two.
const maxIdle = 16

// maxKept is how many bytes of each stay resident. Without this limit, each memory would in time be
// as large as the largest guest of a soak.
const maxKept = 32 << 20

// The address space that is reserved for a guest, and the part of it that the guest can use. An
// address in WebAssembly has 32 bits, and an instruction adds an offset of 32 bits. So the reserved
// space has every address that a guest can name. If an engine does not check addresses (see package
// engine), the hardware catches invalid ones. That engine treats constant addresses as signed
// numbers, so guests can only use half of the addresses.
const (
	reserved  = 1<<33 + 1<<16
	maxMemory = 1 << 31
)

// Allocate returns a memory of length 0.
func (m *memories) Allocate(_, _ uint64) experimental.LinearMemory {
	m.mu.Lock()
	defer m.mu.Unlock()
	if last := len(m.idle) - 1; last >= 0 {
		lent := m.idle[last]
		m.idle = m.idle[:last]
		return lent
	}
	return &memory{from: m}
}

// memory is the memory of one guest. If its address space could be reserved, it never moves.
// Otherwise it is an ordinary slice, which only works with an engine that checks addresses.
type memory struct {
	from  *memories
	bytes []byte // zero beyond its length
	space space
}

// Reallocate changes the memory's length.
func (m *memory) Reallocate(size uint64) []byte {
	if size > maxMemory {
		return nil
	}
	if m.bytes == nil {
		m.bytes = m.space.reserve()
	}
	switch {
	case m.space.open(size):
	case size > uint64(cap(m.bytes)):
		// most guests need much more than they begin with, so the memory grows by doubling
		larger := make([]byte, size, max(size, 2*uint64(cap(m.bytes))))
		copy(larger, m.bytes)
		m.bytes = larger
	}
	m.bytes = m.bytes[:size]
	return m.bytes
}

// Free returns the memory for the next guest.
func (m *memory) Free() {
	clear(m.bytes)
	m.space.trim(maxKept)
	m.bytes = m.bytes[:0]
	m.from.mu.Lock()
	defer m.from.mu.Unlock()
	if len(m.from.idle) < maxIdle {
		m.from.idle = append(m.from.idle, m)
		return
	}
	m.space.release()
}

// check returns an error if the system cannot give guests the memory that they need.
func (m *memories) check() error {
	probe := m.Allocate(0, 0)
	defer probe.Free()
	if cap(probe.Reallocate(1)) < reserved && Unchecked() {
		return errors.New("cannot reserve 8 GiB of address space for each node: set `ulimit -v unlimited`, or build rift with a plain `go build`")
	}
	return nil
}

// close returns unused memory to the system.
func (m *memories) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, one := range m.idle {
		one.space.release()
	}
	m.idle = nil
}
