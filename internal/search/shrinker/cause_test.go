package shrinker

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/search/trial"
	"rift/nemesis"
)

// compaction returns the points of a store that writes its log all the time, and compacts it once.
func compaction() (points history.CrashPoints) {
	for i, call := range []string{"write log", "create next", "truncate log", "sync next", "rename next"} {
		name, path, _ := strings.Cut(call, " ")
		for _, when := range []string{history.OnBefore, history.OnAfter} {
			p := history.PointCount{Count: 1, Seconds: 1, First: time.Second + time.Duration(i)*time.Millisecond}
			if p.CrashPoint = (history.CrashPoint{When: when, Call: name, Path: path, Stage: history.StageServing}); i == 0 {
				p.Count, p.Seconds, p.First = 1000, 5, 0
			}
			points = append(points, p)
		}
	}
	return points
}

// planned returns a case with a plan, and a run in which its only fault hit a point.
func planned(t *testing.T, plan string, hit history.CrashPoint) (shrink.Case, *history.Run) {
	t.Helper()
	faults, err := nemesis.Expand(plan, 1, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Points: compaction(), Evidence: []history.Evidence{{Fault: faults[0].ID, Step: history.StepInject, Event: &history.Event{Point: hit}}}}
	run.Plan.Faults = faults
	return shrink.Case{Faults: faults, Time: 10 * time.Second, Nodes: 1, Clients: 1}, run
}

func TestACrashThatHappensToHitRareWorkIsAimedAtIt(t *testing.T) {
	s := newShrinker(t, io.Discard)
	s.run.Points = compaction()
	c, run := planned(t, "at 1s before any nth 40 during serving latest 4s kill one for 20ms", s.run.Points[6].CrashPoint)
	s.noteHits(c.Faults, run)
	aimed := s.milder(c.Faults[0])
	if len(aimed) != 1 || !strings.Contains(nemesis.Text(aimed), "before sync:next during serving") {
		t.Fatalf("got %s", nemesis.Text(aimed))
	}
	if again := s.milder(aimed[0]); len(again) > 0 {
		t.Errorf("it goes on to %s", nemesis.Text(again))
	}
}

func TestTheWindowBeginsWithTheCallThatDoesTheHarm(t *testing.T) {
	s := newShrinker(t, io.Discard)
	s.run.Points, s.settled = compaction(), true
	c, run := planned(t, "at 1s before rename:next during serving kill one for 20ms", s.run.Points[8].CrashPoint)
	result := s.findCause(t.Context(), func(_ context.Context, spec trial.Trial) (trial.Outcome, error) {
		return trial.Outcome{Run: &history.Run{}, Report: report(!strings.Contains(spec.Test.Plan, "create:next"))}, nil
	}, c, trial.Outcome{Run: run})
	if got := fmt.Sprint(result.Window); !result.Minimal || len(result.Window) != 4 || !strings.HasPrefix(got, `[after truncating "log"`) {
		t.Errorf("got %s", got)
	}
}

func TestOnlyTheFileThatMattersIsLost(t *testing.T) {
	s := newShrinker(t, io.Discard)
	s.settled = true
	c, run := planned(t, "at 1s power one for 20ms", history.CrashPoint{})
	files := []string{"debug.txt", "log-#", "pid"}
	run.Evidence[0].LostFiles = files
	result := s.findCause(t.Context(), func(_ context.Context, spec trial.Trial) (trial.Outcome, error) {
		left := slices.DeleteFunc(slices.Clone(files), func(file string) bool { return strings.Contains(spec.Test.Plan, file) })
		return trial.Outcome{Run: &history.Run{Evidence: []history.Evidence{{LostFiles: left}}}, Report: report(slices.Contains(left, "log-#"))}, nil
	}, c, trial.Outcome{Run: run})
	if result.Narrowed == nil || !slices.Equal(result.Narrowed.Evidence[0].LostFiles, files[1:2]) {
		t.Errorf("got %+v", result.Narrowed)
	}
}

func TestAKillBeforeTheLostCallsIsMilderThanAPowerFailure(t *testing.T) {
	s := newShrinker(t, io.Discard)
	s.run.Points = compaction()
	c, _ := planned(t, "at 1s after rename:next during serving power one for 20ms", history.CrashPoint{})
	for detail, want := range map[string]bool{"": false, "next exists": true} {
		s.symptom.Detail = detail
		if got := nemesis.Text(s.milder(c.Faults[0])); strings.Contains(got, "before rename:next during serving kill") != want {
			t.Errorf("with the error %q, got\n%s", detail, got)
		}
	}
}
