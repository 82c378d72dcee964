package docsgen

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/checker"
	"rift/cmd/internal/check/promise"
	"rift/harness/system"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
	"rift/workloads"
)

// checkerMethods returns the table of the checkers' costs, sources and tests.
func checkerMethods() (string, error) {
	links := strings.NewReplacer("](../", "](../docs/", "](", "](../docs/reference/")
	rows := [][]string{{"Checker", "Checks", "Cost, source and tests"}}
	for _, r := range checkerRows {
		details := r.cost
		if r.source != "" {
			details += ". " + r.source
		}
		details += ". " + link("Rejects", r.rejects) + ", " + link("accepts", r.nearMiss())
		if bugs := plantedBugs(r.name); bugs != "" {
			details += ". Finds " + bugs
		}
		rows = append(rows, []string{"`" + r.name + "`", links.Replace(r.guarantee), details})
	}
	return table(rows), nil
}

// plantedBugs lists the bugs that a checker is expected to find. Of a checker with several methods,
// the row of the search has them.
func plantedBugs(row string) string {
	var names []string
	for _, newSystem := range system.All {
		for _, b := range newSystem("").Bugs() {
			name := "`" + b.Name + "`"
			if b.Checker == strings.TrimSuffix(row, ": search") && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return strings.Join(names, ", ")
}

// models lists the models of the linearizability checker, with their test cases.
func models() (string, error) {
	var b strings.Builder
	for _, m := range checker.Models() {
		examples, known := modelExamples[m.Name]
		if !known {
			return "", fmt.Errorf("model %s is missing from modelExamples", m.Name)
		}
		fmt.Fprintf(&b, "- `%s`: %s, %s\n", m.Name,
			link("rejects", modelTestdata+examples[0]), link("accepts", modelTestdata+examples[1]))
	}
	return b.String(), nil
}

// workloadTable returns the table of workloads and their checkers.
func workloadTable() (string, error) {
	rows := [][]string{{"Workload", "Operations", "Checker"}}
	for _, w := range workloads.All {
		names := lists.Map(w.Checkers(), func(c checker.Named) string { return "`" + c.Name + "`" })
		rows = append(rows, []string{"`" + w.Name + "`", w.Doc, strings.Join(names, ", ")})
	}
	return table(rows), nil
}

// guarantees lists what rift check can check, with the functions and flags of each guarantee.
// Consecutive names with the same description share an entry.
func guarantees() (string, error) {
	var b strings.Builder
	var names []string
	for i, p := range promise.All {
		names = append(names, "**`"+p.Name+"`**")
		if i+1 < len(promise.All) && describe(promise.All[i+1]) == describe(p) {
			continue
		}
		fmt.Fprintf(&b, "- %s: %s\n", strings.Join(names, ", "), describe(p))
		names = nil
	}
	return b.String(), nil
}

func describe(p promise.Promise) string {
	text := p.Doc + "<br>\n  " + p.Calls
	for _, s := range p.Settings {
		text += fmt.Sprintf("<br>\n  `%s`: %s", s.Flag(), s.Doc)
	}
	return text
}

// exampleFile is the history that docs/reference/histories.md shows.
const exampleFile = "examples/reads-go-back.jsonl"

// example returns a history, the command that checks it, and the verdict that it prints.
func (d Docs) example() (string, error) {
	path := filepath.Join(d.Dir, exampleFile)
	lines, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	exit, out, err := d.Run("check", "--workload", "register", path)
	if err != nil {
		return "", err
	}
	out = strings.TrimSpace(out)
	verdict := out[strings.LastIndex(out, "\n")+1:]
	return fmt.Sprintf("```json\n%s```\n\n    $ rift check --workload register docs/%s\n    ...\n    %s\n\nThe exit code is %d.",
		lines, exampleFile, verdict, exit), nil
}

// systemFileParts returns the generators for docs/reference/system-file.md.
func systemFileParts() map[string]func() (string, error) {
	parts := map[string]func() (string, error){"variables": variables}
	for name := range systemfile.Fields() {
		parts[name] = func() (string, error) { return fields(name), nil }
	}
	return parts
}

// shortTypes has the names that the reference defines for the most frequent types of value.
var shortTypes = strings.NewReplacer(
	"list of arguments, or a string for sh to run", "command",
	"request such as POST /compact, a command, or a mapping", "step",
	"duration, such as 30s or 2m", "duration",
	"JSON path, such as .id", "JSON path",
	"path that starts with /", "path",
)

// fields lists the fields of one part of a system file.
func fields(part string) string {
	var b strings.Builder
	for _, f := range systemfile.Fields()[part] {
		fmt.Fprintf(&b, "- **`%s`** (%s): %s\n", f.Name, shortTypes.Replace(strings.TrimPrefix(f.Value, "a ")), f.Doc)
	}
	return b.String()
}

// variables lists the variables that a system file can use.
func variables() (string, error) {
	var b strings.Builder
	for _, v := range systemfile.Variables {
		fmt.Fprintf(&b, "- **`$%s`**: %s\n", v.Name, v.Doc)
	}
	return b.String(), nil
}
