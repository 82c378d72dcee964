package crashes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/history/crashstate"
)

// setupsOf returns the setups of a store with some more lines in its file.
func setupsOf(t *testing.T, more string, nemesis ...string) []Setup {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kv.yaml")
	text := "program: /bin/true\nport: 8080\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n" + more
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	o := runspec.Options{System: file, Nodes: 1, Concurrency: "2n", Time: time.Minute, OpTimeout: time.Second, Nemesis: nemesis, Engine: history.Native}
	setups, err := Setups(o, []string{"register", "values"}, history.Simulated, false)
	if err != nil {
		t.Fatal(err)
	}
	return setups
}

func TestSetups(t *testing.T) {
	setups := setupsOf(t, `run: [$LIMIT, $MODE]
options: {limit: {default: "100", vary: 2..50}, mode: {default: a, vary: b}}
vary: {nodes: [1, 3, 5], disk: [ext4, strict]}`)
	var names []string
	for _, s := range setups {
		names = append(names, strings.TrimPrefix(s.Name, "values on "))
	}
	want := []string{
		"1 node with ext4", "3 nodes with ext4", "1 node with strict", "1 node with ext4, mode=b",
		"1 node with ext4, the default limit", "1 node with ext4, large values", "1 node with ext4, for 30s",
	}
	if !slices.Equal(names, want) || setups[0].options.Set["limit"] != "2" || !slices.Equal(setups[1].roles, []string{"all"}) {
		t.Errorf("got %q, with %v and %v", names, setups[0].options.Set, setups[1].roles)
	}
	if setups := setupsOf(t, "", "pause"); len(setups) > 0 {
		t.Errorf("without crashes, it has %d setups", len(setups))
	}
	if setups := setupsOf(t, "", "kill", "pause"); setups[0].crash().Kind != kill {
		t.Errorf("with only kills, the first crash is %s", setups[0].crash())
	}
}

// A fake stands in for a store and its runs. It passes a steady sync, a rare rename, and a create
// in each recovery. Only the rename has a name and data to lose.
type fake struct {
	verdict func(faults []history.PlannedFault) checker.Verdict
	never   string // the call that only the recording passes
	more    history.CrashPoints
	setups  int // how many are enumerated; 0 means one
	fired   []string
}

var fakePoints = history.CrashPoints{
	{CrashPoint: history.CrashPoint{When: "before", Call: "sync", Path: "log", Stage: "serving"}, Count: 500, Seconds: 5, First: time.Millisecond},
	{CrashPoint: history.CrashPoint{When: "after", Call: "sync", Path: "log", Stage: "serving"}, Count: 500, Seconds: 5, First: time.Millisecond},
	{CrashPoint: history.CrashPoint{When: "after", Call: "rename", Path: "new", Stage: "serving"}, Count: 1, Seconds: 1, First: 2 * time.Second},
	{CrashPoint: history.CrashPoint{When: "before", Call: "create", Path: "new", Stage: "recovery"}, Count: 1, Seconds: 1, First: time.Minute},
}

// enumerate runs the first setups to their end. It saves and loads the record around every run.
func (f *fake) enumerate(t *testing.T) (record *crashstate.Enumeration) {
	t.Helper()
	setups, record := setupsOf(t, "")[:max(1, f.setups)], new(crashstate.Enumeration)
	for number := 1; number < 200; number++ {
		next, ok := NewPlanner(setups, record).Next()
		if !ok {
			return record
		}
		saved, _ := json.Marshal(record)
		if record = new(crashstate.Enumeration); json.Unmarshal(saved, record) != nil {
			t.Fatalf("cannot load %s", saved)
		}
		spec, err := runspec.New(next.Options)
		if err != nil {
			t.Fatalf("%v\n%s", err, next.Options.Plan)
		}
		NewPlanner(setups, record).Learn(f.run(number, spec.Plan()))
	}
	t.Fatal("the enumeration does not end")
	return nil
}

func (f *fake) run(number int, plan history.Plan) Result {
	run := &history.Run{Plan: plan, Points: slices.Concat(fakePoints, f.more)}
	var fired []history.PlannedFault
	for _, p := range plan.Faults {
		on := p.Trigger
		if on.Call == f.never {
			continue
		}
		e := history.Evidence{Fault: p.ID, Kind: p.Kind, Step: history.StepInject, Time: time.Duration(p.At), Proven: true, Summary: p.Args["loss"]}
		e.Event = &history.Event{Point: history.CrashPoint{When: on.On, Call: on.Call, Path: on.Match, Stage: on.Stage}}
		if on.Call == "rename" {
			e.Measures = map[string]float64{"lost_bytes": 1, "lost_names": 2}
			f.fired = append(f.fired, p.Kind+p.Args["loss"])
		}
		if run.Evidence, fired = append(run.Evidence, e), append(fired, p); on.Stage == history.StageStart { // it does not survive that
			break
		}
	}
	r := Result{Number: number, Run: run, Verdict: checker.Valid, Failure: "lost"}
	if f.verdict != nil {
		r.Verdict = f.verdict(fired)
	}
	return r
}

// ifLosing returns a verdict for the runs in which a power failure has a kind of loss.
func ifLosing(loss string, v checker.Verdict) func([]history.PlannedFault) checker.Verdict {
	return func(faults []history.PlannedFault) checker.Verdict {
		if slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Args["loss"] == loss }) {
			return v
		}
		return checker.Valid
	}
}

func with(record *crashstate.Enumeration, o crashstate.Outcome) (faults []string) {
	for _, p := range record.Points() {
		for _, s := range p.States {
			if s.Outcome == o {
				faults = append(faults, p.Call+" "+s.Fault.String())
			}
		}
	}
	return faults
}

func TestEveryStateIsTriedOnce(t *testing.T) {
	var f fake
	record := f.enumerate(t)
	want := []string{"powerall", "kill", "powerdata", "powernames", "powersecond-half", "powerfirst-half", "powerlength"}
	// The create and three occurrences of the sync each get a crash and two errors.
	const others = 3*3 + 3
	if counts := record.Counts(); !slices.Equal(f.fired, want) || counts[crashstate.Valid] != len(want)+others || !record.Finished() {
		t.Errorf("the rename got %v; in all, %v", f.fired, counts)
	}
}

func TestOnlyATearAtASteadySyncWaitsForAPageBoundary(t *testing.T) {
	s, steady := setupsOf(t, "")[0], crashstate.Point{CrashPoint: fakePoints[0].CrashPoint, Steady: true, Wait: history.Duration(50 * time.Millisecond)}
	for _, tt := range []struct {
		point crashstate.Point
		state crashstate.State
		want  int
	}{
		{steady, crashstate.State{Fault: tearing[0]}, 100},
		{steady, crashstate.State{Fault: tearing[0], Later: true}, 0},
		{steady, crashstate.State{Fault: s.crash()}, 0},
		{crashstate.Point{CrashPoint: steady.CrashPoint}, crashstate.State{Fault: tearing[0]}, 0},
	} {
		faults, own := s.faultsFor(task{point: &tt.point, state: &tt.state}, 0)
		if got := faults[own].Trigger; got.Straddle != tt.want || got.Within < history.Duration(got.Straddle)*tt.point.Wait {
			t.Errorf("%+v has the trigger %+v, want Straddle %d", tt.state, got, tt.want)
		}
	}
}

func TestAViolationIsTracedToItsState(t *testing.T) {
	f := fake{verdict: ifLosing("names", checker.Invalid)}
	record := f.enumerate(t)
	if got := with(record, crashstate.Invalid); !slices.Equal(got, []string{"rename power one loss=names"}) {
		t.Errorf("it blames %v", got)
	}
	if got := with(record, crashstate.Suspect); len(got) > 0 {
		t.Errorf("it still suspects %v", got)
	}
}

func TestAnEnumerationEndsSoonAlthoughMostStatesFail(t *testing.T) {
	f := fake{verdict: func(faults []history.PlannedFault) checker.Verdict {
		if slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Kind == kill || f.Kind == diskError }) {
			return checker.Invalid
		}
		return checker.Valid
	}}
	if record := f.enumerate(t); record.Runs > record.Counts().Total() {
		t.Errorf("it took %d runs for %v", record.Runs, record.Counts())
	}
}

func TestAFrequentFailureOfFirstStartsDoesNotHoldUpOtherStates(t *testing.T) {
	const starts = 12
	f, failed, failedBeforeRename := new(fake), 0, 0
	for i := range starts {
		point := history.CrashPoint{When: "before", Call: "sync", Path: string(rune('a' + i)), Stage: history.StageStart}
		f.more = append(f.more, history.PointCount{CrashPoint: point, Count: 1, Seconds: 1})
	}
	f.verdict = func(faults []history.PlannedFault) checker.Verdict {
		if faults[0].Trigger.Stage == history.StageStart {
			failed++
			return checker.Invalid
		}
		if failedBeforeRename == 0 && len(f.fired) > 0 {
			failedBeforeRename = failed
		}
		return checker.Valid
	}
	if record := f.enumerate(t); failed < starts || failedBeforeRename > starts/2 || !record.Finished() {
		t.Errorf("%d first starts failed, %d of them before any other state was tried", failed, failedBeforeRename)
	}
}

func TestOneStateWithoutAVerdictDoesNotSpoilTheOthers(t *testing.T) {
	f := fake{verdict: ifLosing("data", checker.Unknown)}
	if got := with(f.enumerate(t), crashstate.Unknown); !slices.Equal(got, []string{"rename power one loss=data"}) {
		t.Errorf("these have no verdict: %v", got)
	}
}

func TestAPointThatNeverComesAgainIsGivenUp(t *testing.T) {
	f := fake{never: "rename"}
	if got := with(f.enumerate(t), crashstate.Unreached); !slices.Equal(got, []string{"rename power one loss=all"}) {
		t.Errorf("these were not reached: %v", got)
	}
}

func TestAStoreThatNeverHasAVerdictHasNoStates(t *testing.T) {
	f := fake{verdict: ifLosing("all", checker.Unknown)}
	if record := f.enumerate(t); record.Runs != 2 || record.Counts().Total() > 0 || record.Setups[0].Problem == "" {
		t.Errorf("got %+v", record)
	}
}

func TestAStoreThatFailsAfterAnyPowerFailureIsStillKilled(t *testing.T) {
	f := fake{verdict: ifLosing("all", checker.Invalid), setups: 2}
	record := f.enumerate(t)
	if got := with(record, crashstate.Valid); !record.Setups[0].KillsOnly || !slices.Contains(got, "rename kill one") {
		t.Errorf("these are valid: %v", got)
	}
}

func TestAPointThatAlwaysLeadsToTheSameOneHasNoStates(t *testing.T) {
	unlink := history.CrashPoint{When: "after", Call: "unlink", Path: "old", Stage: "serving"}
	mkdir := history.CrashPoint{When: "before", Call: "mkdir", Path: "dir", Stage: "serving"}
	for count, want := range map[int]bool{1: false, 2: true} { // the second mkdir follows something else
		f := fake{more: history.CrashPoints{{CrashPoint: unlink, Count: 1, Seconds: 1, Next: mkdir}, {CrashPoint: mkdir, Count: count, Seconds: 1}}}
		if got := with(f.enumerate(t), crashstate.Valid); slices.Contains(got, "unlink power one loss=all") != want {
			t.Errorf("with %d mkdir calls, it tried %v", count, got)
		}
	}
}

func TestAPointThatWasMissedTakesAnotherWay(t *testing.T) {
	way := func(call string) crashstate.Point {
		return crashstate.Point{Cause: []history.PlannedFault{{Kind: kill, Trigger: &history.Trigger{Call: call}}}}
	}
	p := way("sync")
	p.States = []crashstate.State{{Misses: maxMisses, Outcome: crashstate.Unreached}}
	if reroute(&p, way("sync")); p.States[0].Outcome != crashstate.Unreached {
		t.Error("it is tried again on the same way")
	}
	if reroute(&p, way("create")); p.States[0].Outcome != crashstate.Untried || p.Cause[0].Trigger.Call != "create" {
		t.Errorf("after another way was found: %+v", p)
	}
}

func TestAnUnreachedStateCountsUnlessTheRecoveryHadIt(t *testing.T) {
	at := func(stage string, o crashstate.Outcome, wait time.Duration) crashstate.Point {
		return crashstate.Point{
			CrashPoint: history.CrashPoint{When: "before", Call: "truncate", Path: "new", Stage: stage},
			Wait:       history.Duration(wait), Since: history.Duration(time.Minute), States: []crashstate.State{{Outcome: o}},
		}
	}
	for wait, want := range map[time.Duration]int{time.Millisecond: 0, 10 * time.Second: 1} { // after the last crash
		record := crashstate.Setup{Points: []crashstate.Point{at("serving", crashstate.Unreached, wait), at("recovery", crashstate.Valid, 0)}}
		if prune(new(crashstate.Enumeration), &record); len(record.Points[0].States) != want {
			t.Errorf("after %s, the point has %v", wait, record.Points[0].States)
		}
	}
}

func TestOneWaitInVainCountsForThePointsThatItWouldHavePassed(t *testing.T) {
	at := func(path string, wait time.Duration, planned int) crashstate.Point {
		return crashstate.Point{
			CrashPoint: history.CrashPoint{When: "before", Call: "unlink", Path: path, Stage: "serving"},
			Wait:       history.Duration(wait), States: []crashstate.State{{Nth: 1, Planned: planned}},
		}
	}
	record := crashstate.Setup{Points: []crashstate.Point{
		at("awaited", 10*time.Second, 1), at("alike", 10*time.Second, 0), at("passed", time.Second, 0), at("later", time.Minute, 0),
	}}
	run := &history.Run{
		Points:   history.CrashPoints{{CrashPoint: record.Points[2].CrashPoint}},
		Evidence: []history.Evidence{{Fault: 1, Step: history.StepInject, Unfired: true}},
	}
	NewPlanner(nil, new(crashstate.Enumeration)).credit(Setup{}, &record, Result{Run: run, Verdict: checker.Valid})
	for i, want := range []int{1, 1, 0, 0} {
		if p := record.Points[i]; p.States[0].Misses != want {
			t.Errorf("%s has %d misses", p.Path, p.States[0].Misses)
		}
	}
}

func TestOrdinaryWorkThatOverlappedAShutdownDoesNotCount(t *testing.T) {
	at := func(stage, path string, o crashstate.Outcome) crashstate.Point {
		return crashstate.Point{CrashPoint: history.CrashPoint{When: "after", Call: "write", Path: path, Stage: stage}, States: []crashstate.State{{Outcome: o}}}
	}
	all := crashstate.Enumeration{Setups: []crashstate.Setup{
		{Points: []crashstate.Point{at("serving", "log", crashstate.Valid)}},
		{Points: []crashstate.Point{at("shutdown", "log", crashstate.Unreached), at("shutdown", "marker", crashstate.Unreached)}},
	}}
	prune(&all, &all.Setups[1])
	if points := all.Setups[1].Points; len(points[0].States) != 0 || len(points[1].States) != 1 {
		t.Errorf("got %+v", points)
	}
}

func TestOperationsGetTimeAfterAnEarlyCrash(t *testing.T) {
	record := &crashstate.Setup{WarmUp: history.Duration(time.Second), Outage: history.Duration(5 * time.Second)}
	s, point := setupsOf(t, "")[0], &crashstate.Point{CrashPoint: fakePoints[0].CrashPoint, Steady: true}
	for early, want := range map[bool]time.Duration{false: time.Second, true: 11 * time.Second} {
		spec, err := runspec.New(s.trying([]task{{record: record, point: point, state: &crashstate.State{Fault: s.crash(), Early: early}}}))
		if err != nil {
			t.Fatal(err)
		}
		if faults := spec.Plan().Faults; time.Duration(faults[len(faults)-1].At) != want {
			t.Errorf("early %t: the last crash of %v should wait until %s", early, faults, want)
		}
	}
}

func TestCrashesWaitForAQuorum(t *testing.T) {
	if three := setupsOf(t, "keep-quorum: true\nvary: {nodes: [1, 3]}")[1]; len(three.roles) > 0 {
		t.Errorf("%s crashes %v at once", three.Name, three.roles)
	}
	run := &history.Run{Test: history.Test{Nodes: 3, KeepQuorum: true}}
	for _, at := range []time.Duration{20, 27, 29} {
		run.Evidence = append(run.Evidence, history.Evidence{Step: history.StepInject, Time: at * time.Second})
	}
	var record crashstate.Setup
	if notePace(&record, run); time.Duration(record.Outage) != 7*time.Second {
		t.Errorf("a crash waits for %s, want 7s", record.Outage)
	}
}
