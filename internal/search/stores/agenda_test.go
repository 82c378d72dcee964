package stores

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
)

// watched is the file of a store with watches and an admin operation.
const watched = "program: /bin/true\nport: 2379\netcd: {}\nvary: {nodes: [1, 3]}\nadmin: {tidy: {post: /tidy}}\n" +
	"options: {engine: {default: a, vary: [a, b, c]}}\n"

func eachItem(t *testing.T, s *Subject) []Run {
	t.Helper()
	return runsWhile(t, s, func(int) bool { return s.stage() != repeating })
}

func TestEachItemAndWorkloadHasARunBeforeAnyIsRepeated(t *testing.T) {
	s := begun(t, simulatedFile(t, watched), t.TempDir())
	runs := eachItem(t, s)
	for _, it := range s.items {
		if had := s.record.Turns[it.Name]; had != max(1, it.Opening) {
			t.Errorf("%s has had %d runs", it.Name, had)
		}
	}
	if used := lists.Map(runs, func(r Run) string { return r.Test.Workload }); !includes(used, s.series.Workloads) || !slices.Contains(used[:5], "changes") {
		t.Errorf("the runs have the workloads %v", used)
	}
	for _, value := range []string{"b", "c"} {
		if r := lists.First(runs, func(r Run) bool { return r.Source == "setting engine="+value }); r.Test.Options["engine"] != value {
			t.Errorf("the run for engine %s has %v", value, r.Test.Options)
		}
	}
}

func TestTheNextSoakRepeatsTheOpeningAndThenContinuesUnlessItsSeedIsGiven(t *testing.T) {
	store, series := t.TempDir(), simulatedFile(t, watched)
	opening := len(firstRuns(t, series))
	night := func(name string, seedGiven bool) []string {
		s := begun(t, series, filepath.Join(store, name))
		s.record.SeedGiven = seedGiven
		s.openMemory(series.System.Name())
		runs := runsWhile(t, s, func(had int) bool { return had < opening+10 })
		s.remember(new(runs[0].Entry(1)), new(history.Run))
		return lists.Map(runs, func(r Run) string { return r.Source })
	}
	monday := night("monday", false)
	for _, name := range []string{"given", "given again"} { // these neither continue a night, nor does a night continue them
		if given := night(name, true); !slices.Equal(given, monday) {
			t.Errorf("the first soak has\n%q\nand one with a given seed\n%q", monday, given)
		}
	}
	tuesday := night("tuesday", false)
	if !slices.Equal(monday[:opening], tuesday[:opening]) || slices.ContainsFunc(tuesday[opening:], func(item string) bool { return slices.Contains(monday, item) }) {
		t.Errorf("the first soak has\n%q\nand the second\n%q", monday, tuesday)
	}
}

func TestAFaultThatNeverTakesEffectIsLeftOut(t *testing.T) {
	need.Full(t)
	for _, effective := range []bool{false, true} {
		s := begun(t, simulatedFile(t, replicated), t.TempDir())
		s.record.Faults = map[string]bool{"disk-full": effective}
		s.record.Runs = slices.Repeat([]ledger.Run{{Outcome: ledger.OutcomeUnknown, Faults: []string{"disk-full"}}}, maxInVain)
		if planned := slices.ContainsFunc(eachItem(t, s), func(r Run) bool { return slices.Contains(r.Faults, "disk-full") }); planned != effective {
			t.Errorf("it has had an effect: %t; it is planned: %t", effective, planned)
		}
	}
}

func TestItemsKeepToTheUsersFaults(t *testing.T) {
	need.Full(t)
	for _, named := range []string{"kill", "partition,pause", "kill:all,delay", "power,tidy"} {
		series := simulatedFile(t, watched)
		series.Options.Nemesis = strings.Split(named, ",")
		for _, run := range eachItem(t, begun(t, series, t.TempDir())) {
			if slices.ContainsFunc(run.Faults, func(kind string) bool { return !strings.Contains(named, kind) }) || strings.Contains(named, ":") && run.Test.Plan != "" {
				t.Errorf("with --nemesis %s, %s has %v", named, run.Source, run.Faults)
			}
		}
	}
}

func TestOnlyALongAbsenceShowsThatAStoreHasNoFailover(t *testing.T) {
	for _, sign := range []replication.Profile{{Leaderless: true}, {Unreplaced: history.Duration(replication.Patience)}} {
		s, seen := begun(t, simulatedFile(t, replicated), t.TempDir()), replication.Summary{Profile: sign}
		s.record.Required, s.record.Counts.Valid = []string{ledger.Failover}, 1
		if s.conclusive(new(ledger.Run), seen) == seen {
			t.Errorf("%+v is enough", sign)
		}
		from, ok := lists.Find(s.Sources(), func(from soak.Source) bool { return from.Urgent })
		if !ok {
			t.Fatalf("no run follows %+v", sign)
		}
		run, err := from.Next(2)
		if err != nil || !slices.Equal(run.Faults, []string{"partition", "kill"}) || s.conclusive(new(run.Entry(2)), seen) != seen {
			t.Errorf("the next run is %s with %v: %v", run.Source, run.Faults, err)
		}
	}
}

func TestOnlyACountedFailoverMeetsTheRequirement(t *testing.T) {
	s := begun(t, simulatedFile(t, replicated), t.TempDir())
	stalled := &ledger.Run{Replication: replication.Summary{Events: replication.Events{Failovers: 1}}}
	unreplaced := &ledger.Run{Source: absenceSource, Replication: replication.Summary{Profile: replication.Profile{Unreplaced: history.Duration(time.Hour)}}}
	failover := verdict.Feature{Kind: verdict.Failover}
	if s.showsFailover(stalled, nil) || s.showsFailover(unreplaced, verdict.Exercised{failover: {Tried: 1}}) {
		t.Error("a run meets it although no node has taken over")
	}
	if !s.showsFailover(stalled, verdict.Exercised{failover: {Tried: 1, Worked: 1}}) {
		t.Error("a failover does not meet it")
	}
	s.record.Required, s.record.Counts.Valid, s.record.Replication = []string{ledger.Failover}, runsForFailover, stalled.Replication
	if s.longAbsence().Next == nil {
		t.Error("a stall of writes has kept the soak from taking each node away")
	}
}

func TestTheDesignSaysWhetherASoakNeedsAFailover(t *testing.T) {
	const file = "program: /bin/true\nport: 80\nrecovery: 5s\nhttp:\n  read: GET /$KEY\n  write: PUT /$KEY/$VALUE\n"
	for lines, want := range map[string]bool{
		"": true, "failover: false": false, "witnesses: n3": false,
		"witnesses: n3\nmajority-serves: true": true, "  view: {get: /status, value: .leader}\nwitnesses: n3": true,
	} {
		if got := simulatedFile(t, file+lines+"\n").FailsOver(); got != want {
			t.Errorf("with %q: got %t", lines, got)
		}
	}
}

func TestASoakDamagesNoCopyThatTheOthersCannotReplace(t *testing.T) {
	const file = "program: /bin/true\nport: 80\nrecovery: 5s\nhttp: {read: GET /$KEY, write: PUT /$KEY/$VALUE}\n"
	for lines, want := range map[string]bool{"": true, "failover: false": false, "witnesses: n3": false, "failover: false\nsurvives: [kill, truncate]": true} {
		if kinds := simulatedFile(t, file+lines+"\n").picker().Kinds(); slices.Contains(kinds, "truncate") != want {
			t.Errorf("with %q, it has %v", lines, kinds)
		}
	}
}

func TestMixedFaultsGetNoTickUntilEachWorkHasBeenHit(t *testing.T) {
	s := begun(t, simulatedFile(t, watched), t.TempDir())
	lacksHits := func() bool {
		s.stale = true
		s.Sources()
		s.record.Sum()
		return guarantee.Find(s.record.Guarantees, guarantee.Freshness, faultclass.Mixed).Checklist.Lacks(guarantee.Hit)
	}
	for _, c := range []struct {
		outcome          ledger.Outcome
		tookEffect, want bool
	}{{ledger.OutcomeUnknown, true, true}, {ledger.OutcomeValid, false, true}, {ledger.OutcomeValid, true, false}} {
		run := &history.Run{Evidence: []history.Evidence{{Fault: 1, Step: history.StepInject, Proven: c.tookEffect, Event: new(history.Event)}}}
		run.Plan.Faults = []history.PlannedFault{{ID: 1, Trigger: &history.Trigger{On: history.OnRareCode}}}
		for _, it := range s.items {
			s.remember(&ledger.Run{Source: it.Name, Outcome: c.outcome}, run)
		}
		if lacksHits() != c.want {
			t.Errorf("after a run of each item like %+v, some are missing: %t", c, !c.want)
		}
	}
}

func TestASingleNodeAndAnApplicationOpenWithEveryFault(t *testing.T) {
	for _, file := range []string{"program: /bin/true\nredis: {}\nnodes: 1\nmax-nodes: 1\n", application("1")} {
		s := simulatedFile(t, file)
		planned, _ := openingOf(t, s)
		kinds := s.picker().Kinds()
		if missing := slices.DeleteFunc(kinds, func(kind string) bool { return planned[kind] }); len(missing) > 0 {
			t.Errorf("the opening lacks %v for\n%s", missing, file)
		}
	}
}
