package replay

import (
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
)

// crashedAt returns a run with a kill that was aimed at a sync of a file.
func crashedAt(path string) *history.Run {
	return &history.Run{
		Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Trigger: &history.Trigger{}}}},
		Evidence: []history.Evidence{{
			Fault: 1, Kind: "kill", Step: history.StepInject, Event: &history.Event{Point: history.CrashPoint{When: history.OnBefore, Call: "sync", Path: path}},
		}},
	}
}

func TestATallySaysFixedOnlyBeyondChance(t *testing.T) {
	results := map[rune]Result{'p': Passed, 'f': Failed, 'o': FailedOtherwise, '?': Inconclusive}
	for _, c := range []struct {
		old, new, newPath string
		want              checker.Verdict
		mention           string
	}{
		{"fffffff", "ppppppp", "log", checker.Valid, "the old build fails 7 of 7 tries, the new one 0 of 7. The odds that this is chance are 1 in 128"},
		{"ffffffpppp", "pppppppppp", "log", checker.Unknown, "That may be chance"},
		{"fffffff", "pppppp?", "log", checker.Unknown, "fails 6 of 6 tries, the new one 0 of 6 (and has no verdict in 1 more)"},
		{"fffffff", "???????", "log", checker.Unknown, "no verdict in any of 7 tries"},
		{"", "ppppppp", "log", checker.Unknown, "without the old build"},
		{"fffffff", "ppppppp", "other", checker.Unknown, `never got the fault before syncing "log"`},
		{"ffffffff", "pppppppf", "log", checker.Invalid, "NOT FIXED"},
		{"ffffffff", "pppppppo", "log", checker.Invalid, "FIXED, BUT"},
		{"fff", "ooo", "log", checker.Invalid, "NOT FIXED  The new build has another violation"},
	} {
		all := tally{needed: hits(crashedAt("log"))}
		for i, r := range c.new {
			if all.addNew(results[r], crashedAt(c.newPath)) && c.old != "" {
				all.addOld(results[rune(c.old[i])], crashedAt("log"))
			}
		}
		if got, line := all.verdict(); got != c.want || !strings.Contains(line, c.mention) {
			t.Errorf("old %s, new %s: %s, %q; want %s and %q", c.old, c.new, got, line, c.want, c.mention)
		}
	}
}
