package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/reports"
)

// change sets a flag until the end of a test.
func change[T any](t *testing.T, flag *T, value T) {
	old := *flag
	*flag = value
	t.Cleanup(func() { *flag = old })
}

// found returns the result of a soak that ended with a lost write.
func found(cpu time.Duration) result {
	return result{CPU: cpu, Runs: []run{{Number: 1, CPU: cpu, Outcome: reports.OutcomeInvalid, Failure: "set (lost)"}}}
}

func TestAReportCountsMissesAndAdmitsWhatItLacks(t *testing.T) {
	change(t, seeds, 2)
	change(t, limit, 3*time.Minute)
	now, was := build{label: "now", dir: t.TempDir()}, build{label: "was", dir: t.TempDir()}
	bugs := []bug{
		{Name: "p", Flags: "p", Planted: true, Control: "c"},
		{Name: "r", Flags: "r", Aside: true, Symptom: regexp.MustCompile("lost")},
	}
	for _, s := range []struct {
		build
		flags string
		seed  int
		result
	}{
		{now, "p", 1, found(10 * time.Second)},
		{now, "p", 2, found(30 * time.Second)},
		{was, "p", 1, found(100 * time.Second)},
		{was, "p", 2, result{CPU: 3 * time.Minute}},
		{now, "r", 1, found(2 * time.Minute)},
		{now, "c", 1, result{CPU: time.Hour, Runs: []run{{Outcome: reports.OutcomeValid}, {Outcome: reports.OutcomeUnmade}, {CPU: time.Hour}}}},
	} {
		if err := s.save(s.flags, s.seed, s.result); err != nil {
			t.Fatal(err)
		}
	}
	got := report([]build{now, was}, bugs)
	for _, want := range []string{
		"| Planted (1) | `now` | 100% (2 of 2) | 100% (2 of 2) | 100% (2 of 2) |",
		"| Planted (1) | `was` | 0% (0 of 2) | 50% (1 of 2) | not measured |",
		"| Set aside (1) | `now` | at least 0% (0 of 2); 1 not measured | at least 50% (1 of 2); 1 not measured | not measured |",
		"| Real (1) | `was` | not measured | not measured | not measured |",
		"find: 1. In the median, `now` needs 0.20 times",
		"| 10.0, 30.0 | 100.0, >180 |",
		"| `c` | 1 valid, 1 unknown, 0 invalid | not measured |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the report lacks %q:\n%s", want, got)
		}
	}
}

func TestTheDeepListCountsAllRealBugsTogether(t *testing.T) {
	change(t, list, deepList)
	got := summary([]build{{dir: t.TempDir()}}, []bug{{Deep: true, replicated: true}, {Deep: true}, {onlyDeep: true}})
	if !strings.Contains(got, "| Real (3) |") || !strings.Contains(got, "10 CPU minutes") {
		t.Errorf("want three real bugs, and up to 10 CPU minutes:\n%s", got)
	}
}

func TestOnlyWhatIsMissingRunsAgain(t *testing.T) {
	change(t, seeds, 1)
	lost, stale := bug{Flags: "kv", Symptom: regexp.MustCompile("lost")}, bug{Flags: "kv", Symptom: regexp.MustCompile("stale")}
	r := found(time.Minute)
	if soaks := plan([]build{{}}, []bug{lost}); !soaks[0].complete(r) {
		t.Error("a soak would continue after its find")
	}
	soaks := plan([]build{{}}, []bug{lost, stale})
	if len(soaks) != 1 || soaks[0].complete(r) {
		t.Errorf("got %d soaks, want one that continues for the second bug", len(soaks))
	}
	if change(t, limit, time.Minute); !soaks[0].complete(r) {
		t.Error("a soak would continue beyond its limit")
	}
}

func TestAnotherProgramOfTheSameNameHasItsOwnResults(t *testing.T) {
	program, dirs := filepath.Join(t.TempDir(), "rift"), make(map[string]bool)
	for _, content := range []string{"one", "two", "one"} {
		if err := os.WriteFile(program, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
		b, err := newBuild(program)
		if dirs[b.dir] = true; err != nil {
			t.Fatal(err)
		}
	}
	if len(dirs) != 2 {
		t.Errorf("got the directories %v, want two", dirs)
	}
}
