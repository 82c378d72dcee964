package crashes

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
)

func simulatedSetups(t *testing.T) []Setup {
	c := newScenario()
	c.Options.Engine = history.Native
	return c.setups(t)[:1]
}

// branch runs the branches of some setups to their end, two groups at a time. It calls adjust, if
// that is not nil, with each run, and returns the branches in order.
func (f *fake) branch(t *testing.T, setups []Setup, adjust func(*history.Run)) (record *crashstate.Enumeration, all []Branch) {
	t.Helper()
	record = new(crashstate.Enumeration)
	for b := NewBrancher(setups, record, 1); !b.planner.Finished(); {
		group := append(b.Next(), b.Next()...)
		if all = append(all, group...); len(group) == 0 || len(all) > 500 {
			t.Fatalf("the enumeration does not end: %v", record.Counts())
		}
		for _, branch := range group {
			spec, err := runspec.New(branch.Options)
			if err != nil {
				t.Fatalf("%v\n%s", err, branch.Options.Plan)
			}
			r := f.run(len(all), spec.Plan())
			if adjust != nil {
				adjust(r.Run)
			}
			b.Learn(branch, r, true)
		}
	}
	return record, all
}

func TestEveryStateGetsOneBranchOfTheSameSeed(t *testing.T) {
	var f fake
	record, all := f.branch(t, simulatedSetups(t), nil)
	slices.Sort(f.fired)
	want := []string{"kill", "powerall", "powerdata", "powerfirst-half", "powerlength", "powernames", "powersecond-half"}
	if counts := record.Counts(); !slices.Equal(f.fired, want) || counts[crashstate.Valid] != len(all)-1 || counts.Total() != len(all)-1 {
		t.Errorf("the rename got %v; %d branches for %v", f.fired, len(all), counts)
	}
	for _, b := range all {
		if b.Options.Seed != all[0].Options.Seed {
			t.Errorf("seed %d, but the recording has %d", b.Options.Seed, all[0].Options.Seed)
		}
		if b.key.point.Call == "rename" && !strings.HasPrefix(b.Options.Plan, "lane crashes at 1.95s optional after rename:new") {
			t.Errorf("the rename comes at 2 s, but the plan is\n%s", b.Options.Plan)
		}
	}
}

// Otherwise they could not share a snapshot.
func TestBranchesDifferOnlyInTheirLastUpdate(t *testing.T) {
	_, all := new(fake).branch(t, simulatedSetups(t), nil)
	loads := make(map[string]bool)
	for _, b := range all[1:] {
		spec, _ := runspec.New(b.Options) // it has been checked
		spec.Test.Brief, spec.Test.Brief.Loss = b.Brief, ""
		g, _, err := spec.Guest()
		if _, updates := g.Split(); err != nil || len(updates) != 2 {
			t.Fatalf("%d updates (%v) for\n%s", len(updates), err, b.Options.Plan)
		} else {
			loads[string(updates[0].Input)] = true
		}
	}
	if len(loads) != 1 {
		t.Errorf("%d branches have %d loads", len(all)-1, len(loads))
	}
}

func TestBranchesThatDifferOnlyInTheirLossHaveTheSameUpdates(t *testing.T) {
	_, all := new(fake).branch(t, simulatedSetups(t), nil)
	losses := make(map[string][]string)
	for _, b := range all[1:] {
		spec, _ := runspec.New(b.Options) // it has been checked
		spec.Test.Plan, spec.Test.Brief = b.Plan, b.Brief
		g, _, _ := spec.Guest()
		if _, updates := g.Split(); b.Brief.Loss != "" {
			losses[fmt.Sprint(updates)] = append(losses[fmt.Sprint(updates)], b.Brief.Loss)
		}
		if b.Plan != b.Options.Plan && b.Brief.Loss != b.key.fault.Loss {
			t.Errorf("the branch for %s has loss %q and the plan\n%s", b.key.fault, b.Brief.Loss, b.Plan)
		}
	}
	if groups := slices.Collect(maps.Values(losses)); len(groups) == 0 || slices.ContainsFunc(groups, func(g []string) bool { return len(g) < 3 }) {
		t.Errorf("these losses share their updates: %v", groups)
	}
}

func TestABranchIsBlamedAlone(t *testing.T) {
	f := fake{verdict: ifLosing("names", checker.Invalid)}
	record, _ := f.branch(t, simulatedSetups(t), nil)
	if got := with(record, crashstate.Invalid); !slices.Equal(got, []string{"rename power one loss=names"}) || len(with(record, crashstate.Suspect)) > 0 {
		t.Errorf("it blames %v, and suspects %v", got, with(record, crashstate.Suspect))
	}
}

func TestAnotherWorkloadRepeatsThePointsOfOneThatKeepsFailing(t *testing.T) {
	setups := slices.Repeat(simulatedSetups(t), 2)
	setups[1].Name, setups[1].options.Workload = "another", "register"
	failing := func(faults []history.PlannedFault) checker.Verdict {
		if slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Kind == diskError || f.Args["loss"] == "names" }) {
			return checker.Invalid
		}
		return checker.Valid
	}
	for want, f := range map[int]*fake{0: {}, 2: {verdict: failing}} {
		record, _ := f.branch(t, setups[:1], nil)
		p := NewPlanner(setups, record)
		second := p.recordOf(setups[1])
		if p.discover(setups[1], second, &history.Run{Points: fakePoints[:3]}); len(second.Points) != want {
			t.Errorf("the second setup has %d points after %v", len(second.Points), record.Counts())
		}
	}
}

func TestOnlyValidStatesAreKnownToLaterBranches(t *testing.T) {
	f := fake{verdict: ifLosing("names", checker.Invalid)}
	_, all := f.branch(t, simulatedSetups(t), func(run *history.Run) {
		run.Simulation.CrashState = run.Plan.Faults[0].Args["loss"]
	})
	var known []string
	for _, b := range all {
		if known = append(known, b.Brief.Known...); (b.Brief.PowerFailure > 0) != (b.key.fault.Kind == power) {
			t.Errorf("%v ends at power failure %d", b.key.fault, b.Brief.PowerFailure)
		}
	}
	if !slices.Contains(known, "all") || slices.Contains(known, "names") {
		t.Errorf("known: %v", known)
	}
}

func TestAReleasedBranchComesAgain(t *testing.T) {
	b := NewBrancher(simulatedSetups(t), new(crashstate.Enumeration), 1)
	first := b.Next()
	if b.Ready() || b.planner.Finished() {
		t.Errorf("while the recording runs: ready %t, finished %t", b.Ready(), b.planner.Finished())
	}
	if b.Release(first[0]); b.Next()[0].Options.Plan != first[0].Options.Plan {
		t.Error("another branch came first")
	}
}

func TestAnApplicationGetsEachFaultAtEachRequest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "shop.yaml")
	const shop = `
roles:
  db: {program: /bin/true, nodes: 1, port: 5432}
  web: {program: /bin/true, nodes: 1, port: 80}
clients: web
operations:
  order: {post: /orders, body: $ID, args: {id: uuid}}
`
	if err := os.WriteFile(file, []byte(shop), 0o644); err != nil {
		t.Fatal(err)
	}
	o := runspec.Options{System: file, Nodes: 2, Concurrency: "2n", Time: time.Minute, OpTimeout: time.Second, Engine: history.Native}
	setups, err := RequestSetups(o, []string{history.OwnWorkload})
	if err != nil || len(setups) != 1 {
		t.Fatalf("%d setups: %v", len(setups), err)
	}
	setups[0].ownNodes = []string{"n2"}
	record, all := new(fake).branch(t, setups, func(run *history.Run) {
		run.Requests = []history.RequestCount{
			{Name: "GET /keys/rift-ready", Callers: []string{"n2"}},
			{Name: "HEAD /data", OnlyAtStart: true, Callers: []string{"n2"}},
			{Name: "REPLICATE", Callers: []string{"n1"}},
			{Name: "SELECT ?", Reads: true, Callers: []string{"n2"}},
			{Name: "UPDATE t", Callers: []string{"n2"}},
		}
	})
	var order []string
	for _, b := range all[1:4] {
		if b.key.point.When == history.OnResponse && b.key.fault.Kind == lose {
			order = append(order, b.key.point.Path)
		}
	}
	const combinations = 3 * 2 * 4
	if got := record.Counts()[crashstate.Valid]; got != combinations || len(record.Requests()) != combinations ||
		!slices.Equal(order, []string{"UPDATE t", "SELECT ?", "REPLICATE"}) {
		t.Errorf("%d states are valid, beginning with %q", got, order)
	}
}
