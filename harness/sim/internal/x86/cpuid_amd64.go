package x86

import "cmp"

// Registers are the results of CPUID.
type Registers struct{ A, B, C, D uint32 }

// cpuid executes the instruction.
func cpuid(leaf, subleaf uint32) (a, b, c, d uint32)

// Features are the bits of CPUID that a processor may lack: ECX of leaf 1, and EBX of leaf 7.
type Features [2]uint32

// usual has the features of x86-64-v3 with AES and CLMUL, which processors have had since Haswell
// and Zen. RDRAND, RDSEED, RDPID and transactional memory are not deterministic.
var usual = Features{1<<0 | 1<<1 | 1<<9 | 1<<12 | 1<<13 | 1<<19 | 1<<20 | 1<<22 | 1<<23 | 1<<25 | 1<<26 | 1<<27 | hasAVX | 1<<29, 1<<3 | 1<<5 | hasBMI2}

// The other bits are fixed, since some hypervisors hide features that every processor has.
const (
	hasAVX, hasBMI2    = 1 << 28, 1 << 8
	hasLAHF, hasLZCNT  = 1 << 0, 1 << 5
	features1D         = 0x078bfbff
	featuresExtendedD  = 1<<11 | 1<<20 | 1<<29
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

// cacheCodes describes the same caches with one byte each. If it only referred to the table above,
// glibc would search that a dozen times in every process, with a stop for each entry.
var cacheCodes = Registers{A: 0x21_30_2c_01, B: 0xe4}

// Processor answers CPUID for a simulated processor with a single core.
type Processor struct{ Features Features }

// NewProcessor returns a processor with the usual features, as far as this machine has them. If
// limit is not zero, it has only those among them.
func NewProcessor(limit Features) Processor {
	var real Features
	_, _, real[0], _ = cpuid(1, 0)
	if last, _, _, _ := cpuid(0, 0); last >= 7 {
		_, real[1], _, _ = cpuid(7, 0)
	}
	limit = cmp.Or(limit, usual)
	return Processor{Features{real[0] & usual[0] & limit[0], real[1] & usual[1] & limit[1]}}
}

// CPUID returns the answer for a leaf.
func (p Processor) CPUID(leaf, subleaf uint32) Registers {
	switch {
	case leaf == 0:
		return Registers{leafState, 0x756e6547, 0x6c65746e, 0x49656e69} // GenuineIntel
	case leaf == 1:
		return Registers{signature, oneCore, p.Features[0], features1D}
	case leaf == 2:
		return cacheCodes
	case leaf == 4 && subleaf < uint32(len(caches)):
		return caches[subleaf]
	case leaf == 7 && subleaf == 0:
		return Registers{B: p.Features[1]}
	case leaf == leafState && subleaf == 0:
		return Registers{A: p.Enabled(), B: stateSize, C: stateSize}
	case leaf == leafState && subleaf == avxState:
		return Registers{A: avxSize, B: avxOffset}
	case leaf == extended:
		return Registers{A: extended + 8}
	case leaf == extended+1 && p.Features[1]&hasBMI2 != 0:
		return Registers{C: hasLAHF | hasLZCNT, D: featuresExtendedD}
	case leaf == extended+1:
		return Registers{C: hasLAHF, D: featuresExtendedD}
	case leaf == extended+8:
		return Registers{A: 0x302e} // 48 bits of virtual addresses, 46 of physical ones
	}
	return Registers{}
}

// Enabled returns the result of XGETBV: the sets of registers that programs may use.
func (p Processor) Enabled() uint32 {
	if p.Features[0]&hasAVX == 0 {
		return 1<<avxState - 1
	}
	return 1<<(avxState+1) - 1
}
