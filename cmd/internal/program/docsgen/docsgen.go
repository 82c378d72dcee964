// Package docsgen generates the parts of the manual that come from the code: commands, faults,
// workloads, checkers, guarantees, disk states and system file fields. Each part stands between a
// pair of marker comments in a Markdown file. Details for developers go beside their code.
package docsgen

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// Docs is the manual's directory.
type Docs struct {
	Dir string
	// Commands lists those whose whole help the manual has.
	Commands []string
	// Run runs a rift command, and returns its exit code and output.
	Run func(args ...string) (exit int, out string, err error)
}

// parts maps each file to its generators, by the name of their markers.
func (d Docs) parts() map[string]map[string]func() (string, error) {
	kinds := slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds, nemesis.ObjectKinds)
	return map[string]map[string]func() (string, error){
		"reference/histories.md":   {"example": d.example, "values": guarantees},
		"reference/faults.md":      {"faults": faultSections(kinds, faultUse), "kubernetes": faultSections(nemesis.KubernetesKinds, faultUse)},
		"reference/disks.md":       {"states": diskStates},
		"reference/flags.md":       {"flags": d.flags},
		"internals/benchmarks.md":  {"faults": d.faultTimes},
		"reference/system-file.md": systemFileParts(),
		"reference/checkers.md":    {"workloads": workloadTable},

		"../checker/README.md": {"methods": checkerMethods, "models": models},
		"../nemesis/README.md": {"methods": faultSections(slices.Concat(kinds, nemesis.KubernetesKinds), faultMethod)},
	}
}

// schemaFile is the JSON schema of system files. All of it is generated.
const schemaFile = "schema/system.schema.json"

// Files lists the files that are generated, or have generated parts. A copy of the manual outside
// the repository lacks those beside the code.
func (d Docs) Files() []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(d.parts())), func(name string) bool {
		_, err := os.Stat(filepath.Join(d.Dir, name))
		return err != nil && !filepath.IsLocal(name)
	})
	return append(names, schemaFile)
}

// Write updates the generated parts of all files.
func (d Docs) Write() error {
	for _, name := range d.Files() {
		text, err := d.Generate(name)
		if err != nil {
			return err
		}
		if err := history.WriteFile(filepath.Join(d.Dir, name), []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// Generate returns the text of a file with its generated parts up to date.
func (d Docs) Generate(name string) (string, error) {
	if name == schemaFile {
		schema, err := systemfile.Schema()
		return string(schema), err
	}
	b, err := os.ReadFile(filepath.Join(d.Dir, name))
	if err != nil {
		return "", usage.Wrap(err)
	}
	text := string(b)
	for part, generate := range d.parts()[name] {
		begin, end := fmt.Sprintf("<!-- begin %s: make docs -->\n", part), fmt.Sprintf("<!-- end %s -->", part)
		before, rest, begun := strings.Cut(text, begin)
		_, after, ended := strings.Cut(rest, end)
		if !begun || !ended {
			return "", fmt.Errorf("%s has no place for its part %q", name, part)
		}
		fresh, err := generate()
		if err != nil {
			return "", fmt.Errorf("generate %s of %s: %w", part, name, err)
		}
		text = before + begin + "\n" + strings.TrimSpace(fresh) + "\n\n" + end + after
	}
	return text, nil
}

// table formats rows as a Markdown table. The first row is the header.
func table(rows [][]string) string {
	var b strings.Builder
	for i, row := range rows {
		for _, cell := range row {
			fmt.Fprintf(&b, "| %s ", strings.ReplaceAll(cell, "|", `\|`))
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String()
}

// flags returns a section with the whole help of each command.
func (d Docs) flags() (string, error) {
	var b strings.Builder
	for _, name := range d.Commands {
		_, out, err := d.Run("help", name, "--all")
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&b, "## rift %s\n\n```text\n%s```\n\n", name, out)
	}
	return b.String(), nil
}

// link returns a link from checker/README.md to a file in the repository.
func link(text, file string) string {
	return fmt.Sprintf("[%s](%s)", text, strings.TrimPrefix("../"+file, "../checker/"))
}
