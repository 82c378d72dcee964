package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// writeCounts writes how many of the mutants that were shown to fail each build has caught.
func (m *measurement) writeCounts(w io.Writer) {
	fmt.Fprintf(w, "Of %d mutants, %d pass without faults, and %d of those were shown to fail alone.\n", m.taken, len(m.kept), len(m.shown()))
	fmt.Fprintf(w, "The runs without faults took %.0f CPU s.\n\n", m.screener.spent().Seconds())
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Caught in %v\tServer\tAll\tCore\tLibrary\tStorage\tMean CPU s to catch\n", *limit)
	for _, b := range m.builds {
		for _, s := range m.servers {
			m.writeRow(table, b, s.name, func(x mutant) bool { return x.server == s })
		}
		m.writeRow(table, b, "both", func(mutant) bool { return true })
	}
	table.Flush()
	fmt.Fprintln(w)
	for _, b := range m.builds {
		var alarms []failure
		for _, each := range m.benches(b) {
			alarms = slices.Concat(alarms, m.hunts[each].alarms, m.longer[each].alarms)
		}
		fmt.Fprintf(w, "%s took %.0f CPU s in all. Invalid runs without an infected mutant: %d.\n", b.label, b.spent().Seconds(), len(alarms))
		for _, f := range alarms {
			fmt.Fprintf(w, "  %s replay %s\n", b.program, f.Dir)
		}
	}
}

func (m *measurement) writeRow(w io.Writer, b *build, name string, in func(mutant) bool) {
	const all class = "all"
	caught, shown := make(map[class]int), make(map[class]int)
	var cpu time.Duration
	for x := range m.shown() {
		if !in(x) {
			continue
		}
		shown[x.class]++
		shown[all]++
		if f, ok := m.hunts[bench{b, x.server}].found[x.ID]; ok {
			caught[x.class]++
			caught[all]++
			cpu += f.cpu
		}
	}
	fmt.Fprintf(w, "%s\t%s", b.label, name)
	for _, c := range append([]class{all}, classes...) {
		fmt.Fprintf(w, "\t%d/%d", caught[c], shown[c])
	}
	fmt.Fprintf(w, "\t%.0f\n", cpu.Seconds()/float64(max(1, caught[all])))
}

// writeMutants writes what became of each mutant that passes without faults. It is not for the
// sealed half.
func (m *measurement) writeMutants(w io.Writer) {
	shown := m.shown()
	for _, b := range m.builds {
		var caught, missed, survived []string
		for _, x := range m.kept {
			line := fmt.Sprintf("  %s %s", x.server.name, x)
			h := m.hunts[bench{b, x.server}]
			f, isCaught := h.found[x.ID]
			evidence, isShown := shown[x]
			switch {
			case isCaught:
				caught = append(caught, fmt.Sprintf("%s\n    after %.0f s: %.150s", line, f.cpu.Seconds(), f.reason))
			case isShown:
				missed = append(missed, fmt.Sprintf("%s\n    infected: %t; %.150s\n    rift replay %s", line, h.infected[x.ID], evidence.reason, evidence.dir))
			case h.infected[x.ID]:
				survived = append(survived, line)
			}
		}
		writeList(w, b.label+" caught", caught)
		writeList(w, b.label+" infected these, which no run has shown to fail", survived)
		writeList(w, b.label+" missed", missed)
	}
}

func writeList(w io.Writer, title string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(w, "%s:\n%s\n\n", title, strings.Join(lines, "\n"))
	}
}
