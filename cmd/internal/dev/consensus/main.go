// Consensus measures how many mechanical mistakes in two Raft libraries a soak catches. README.md
// has the method. Run it from the root of the repository, or with `make consensus`.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/cmd/internal/dev/tool"
)

var (
	rift      = flag.String("rift", "bin/rift", "the `program` to measure")
	earlier   = flag.String("earlier", "", "another `program` to measure on the same mutants")
	screener  = flag.String("screener", "bin/rift-12d18f9b", "the `program` that makes the runs without faults; keep it the same for all builds")
	dir       = flag.String("dir", "bin/consensus", "the `directory` for the servers and the results")
	half      = flag.String("half", development, "the mutants to take: development, or sealed, of which only counts are printed")
	salt      = flag.String("sample", "1", "any `string`; each gives the mutants another order")
	only      = flag.String("only", "", "measure only the mutants with these `IDs`, separated by commas")
	count     = flag.Int("count", 25, "take mutants until this many have been shown to fail")
	batchSize = flag.Int("batch", 40, "how many mutants to take at a time; those of one server share a soak")
	limit     = flag.Duration("cpu", time.Minute, "the CPU time in which a soak must catch a mutant")
	longer    = flag.Duration("longer", 2*time.Minute, "the CPU time for which each build soaks each server's survivors together")
	seed      = flag.Int("seed", 1, "the seed of the first batch's soaks")
	jobs      = flag.Int("jobs", 1, "how many cores to use")
	list      = flag.Bool("list", false, "only build the servers, and list the mutants in their order")
	reach     = flag.Bool("watch", false, "only count the mutants that a soak of the unchanged servers reaches and would infect")
)

func main() { tool.Main("consensus", run) }

func run(ctx context.Context) (err error) {
	switch {
	case *half != development && *half != sealed:
		return fmt.Errorf("invalid -half %q: must be %s or %s", *half, development, sealed)
	case *half == sealed && (*list || *only != ""):
		return errors.New("-list and -only are for the development half")
	case *jobs < 1:
		return fmt.Errorf("invalid -jobs %d: must be at least 1", *jobs)
	case *batchSize < 1 || *batchSize > mostOn:
		return fmt.Errorf("invalid -batch %d: must be from 1 to %d", *batchSize, mostOn)
	}
	if *dir, err = filepath.Abs(*dir); err != nil {
		return err
	}
	servers := servers()
	for _, s := range servers {
		if err := s.build(ctx, *dir); err != nil {
			return err
		}
		fmt.Fprintf(os.Stderr, "%s has %d mutants\n", s.system, len(s.mutants))
	}
	mutants := sample(servers, *half, *salt)
	if *only != "" {
		if mutants, err = named(mutants, strings.Split(*only, ",")); err != nil {
			return err
		}
		*count = len(mutants)
	}
	if *list {
		for _, m := range mutants {
			fmt.Println(m.server.name, m)
		}
		return nil
	}
	return measure(ctx, servers, mutants)
}

func measure(ctx context.Context, servers []*server, mutants []mutant) error {
	current, err := newBuild(*rift)
	if err != nil {
		return err
	}
	if *reach {
		return writeReach(ctx, os.Stdout, current, servers, mutants)
	}
	builds := []*build{current}
	if *earlier != "" {
		old, err := newBuild(*earlier)
		if err != nil {
			return err
		}
		if old.hash == current.hash {
			return errors.New("-rift and -earlier are the same program")
		}
		builds = append(builds, old)
	}
	quiet, err := newBuild(*screener)
	if err != nil {
		return err
	}
	m := newMeasurement(servers, builds, quiet)
	if err := m.run(ctx, mutants); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if *half == development {
		m.writeMutants(os.Stdout)
	}
	m.writeCounts(os.Stdout)
	return nil
}
