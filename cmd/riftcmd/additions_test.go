package riftcmd

import (
	"context"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/search/trial/judge"
	"rift/nemesis"
	"rift/workloads"
)

// restoreLists restores the global registries when the test ends.
func restoreLists(t *testing.T) {
	systems, all, kinds, further := system.All, workloads.All, nemesis.Kinds, judge.Further
	t.Cleanup(func() { system.All, workloads.All, nemesis.Kinds, judge.Further = systems, all, kinds, further })
}

// TestAdditionsAreRefused tries duplicate names and missing fields.
func TestAdditionsAreRefused(t *testing.T) {
	restoreLists(t)
	for _, c := range []struct {
		addition Addition
		want     string
	}{
		{System(func(string) harness.System { return system.Redis{} }), "cannot add system redis: the name is already in use"},
		{Workload(workloads.Workload{Name: "mine", Doc: "mine", Needs: []string{"read"}}), "cannot add workload mine: missing Checkers\ncannot add workload mine: missing Main"},
		{Workload(workloads.All[0]), "cannot add workload register: the name is already in use"},
		{Fault(nemesis.Kinds[0]), "cannot add fault kill: the name is already in use"},
		{Checker("", func(*history.Run) checker.Checker { return nil }), "cannot add a checker without a name"},
	} {
		if err := add([]Addition{c.addition}); err == nil || err.Error() != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

// broken finds every run invalid.
type broken struct{}

func (broken) Check(context.Context, history.History) checker.Result {
	return checker.Result{Verdict: checker.Invalid, Summary: "broken"}
}

// TestAdditionsAreKnown uses the additions from the command line.
func TestAdditionsAreKnown(t *testing.T) {
	restoreLists(t)
	mine, outage := workloads.All[0], nemesis.Kinds[0]
	mine.Name, outage.Name = "mine", "outage"
	mine.Main = func(workloads.Params) gen.Generator { return gen.Func(func(int) gen.Op { return gen.Op{F: "read"} }) }
	if err := add([]Addition{Workload(mine), Fault(outage), Checker("own", func(*history.Run) checker.Checker { return broken{} })}); err != nil {
		t.Fatal(err)
	}
	code, out, errOut := rift(t, "plan", "--workload", "mine", "--nemesis", "outage", "--seed", "1")
	if code != e2e.ExitValid || !strings.Contains(out, " outage ") {
		t.Errorf("exit %d: %s%s", code, out, errOut)
	}
	report := judge.Run(t.Context(), &history.Run{}, mine)
	if !slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == "own" && r.Verdict == checker.Invalid }) {
		t.Errorf("the checker that was added did not judge: %+v", report.Results)
	}
}
