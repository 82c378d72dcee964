//go:build linux && amd64

package kernel

import (
	"maps"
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
	c := coverage{entries: make(map[uint64]int)}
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
	if h := m.machine.world.holds; h.command != nil && !h.on { // only its holds use its coverage
		return
	}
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

// criticalWords occur in the names of the functions for recovery, replication and errors.
var criticalWords = strings.Fields(`recover replay restore repair redo snapshot checkpoint compact truncat
	replicat catchup resync elect campaign vote leader failover promote stepdown
	rollback roll_back abort retry corrupt fail timeout handleerr handle_err onerr on_err reporterr report_err`)

// isCritical reports whether the last part of a function's name has one of those words. That leaves
// out closures, and methods that only format an error. Each branch of a snapshot asks this of every
// function, so a regular expression would be too slow.
func isCritical(name string) bool {
	last := strings.ReplaceAll(strings.ToLower(name[strings.LastIndexAny(name, ".:")+1:]), "select", "s")
	return slices.ContainsFunc(criticalWords, func(word string) bool { return strings.Contains(last, word) })
}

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
		if fn.Size >= inlinable && fn.Listed() && !entered[fn.Name] && isCritical(fn.Name) {
			c.Missed = append(c.Missed, fn.Name)
		}
	}
	slices.Sort(c.Missed)
	c.Missed = slices.Compact(c.Missed)
	return c
}
