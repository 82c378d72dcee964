package commands

import (
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/internal/search/soak/part"
)

// appends is a command that appends to a log twice, and syncs it.
func appends() *States {
	dirty := history.Unsynced{Files: 1, Pages: 1}
	return newStates(history.Test{Disk: "ext4"}, recorded{Execution: history.Execution{Calls: []history.ExecCall{
		{Call: "write", Path: "log"}, {Call: "write", Path: "log", Unsynced: dirty}, {Call: "sync", Path: "log", Unsynced: dirty},
	}}})
}

// tryAll returns the descriptions of the states that are tried.
func tryAll(s *States, fails func(string) bool, check ...history.ExecCall) (tried []string) {
	for i, ok := s.Next(); ok; i, ok = s.Next() {
		tried = append(tried, s.Describe(i))
		s.Learn(i, &history.Run{Executions: []history.Execution{{}, {Check: true, Calls: check}}}, fails(s.Describe(i)))
	}
	return tried
}

func never(string) bool { return false }

func TestStatesThatLeaveTheSameFilesAreTriedOnce(t *testing.T) {
	tried := tryAll(appends(), never)
	for state, want := range map[string]bool{
		"at call 2: write log":             true,
		"at call 3: sync log":              false, // a sync changes nothing that a kill could lose
		"loss=all at call 2: write log":    false, // the same is lost before the sync
		"loss=all at call 3: sync log":     true,
		"loss=length at call 2: write log": true,
		"loss=names at call 3: sync log":   false,
		"loss=all after the exit":          false,
		"error=short at call 1: write log": true,
		"error=eio at call 3: sync log":    true,
	} {
		if slices.Contains(tried, state) != want {
			t.Errorf("%q: tried is not %t in %q", state, want, tried)
		}
	}
}

func TestAFailedCrashHidesOnlyHarsherOnesAtItsCall(t *testing.T) {
	s := appends()
	all, tried := tryAll(appends(), never), tryAll(s, func(state string) bool { return state == "at call 2: write log" })
	want := slices.DeleteFunc(slices.Clone(all), func(state string) bool { return strings.HasPrefix(state, "loss=") && strings.Contains(state, "call 2") })
	if !slices.Equal(tried, want) || s.skipped != len(all)-len(want) || s.skipped == 0 {
		t.Errorf("tried %q and skipped %d, want %q", tried, s.skipped, want)
	}
}

func TestTheCheckIsCrashedOnceForEachWayToRecover(t *testing.T) {
	s := appends()
	tried := tryAll(s, never, history.ExecCall{Call: "truncate", Path: "log"}, history.ExecCall{Call: "write", Path: "scratch"}, history.ExecCall{Call: "write", Path: "log"})
	// The first way follows a kill, which has left the log unsynced.
	want := []string{"loss=all then at call 1 of the check", "then at call 3 of the check", "loss=all then at call 3 of the check"}
	if got := tried[s.first:]; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if plan := s.Test(s.first + 1).Plan; strings.Count(plan, "\n") != 2 || !strings.Contains(plan, "nth 3 during recovery") {
		t.Errorf("its plan:\n%s", plan)
	}
}

func TestPartsShareTheStates(t *testing.T) {
	var together []string
	for i := 1; i <= 3; i++ {
		s := appends()
		s.Part = part.Part{Index: i, Count: 3}
		together = append(together, tryAll(s, never)...)
	}
	if all := tryAll(appends(), never); !slices.Equal(slices.Sorted(slices.Values(together)), slices.Sorted(slices.Values(all))) {
		t.Errorf("the parts tried %q, and the whole %q", together, all)
	}
}

func TestEachClassComesBeforeASecondStateOfAny(t *testing.T) {
	s := appends()
	var first []string
	for range s.classes() {
		i, _ := s.Next()
		s.run(i)
		first = append(first, s.all[i].class())
	}
	if !slices.Equal(first, s.classes()) || len(first) < 3 {
		t.Errorf("the first states have %q, and the classes are %q", first, s.classes())
	}
}

func TestALongCommandGetsErrorsAtItsRareCalls(t *testing.T) {
	calls := slices.Repeat([]history.ExecCall{{Call: "write", Path: "log"}}, 1000)
	calls[500] = history.ExecCall{Call: "rename", Path: "log"}
	s := newStates(history.Test{}, recorded{Execution: history.Execution{Calls: calls}, whole: 1000, fixed: 1}, "disk-error")
	tried := tryAll(s, never)
	if at := slices.Index(tried, "error=eio at call 501: rename log"); at < 0 || at > 3 || len(tried) > 100 || !strings.Contains(s.bound, "Only 32 of the calls") {
		t.Errorf("the rename is state %d of %d, and the bound is %q", at, len(tried), s.bound)
	}
}
