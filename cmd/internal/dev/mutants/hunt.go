package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/cmd/internal/dev/tool"
	"rift/harness"
	"rift/harness/system"
	"rift/internal/base/lists"
	"rift/reports"
)

// A defect is a mutant or a planted bug.
type defect struct {
	name, doc string
	sets      []string // the rows of the report that count it
	flags     []string // switch it on
}

// setAside is how many mutants at the end of the list no search may be tuned to.
const setAside = 20

// defects returns the planted bugs of the node and of shards, and some mutants.
func defects(mutants []mutant) (all []defect) {
	for _, s := range []harness.System{system.Reference{}, system.Sharded{}} {
		for _, b := range s.Bugs() {
			all = append(all, defect{b.Name, b.Doc, []string{"planted bugs (" + s.Name() + ")"}, []string{"--bug", b.Name}})
		}
	}
	for i, m := range mutants {
		sets := []string{"mutants", "mutants (" + m.class + ")"}
		if i >= len(mutants)-setAside {
			sets = append(sets, "mutants set aside")
		}
		all = append(all, defect{m.name, m.doc, sets, []string{"--set", "env=" + variable + "=" + m.name}})
	}
	return all
}

// install puts a copy of rift next to the nodes with all mutants, which it then prefers to its own.
func install(ctx context.Context, all []mutant) error {
	program, err := os.ReadFile(*rift)
	if err != nil {
		return err
	}
	return errors.Join(build(ctx, all, *dir, false), build(ctx, all, *dir, true), os.WriteFile(filepath.Join(*dir, "rift"), program, 0o755))
}

// hunt runs the gate with a defect, and returns its record.
func hunt(ctx context.Context, d defect) (*reports.Soak, error) {
	store := filepath.Join(*dir, fmt.Sprintf("seed-%d-runs-%d", *seed, *runs))
	gate := filepath.Join(store, d.name)
	if record, err := reports.ReadSoak(gate); *resume && err == nil && record.State == reports.SoakDone {
		return record, nil
	}
	if err := os.RemoveAll(gate); err != nil {
		return nil, err
	}
	args := []string{"soak", "--gate", "--name", d.name, "--store", store, "--seed", fmt.Sprint(*seed), "--runs", fmt.Sprint(*runs)}
	out, _ := tool.Command(ctx, filepath.Join(*dir, "rift"), slices.Concat(args, d.flags)...).CombinedOutput() // the record says how it has ended
	record, err := reports.ReadSoak(gate)
	if err != nil || ctx.Err() != nil {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("%w: %s", err, out))
	}
	return record, nil
}

// describe returns the result of a defect's gate.
func describe(d defect, gate *reports.Soak) string {
	switch gate.Verdict {
	case checker.Valid:
		return "passed: " + d.doc
	case checker.Invalid:
		first := lists.First(gate.Runs, func(r reports.SoakRun) bool { return r.Outcome == reports.OutcomeInvalid })
		return fmt.Sprintf("found in run %d: %s", first.Number, first.Alike)
	}
	return "unknown: " + gate.Reason
}
