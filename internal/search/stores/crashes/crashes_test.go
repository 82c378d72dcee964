package crashes

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
)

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
	setups, record := newScenario().setups(t)[:max(1, f.setups)], new(crashstate.Enumeration)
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
		if on.Call == f.never && f.never != "" {
			continue
		}
		e := history.Evidence{Fault: p.ID, Kind: p.Kind, Step: history.StepInject, Time: time.Duration(p.At), Proven: true, Summary: p.Args["loss"]}
		e.Event = &history.Event{Point: history.CrashPoint{When: on.On, Call: on.Call, Path: on.Match, Stage: on.Stage}, Request: on.Match}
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

func TestASetupSaysThatItHasTooManyPoints(t *testing.T) {
	c := newScenario()
	for i := range maxPoints + 1 {
		c.Result.Run.Points = append(c.Result.Run.Points, history.PointCount{CrashPoint: history.CrashPoint{Path: strconv.Itoa(i), Stage: history.StageServing}})
	}
	p := c.planner(c.setups(t))
	if p.Learn(c.Result); len(p.record.Setups[0].Points) != maxPoints || p.record.Setups[0].Problem == "" {
		t.Errorf("it has %d points, and the problem %q", len(p.record.Setups[0].Points), p.record.Setups[0].Problem)
	}
}
