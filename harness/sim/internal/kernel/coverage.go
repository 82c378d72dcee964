//go:build linux && amd64

package kernel

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
)

// coverage records which of a file's own functions have run, on any machine. Each has a breakpoint
// until then.
type coverage struct {
	entries  map[uint64]int // the indexes of the own functions, by their entries
	reached  []bool         // by index
	common   []uint8        // by index: how often a trap for a rare function has let it pass
	ownSize  int            // of the own functions, in bytes
	stripped bool           // hardly any of them have names
	serves   bool           // a process that had it mapped has listened on a socket
}

func newCoverage(f *code.File) coverage {
	const perName = 50 // even a stripped program exports a few
	named := 0
	c := coverage{entries: make(map[uint64]int), reached: make([]bool, len(f.Functions)), common: make([]uint8, len(f.Functions))}
	for i, fn := range f.Functions {
		if fn.Own {
			c.entries[fn.Entry()], c.ownSize = i, c.ownSize+int(fn.Size)
			if fn.Name != "" {
				named++
			}
		}
	}
	c.stripped = named*perName < len(c.entries)
	return c
}

func (m *module) armUnreached() {
	for i, fn := range m.Functions {
		if fn.Own && !m.reached[i] {
			m.arm(fn.Entry())
		}
	}
}

// cover notes that a thread has reached an address, which may be the entry of a new function.
func (b *codeFile) cover(address uint64) {
	i, isEntry := b.entries[address]
	if !isEntry || b.reached[i] {
		return
	}
	b.reached[i] = true
	for _, m := range b.modules {
		m.disarm(address)
		m.addPlaces(i)
	}
}

// noteServer notes that the process is a server, unlike the tools that set one up.
func (p *Process) noteServer() {
	for _, i := range p.text.images {
		i.serves = true
	}
	w := p.machine.world
	w.gaps = w.gaps.Merge(p.text.gaps)
}

// critical matches the functions for recovery, replication and errors, by the last part of their
// names. It leaves out closures, and methods that only format an error.
var critical = regexp.MustCompile(`(?i)recover|replay|restore|repair|redo|snapshot|checkpoint|compact|truncat|` +
	`replicat|catchup|resync|(^|[^s])elect|campaign|vote|leader|failover|promote|stepdown|` +
	`roll_?back|abort|retry|corrupt|fail|timeout|(handle|on|report)_?err`)

// Coverage returns which functions of the nodes' servers have run.
func (w *World) Coverage() (all history.Coverage) {
	for _, sum := range slices.Sorted(maps.Keys(w.codeFiles)) {
		if b := w.codeFiles[sum]; b != nil && b.serves && !b.interpreter && !b.stripped {
			if c := b.summary(); c.Functions > 0 {
				all = append(all, c)
			}
		}
	}
	return all
}

func (b *codeFile) summary() history.ProgramCoverage {
	const inlinable = 256 // a smaller function may have run inside its callers
	c := history.ProgramCoverage{Program: b.name, Sum: b.sum}
	entered := make(map[string]bool) // instances of a generic function have the same name
	for i, fn := range b.Functions {
		if fn.Listed() {
			c.Add(b.reached[i])
			entered[fn.Name] = entered[fn.Name] || b.reached[i]
		}
	}
	for _, fn := range b.Functions {
		last := fn.Name[strings.LastIndexAny(fn.Name, ".:")+1:]
		if fn.Size >= inlinable && fn.Listed() && !entered[fn.Name] && critical.MatchString(last) {
			c.Missed = append(c.Missed, fn.Name)
		}
	}
	slices.Sort(c.Missed)
	c.Missed = slices.Compact(c.Missed)
	return c
}
