package nearby

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

// step returns a step while serving, such as "sync log".
func step(text string) Step {
	call, path, _ := strings.Cut(text, " ")
	return Step{call, path, history.StageServing}
}

// passed returns the count of the crash point before a step.
func passed(text string, count int, first time.Duration) history.PointCount {
	s := step(text)
	return history.PointCount{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: s.Call, Path: s.Path, Stage: s.Stage}, Count: count, First: first}
}

// work returns the work of a store that takes some steps for each write, and others for every
// fortieth. Commas separate the steps.
func work(each, seldom string) Work {
	var points history.CrashPoints
	for every, steps := range map[int]string{1: each, 40: seldom} {
		for text := range strings.FieldsFuncSeq(steps, func(r rune) bool { return r == ',' }) {
			points = append(points, passed(text, 400/every, time.Duration(every)*10*time.Millisecond))
		}
	}
	return workAt(points)
}

var oldWork = work("write log", "truncate log,write snap")

func TestAStepHasCounterpartsUnlessItIsPutOff(t *testing.T) {
	for name, c := range map[string]struct {
		change
		want []Step
	}{
		"dropped":                 {change{old: oldWork, new: work("write log", "write snap")}, []Step{step("write snap")}},
		"replaced":                {change{old: oldWork, new: work("write log", "unlink log")}, []Step{step("unlink log")}},
		"renamed":                 {change{old: oldWork, new: work("write wal", "truncate wal")}, []Step{step("truncate wal")}},
		"all of its work put off": {change{old: oldWork, new: work("write log,sync log", "")}, nil},
		"renamed and put off":     {change{old: oldWork, new: work("write wal", "")}, nil},
		"put off alone":           {change{old: oldWork, new: work("write log", "write snap"), eventually: oldWork}, nil},
		"old work unknown":        {change{new: work("write wal", "write image")}, []Step{step("write image")}},
	} {
		if got := c.counterparts(step("truncate log")); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAFaultMovesOnlyToRelatedSteps(t *testing.T) {
	builds := change{old: oldWork, new: work("write log,sync log", "truncate log,write snap")}
	lostLog := Hit{At: step("write log"), Harmed: []Step{step("write log")}, Complete: true}
	lostMore := lostLog
	lostMore.Complete = false
	crash, failure := history.PlannedFault{Kind: power}, failing("eio")
	for _, c := range []struct {
		fault history.PlannedFault
		hit   Hit
		step  Step
		want  int
	}{
		{crash, lostLog, step("write log"), direct},
		{crash, lostLog, step("sync log"), direct},
		{crash, lostLog, step("truncate log"), nearby},
		{crash, lostLog, step("write snap"), unrelated},
		{crash, lostMore, step("write snap"), rare},
		{crash, lostMore, Step{"write", "log", history.StageRecovery}, unrelated},
		{failure, lostLog, step("write log"), direct},
		{failure, lostLog, step("truncate log"), unrelated},
	} {
		if got := builds.rank(c.step, c.fault, c.hit); got != c.want {
			t.Errorf("%s with %+v, %s: got rank %d, want %d", c.fault.Kind, c.hit, c.step, got, c.want)
		}
	}
}
