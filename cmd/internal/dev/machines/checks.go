//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/reports"
	"rift/reports/store"
)

// check is something that must work on an emulated machine.
type check struct {
	name string
	only string // the architecture on which it runs; empty: all
	// prepare puts files into dir, which the script finds in its working directory.
	prepare func(ctx context.Context, b *bench, dir string) error
	script  string
	exit    int // the expected exit code of the script
	// verify examines dir, which has the script's working directory as it was at the end.
	verify func(dir string) error
}

// Exit codes of rift.
const (
	exitInvalid = 1
	// exitNotRun means that a test could not run. Rift may still have written reports.
	exitNotRun = 3
)

// Commands of the Makefile and the README. A test compares them.
const (
	chaosCommand  = "rift run --name chaos --workload register --nemesis kill:leader,partition,pause,clock --time 30s"
	bugExample    = "rift sim --bug stale-read --seed 2"
	runExample    = "rift run kv.yaml --workload durability --nemesis power --time 5s --rate 200 --seed 2"
	simExample    = "rift sim kv.yaml --workload durability --nemesis power --time 5s --seed 2"
	replayExample = "rift replay store/latest"
)

// checks lists the checks, in the order in which they run.
var checks = []check{
	{name: "clocks", prepare: buildClockTests, script: "$([ $UID = 0 ] || echo sudo) ./clocks.test -test.timeout 5m"},
	{name: "chaos", script: chaosCommand, verify: verifyChaos},
	{
		name: "no-simulation", only: "arm64", prepare: copyExample, verify: verifyNoRuns,
		script: `for command in sim 'sim --seeds 1..3' 'soak --cluster sim'; do rift $command kv.yaml; [ $? = 3 ] || exit 1; done`,
	},
	{name: "readme-bug", only: "amd64", script: bugExample, exit: exitInvalid, verify: found("linearizable")},
	{name: "readme-run", only: "amd64", prepare: copyExample, script: runExample, exit: exitInvalid, verify: found("durability")},
	{
		name: "readme-sim", only: "amd64", prepare: copyExample,
		script: simExample + "; " + replayExample, exit: exitInvalid,
		verify: func(dir string) error { return verifyReplay(dir, latest) },
	},
	// A soak begins with a power failure, and finishes the run that it has started.
	{name: "soak", only: "amd64", prepare: copyExample, script: "rift soak kv.yaml --time 1s", exit: exitInvalid, verify: verifySoak},
	replayOf(goRace),
	replayOf(cStore),
	replayOf(pythonStore),
	replayOf(etcd),
}

// latest is the directory of a script's last run.
const latest = "store/latest"

// copyExample provides the README's store.
func copyExample(_ context.Context, _ *bench, dir string) error {
	return os.CopyFS(dir, os.DirFS("docs/examples/store"))
}

// buildClockTests provides the tests of the clock faults, which depend on the kernel's own code.
func buildClockTests(ctx context.Context, b *bench, dir string) error {
	const tested = "./nemesis/vdso"
	if err := os.CopyFS(filepath.Join(dir, "testdata"), os.DirFS(tested+"/testdata")); err != nil {
		return err
	}
	return build(ctx, b.arch, "go", "test", "-c", "-o", filepath.Join(dir, "clocks.test"), tested)
}

// verifyChaos requires that each kind of fault took effect.
func verifyChaos(dir string) error {
	evidence := history.LoadRecords(filepath.Join(dir, latest)).Evidence
	for _, kind := range []string{"kill", "partition", "pause", "clock"} {
		if !slices.ContainsFunc(evidence, func(e history.Evidence) bool {
			return e.Kind == kind && e.Step == history.StepInject && e.Proven
		}) {
			return fmt.Errorf("no %s took effect: %s", kind, proven(evidence))
		}
	}
	return nil
}

// verifyNoRuns requires that rift gave up before it started anything.
func verifyNoRuns(dir string) error {
	if results, _ := os.ReadDir(filepath.Join(dir, filepath.Dir(latest))); len(results) > 0 { // it may not exist
		return fmt.Errorf("rift has left the results %s", results[0].Name())
	}
	return nil
}

// found returns a function that requires a violation of a checker in the last run.
func found(name string) func(dir string) error {
	return func(dir string) error {
		report, err := reports.ReadResults(filepath.Join(dir, latest))
		if err != nil {
			return err
		}
		violations := store.Violations(report)
		if !slices.ContainsFunc(violations, func(v history.Violation) bool { return v.Checker == name }) {
			return fmt.Errorf("the run has the violations %v, and none of %s", violations, name)
		}
		return nil
	}
}

// verifySoak requires that the soak did not fall back to real nodes.
func verifySoak(dir string) error {
	if cluster := history.LoadRecords(filepath.Join(dir, latest)).Test.Cluster; cluster != history.Simulated {
		return fmt.Errorf("the soak ran on the cluster %q, not in the simulation", cluster)
	}
	return nil
}
