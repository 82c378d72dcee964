package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
)

// writeReach writes how many mutants the unchanged servers reach and would infect, both without
// faults and in a soak.
func writeReach(ctx context.Context, w io.Writer, b *build, servers []*server, mutants []mutant) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Server\tClass\tMutants\tReached without faults\tInfected without faults\tReached in a soak\tInfected in a soak")
	for _, s := range servers {
		calm, err := bench{b, s}.quietRun(ctx, watch)
		if err != nil {
			return err
		}
		soak, err := bench{b, s}.soak(ctx, search{On: watch, Seed: *seed, Limit: *limit, Patient: true})
		if err != nil {
			return err
		}
		if soak.Failure != nil {
			return fmt.Errorf("the unchanged %s has failed: %s replay %s", s.name, b.program, soak.Failure.Dir)
		}
		for _, c := range classes {
			ids := idsIn(s, slices.DeleteFunc(slices.Clone(mutants), func(m mutant) bool { return m.class != c }))
			fmt.Fprintf(table, "%s\t%s\t%d", s.name, c, len(ids))
			for _, some := range [][]string{calm.Reached, calm.Infected, slices.Collect(maps.Keys(soak.Reached)), slices.Collect(maps.Keys(soak.Infected))} {
				fmt.Fprintf(table, "\t%d", len(ids)-len(without(ids, some...)))
			}
			fmt.Fprintln(table)
		}
	}
	return table.Flush()
}
