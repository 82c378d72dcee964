package docsgen

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rift/cmd/internal/setup/faulttrial"
	"rift/harness/history"
	"rift/nemesis"
)

// usualTargets are the targets that docs/reference/faults.md names once for all faults.
const usualTargets = "leader, one, minority, majority, all, random"

// A fact is one line about a kind of fault. It is left out if its text is empty.
type fact struct{ label, text string }

// faultUse returns what a user must know to inject a kind of fault.
func faultUse(k nemesis.Kind) []fact {
	return []fact{
		{"Targets", strings.Join(slices.Concat(k.Targets, k.Named), ", ")},
		{"Arguments", strings.Join(arguments(k), ", ")},
		{"Requires", k.Needs},
	}
}

// faultMethod returns how a kind of fault is injected and proven.
func faultMethod(k nemesis.Kind) []fact {
	return []fact{{"Method", k.How}, {"Evidence", k.Proof}}
}

// faultSections returns a generator that writes a section for each kind. A long line that an
// earlier kind has too becomes a reference to that kind.
func faultSections(kinds []nemesis.Kind, facts func(nemesis.Kind) []fact) func() (string, error) {
	const longLine = 40
	return func() (string, error) {
		var sections []string
		first := make(map[string]string) // line -> the first kind that has it
		for _, k := range kinds {
			section := fmt.Sprintf("### %s\n\n%s\n\n", k.Name, k.Doc)
			for _, f := range facts(k) {
				if f.text == "" || f.text == usualTargets {
					continue
				}
				if earlier, seen := first[f.text]; seen && len(f.text) > longLine {
					f.text = fmt.Sprintf("as for [%s](#%[1]s)", earlier)
				} else {
					first[f.text] = k.Name
				}
				section += fmt.Sprintf("- **%s:** %s\n", f.label, f.text)
			}
			sections = append(sections, strings.TrimSpace(section))
		}
		return strings.Join(sections, "\n\n"), nil
	}
}

// arguments returns an example of each argument that generated plans use for a kind.
func arguments(k nemesis.Kind) []string {
	const samples = 50 // per target; some arguments appear only in some variants of a fault
	var all []string
	seen := make(map[string]bool)
	for _, target := range slices.Concat(k.Targets, k.Named) {
		r := history.Rand(1, "docs/"+k.Name+"/"+target)
		for range samples {
			args := k.Draw(r, []string{target}).Args
			for _, name := range slices.Sorted(maps.Keys(args)) {
				if !seen[name] {
					seen[name] = true
					all = append(all, fmt.Sprintf("`%s=%s`", name, args[name]))
				}
			}
		}
	}
	return all
}

// measuredFile holds the results of rift bench --faults, relative to the manual's directory.
const measuredFile = "measured/faults.json"

// faultTimes returns the table of how long faults take, and Rift's own overhead.
func (d Docs) faultTimes() (string, error) {
	m, err := faulttrial.Read(filepath.Join(d.Dir, measuredFile))
	if err != nil {
		return "", err
	}
	rows := [][]string{{"Fault", "Inject (with evidence)", "Heal (with evidence)"}}
	var unproven []string
	for _, k := range nemesis.Kinds {
		f, ok := m.Of(k.Name)
		if !ok {
			continue
		}
		if trials := cmp.Or(f.Repetitions, m.Repetitions); f.Proven < trials {
			unproven = append(unproven, fmt.Sprintf("`%s` (%d of %d)", k.Name, f.Proven, trials))
		}
		rows = append(rows, []string{
			f.Kind,
			fmt.Sprintf("%.1f (%.1f)", f.Applied.P50, f.AppliedProof.P50),
			fmt.Sprintf("%.1f (%.1f)", f.Healed.P50, f.HealedProof.P50),
		})
	}
	note := ""
	if len(unproven) > 0 {
		note = "\nThese faults were proven in only some trials: " + strings.Join(unproven, ", ") + "."
	}
	return fmt.Sprintf(`Median milliseconds over %d trials, on %d nodes (%s): %s.%s

%s
At %.0f writes a second, Rift and its clients used %.1f%% of one core, and %.1f%% with %d network faults on an idle link.`,
		m.Repetitions, m.Nodes, m.Cluster, m.Machine, note, table(rows),
		m.Overhead.Rate, m.Overhead.Plain, m.Overhead.Armed, len(m.Overhead.Kinds)), nil
}
