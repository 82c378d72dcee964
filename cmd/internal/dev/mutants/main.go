// Command mutants measures how many small mistakes in the reference node a search finds.
// `make mutants` builds what it needs, and runs it.
//
// It builds the node with all mistakes in mutants.txt, and searches for one at a time with the same
// seeds and default settings. The node without a mistake goes first, and must pass.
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
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/cmd/internal/dev/tool"
)

var (
	rift     = flag.String("rift", "bin/rift", "the rift program")
	dir      = flag.String("dir", "bin/mutants", "the directory for the programs and runs")
	seed     = flag.Int64("seed", 1, "which set of seeds to use, from 1")
	seeds    = flag.Int("seeds", 100, "how many simulated runs each mutant gets")
	realRuns = flag.Int("real", 5, "how many runs on real nodes it gets if those miss it")
	length   = flag.Duration("run-time", 10*time.Second, "the length of each run")
	jobs     = flag.Int("jobs", 2, "how many mutants to search for at once")
	only     = flag.String("only", "", "a regular expression for the names of the mutants to search for")
	resume   = flag.Bool("resume", false, "continue the last measurement")
)

// healthy is the control.
var healthy = mutant{name: "healthy"}

func main() { tool.Main("mutants", measure) }

func measure(ctx context.Context) error {
	all, err := parse(list)
	if err != nil {
		return err
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	if *dir, err = filepath.Abs(*dir); err != nil {
		return err
	}
	every := slices.Clone(all)
	nodes := programs{
		simulated: sync.OnceValues(func() (string, error) { return build(ctx, every, *dir, false) }),
		real:      sync.OnceValues(func() (string, error) { return build(ctx, every, *dir, true) }),
	}
	if all = slices.DeleteFunc(all, func(m mutant) bool { return !wanted.MatchString(m.name) }); len(all) == 0 {
		return fmt.Errorf("-only: no mutant matches %q", *only)
	}
	var mu sync.Mutex
	found := make(map[string]bool)
	hunts, ctx := errgroup.WithContext(ctx)
	hunts.SetLimit(max(1, *jobs))
	for _, m := range append([]mutant{healthy}, all...) {
		hunts.Go(func() error {
			if !*resume && ctx.Err() == nil {
				if err := os.RemoveAll(filepath.Join(*dir, m.name)); err != nil {
					return err
				}
			}
			f, err := hunt(ctx, m, nodes)
			if err != nil {
				return err
			}
			if m.name == healthy.name && f != nil {
				return fmt.Errorf("the healthy node fails too, so a failure proves nothing: %s: %s", f.dir, f.cause)
			}
			mu.Lock()
			defer mu.Unlock()
			found[m.name] = f != nil
			fmt.Printf("%2d/%d %-31s %s\n", len(found), len(all)+1, m.name, describe(m, f))
			return nil
		})
	}
	if err := hunts.Wait(); err != nil {
		return err
	}
	report(os.Stdout, all, found)
	return nil
}

// describe returns the result of one search.
func describe(m mutant, f *finding) string {
	switch {
	case m.name == healthy.name:
		return "no run is invalid"
	case f == nil:
		return "missed: " + m.doc
	case f.real:
		return fmt.Sprintf("found on real nodes in run %d: %s", f.number, f.cause)
	}
	return fmt.Sprintf("found in run %d: %s", f.number, f.cause)
}

// report prints the share of the mutants that was found, by class and in total.
func report(w io.Writer, all []mutant, found map[string]bool) {
	row := func(name string, counts func(mutant) bool) {
		hits, total := 0, 0
		for _, m := range all {
			if counts(m) {
				if total++; found[m.name] {
					hits++
				}
			}
		}
		fmt.Fprintf(w, "%-12s %3d %%  %2d of %2d\n", name, (200*hits+total)/max(2*total, 1), hits, total)
	}
	classes := make(map[string]bool)
	for _, m := range all {
		classes[m.class] = true
	}
	fmt.Fprintln(w)
	for _, class := range slices.Sorted(maps.Keys(classes)) {
		row(class, func(m mutant) bool { return m.class == class })
	}
	fmt.Fprintln(w)
	row("all", func(mutant) bool { return true })
}
