package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/cmd/internal/dev/tool"
	"rift/harness/history"
)

// costFlags are those of the runs whose cost is measured.
const costFlags = "--nemesis kill --time 20s --rate 70 --concurrency 3"

// costTable measures the CPU time per operation of a few systems, and returns it as Markdown.
func costTable(ctx context.Context, builds []build, all []bug) (string, error) {
	systems := []bug{
		{System: "etcd (Debian's)", Make: "bin/systems/etcd", Control: "etcd"},
		{System: "bbolt", Make: "stores STORES=bbolt", Control: "bbolt"},
	}
	if i := slices.IndexFunc(all, func(b bug) bool { return strings.Contains(b.Make, "planted-raft") && b.Control != "" }); i >= 0 {
		systems = append(systems, all[i])
	}
	head := withLabels(builds, "System")
	if len(builds) == 2 {
		head = append(head, "Ratio")
	}
	var rows [][]string
	for _, s := range systems {
		if err := runMake(ctx, s.Make); err != nil {
			return "", err
		}
		row, costs := []string{s.System}, []float64{}
		for _, b := range builds {
			ms, err := b.cost(ctx, s.Control)
			if err != nil {
				return "", err
			}
			row, costs = append(row, fmt.Sprintf("%.2f", ms)), append(costs, ms)
		}
		if len(builds) == 2 {
			row = append(row, fmt.Sprintf("%.2f", costs[0]/costs[1]))
		}
		rows = append(rows, row)
	}
	return table(fmt.Sprintf("CPU milliseconds per operation of `rift sim %s`. Seeds: %d.", costFlags, *seeds), head, rows), nil
}

// cost returns the CPU milliseconds per operation of a system, over all seeds.
func (b build) cost(ctx context.Context, system string) (float64, error) {
	if _, _, err := b.simulate(ctx, system+" --nemesis none --time 100ms"); err != nil { // fills the caches
		return 0, err
	}
	total, operations := time.Duration(0), 0
	for seed := 1; seed <= *seeds; seed++ {
		cpu, n, err := b.simulate(ctx, fmt.Sprintf("%s %s --seed %d", system, costFlags, seed))
		if err != nil {
			return 0, err
		}
		total, operations = total+cpu, operations+n
	}
	return 1000 * total.Seconds() / float64(operations), nil
}

// simulate runs `rift sim`, and returns the CPU time of all its processes and its number of
// operations.
func (b build) simulate(ctx context.Context, flags string) (cpu time.Duration, operations int, err error) {
	store, err := os.MkdirTemp("", "score")
	if err != nil {
		return 0, 0, err
	}
	defer os.RemoveAll(store)
	fmt.Fprintf(os.Stderr, "%s sim %s\n", b.label, flags)
	cmd := tool.Command(ctx, b.program, strings.Fields("sim "+flags)...)
	cmd.Args = append(cmd.Args, "--store", store)
	output, err := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code < 0 || code > 2 || ctx.Err() != nil { // the others are verdicts
		return 0, 0, fmt.Errorf("%s: %v\n%s", cmd, err, output)
	}
	run, err := history.Load(filepath.Join(store, "latest"))
	if err != nil {
		return 0, 0, err
	}
	all, err := run.History.Operations()
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), len(all), err
}
