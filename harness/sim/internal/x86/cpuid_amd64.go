package x86

import (
	"crypto/sha256"
	"fmt"
)

// Registers are the results of CPUID.
type Registers struct{ A, B, C, D uint32 }

// cpuid executes the instruction.
func cpuid(leaf, subleaf uint32) (a, b, c, d uint32)

// The feature bits of a simulated processor, unless the real one lacks them. They are those of
// x86-64-v3 with AES and CLMUL, so that processors since Haswell and Zen look alike. RDRAND,
// RDSEED, RDPID and transactional memory are not deterministic.
const (
	features1C         = 1<<0 | 1<<1 | 1<<9 | 1<<12 | 1<<13 | 1<<19 | 1<<20 | 1<<22 | 1<<23 | 1<<25 | 1<<26 | 1<<27 | 1<<28 | 1<<29
	features1D         = 0x078bfbff
	features7B         = 1<<3 | 1<<5 | 1<<8
	featuresExtendedC  = 1<<0 | 1<<5
	featuresExtendedD  = 1<<11 | 1<<20 | 1<<27 | 1<<29
	extended           = 0x8000_0000
	leafState          = 0xd
	signature, oneCore = 0x000306c3, 0x0001_0800 // Haswell; one thread, cache lines of 64 bytes
)

// XSAVE writes all registers that a program names and the real processor has, so every processor
// asks for as much room as one with AMX.
const (
	stateSize          = 11008
	avxState           = 2 // its number, after those of x87 and SSE
	avxOffset, avxSize = 576, 256
)

// caches describes the first-level caches for data and code, the second and the third level.
var caches = []Registers{{0x121, 0x01c0003f, 0x3f, 0}, {0x122, 0x01c0003f, 0x3f, 0}, {0x143, 0x01c0003f, 0x1ff, 0}, {0x163, 0x03c0003f, 0x1fff, 0}}

// Processor answers CPUID for a simulated processor with a single core. The zero value is ready.
type Processor struct{ real map[[2]uint32]Registers }

// host returns what this machine's processor answers, which is slow in a virtual machine.
func (p *Processor) host(leaf, subleaf uint32) Registers {
	r, ok := p.real[[2]uint32{leaf, subleaf}]
	if !ok {
		if r.A, r.B, r.C, r.D = cpuid(leaf, subleaf); p.real == nil {
			p.real = make(map[[2]uint32]Registers)
		}
		p.real[[2]uint32{leaf, subleaf}] = r
	}
	return r
}

// CPUID returns the answer for a leaf.
func (p *Processor) CPUID(leaf, subleaf uint32) Registers {
	switch {
	case leaf == 0:
		return Registers{leafState, 0x756e6547, 0x6c65746e, 0x49656e69} // GenuineIntel
	case leaf == 1:
		return Registers{signature, oneCore, p.host(1, 0).C & features1C, p.host(1, 0).D & features1D}
	case leaf == 2:
		return Registers{A: 0xff01} // see leaf 4
	case leaf == 4 && subleaf < uint32(len(caches)):
		return caches[subleaf]
	case leaf == 7 && subleaf == 0:
		return Registers{B: p.host(7, 0).B & features7B}
	case leaf == leafState && subleaf == 0:
		return Registers{A: p.Enabled(), B: stateSize, C: stateSize}
	case leaf == leafState && subleaf == avxState:
		return Registers{A: avxSize, B: avxOffset}
	case leaf == extended:
		return Registers{A: extended + 8}
	case leaf == extended+1:
		return Registers{C: p.host(leaf, 0).C & featuresExtendedC, D: p.host(leaf, 0).D & featuresExtendedD}
	case leaf == extended+8:
		return Registers{A: 0x302e} // 48 bits of virtual addresses, 46 of physical ones
	}
	return Registers{}
}

// Enabled returns the result of XGETBV: the sets of registers that programs may use.
func (p *Processor) Enabled() uint32 {
	const hasAVX = 1 << 28
	if p.host(1, 0).C&hasAVX == 0 {
		return 1<<avxState - 1
	}
	return 1<<(avxState+1) - 1
}

// Fingerprint returns a short hash of all that programs can learn about the processor.
func (p *Processor) Fingerprint() string {
	all := fmt.Append(nil, p.CPUID(1, 0), p.CPUID(7, 0), p.CPUID(extended+1, 0))
	return fmt.Sprintf("%.6x", sha256.Sum256(all))
}
