// Command mutants measures how many defects of the reference node the simulated part of `make
// chaos` finds. `make mutants` builds what it needs, and runs it.
//
// It runs the same gate for each planted bug, and for each mutant in mutants.txt. The healthy node
// goes first, and must pass.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"rift/checker"
	"rift/cmd/internal/dev/tool"
	"rift/internal/base/lists"
)

var (
	rift   = flag.String("rift", "bin/rift", "the rift program")
	dir    = flag.String("dir", "bin/mutants", "the directory for the programs and runs")
	seed   = flag.Int64("seed", 1, "the seed of each gate")
	runs   = flag.Int("runs", 0, "how many runs each gate has (default: as many as in make chaos)")
	only   = flag.String("only", "", "a regular expression for the names of the defects to search for")
	resume = flag.Bool("resume", false, "continue the last measurement")
)

// healthy is the control.
var healthy = defect{name: "healthy", doc: "Nothing is wrong."}

func main() { tool.Main("mutants", measure) }

func measure(ctx context.Context) error {
	mutants, err := parse(list)
	if err != nil {
		return err
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	all := lists.Filter(defects(mutants), func(d defect) bool { return wanted.MatchString(d.name) })
	if len(all) == 0 {
		return fmt.Errorf("-only: no mutant or planted bug matches %q", *only)
	}
	if *dir, err = filepath.Abs(*dir); err != nil {
		return err
	}
	if err := install(ctx, mutants); err != nil {
		return err
	}
	found := make(map[string]bool)
	for i, d := range append([]defect{healthy}, all...) {
		gate, err := hunt(ctx, d)
		if err != nil {
			return err
		}
		if d.name == healthy.name && gate.Verdict != checker.Valid {
			return fmt.Errorf("the healthy node fails too, so a failure proves nothing: %s", describe(d, gate))
		}
		found[d.name] = gate.Verdict == checker.Invalid
		fmt.Printf("%3d/%d %-31s %s\n", i, len(all), d.name, describe(d, gate))
	}
	report(os.Stdout, all, found)
	return nil
}

// report prints the share of each set of defects that was found.
func report(w io.Writer, all []defect, found map[string]bool) {
	hits, totals := make(map[string]int), make(map[string]int)
	for _, d := range all {
		for _, set := range d.sets {
			if totals[set]++; found[d.name] {
				hits[set]++
			}
		}
	}
	fmt.Fprintln(w)
	for _, set := range slices.Sorted(maps.Keys(totals)) {
		fmt.Fprintf(w, "%-24s %3.0f %%  %2d of %2d\n", set, 100*float64(hits[set])/float64(totals[set]), hits[set], totals[set])
	}
}
