package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"rift/cmd/internal/dev/soakuntil"
	"rift/cmd/internal/dev/tool"
	"rift/internal/search/soak/part"
	"rift/reports"
)

// A finding is the first run that failed.
type finding struct {
	real   bool // on real nodes
	number int  // of the run, from 1
	cause  string
	dir    string
}

// programs returns the path of the node with all mutants, and builds it the first time.
type programs struct{ simulated, real func() (string, error) }

// hunt searches for a mutant in the simulation, and then on real nodes. It returns nil if no run
// within the budget is invalid.
func hunt(ctx context.Context, m mutant, nodes programs) (*finding, error) {
	if f, err := simulate(ctx, m, nodes.simulated); f != nil || err != nil || *realRuns == 0 {
		return f, err
	}
	return soak(ctx, m, nodes.real)
}

// testArgs returns the flags for a mutant's runs. Only the environment depends on the mutant.
func testArgs(m mutant, program string) []string {
	return []string{"--system", "node", "--bin", program, "--set", "env=" + variable + "=" + m.name}
}

// seedsApart is the distance between the first seeds of two measurements.
const seedsApart = 10_000

// simulate starts or resumes a search, which ends at its first failure. Only a part has a record.
func simulate(ctx context.Context, m mutant, build func() (string, error)) (*finding, error) {
	if *seeds == 0 {
		return nil, nil
	}
	program, err := build()
	if err != nil {
		return nil, err
	}
	first, name, whole := (*seed-1)*seedsApart+1, fmt.Sprint("search-", *seeds), part.Part{Index: 1, Count: 1}
	store := filepath.Join(*dir, m.name)
	cmd := tool.Command(ctx, *rift, append([]string{
		"sim", "--seeds", fmt.Sprintf("%d..%d", first, first+int64(*seeds)-1), "--part", whole.String(), "--keep-going=false", "--jobs", "1",
		"--name", name, "--time", length.String(), "--store", store,
	}, testArgs(m, program)...)...)
	out, _ := cmd.CombinedOutput() // the record says how it has ended
	runs := filepath.Join(whole.Store(store), name)
	record, err := reports.ReadSoak(runs)
	if err != nil || ctx.Err() != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("%w: %s", err, out))
	}
	for _, r := range record.Runs {
		if r.Outcome == reports.OutcomeInvalid || r.Outcome == reports.OutcomeUnmade && m.name == healthy.name {
			return &finding{number: r.Number, cause: cmp.Or(r.Alike, r.Reason), dir: filepath.Join(runs, r.Dir)}, nil
		}
	}
	return nil, nil
}

// soak starts or resumes a soak on real nodes, and stops it at its first failure.
func soak(ctx context.Context, m mutant, build func() (string, error)) (*finding, error) {
	program, err := build()
	if err != nil {
		return nil, err
	}
	record := filepath.Join(*dir, m.name, "soak")
	args := append(testArgs(m, program), "--cluster", "local", "--seed", fmt.Sprint(*seed), "--runs", fmt.Sprint(*realRuns), "--run-time", length.String(), "--keep", "0")
	var found *finding
	err = soakuntil.Soak{Rift: *rift, Dir: record, Args: args}.Run(ctx, func(runs []reports.SoakRun, _ time.Duration) bool {
		for _, r := range runs {
			if r.Outcome == reports.OutcomeInvalid && r.Number <= *realRuns {
				found = &finding{true, r.Number, r.Alike, filepath.Join(record, r.Dir)}
				break
			}
		}
		return found != nil
	})
	return found, err
}
