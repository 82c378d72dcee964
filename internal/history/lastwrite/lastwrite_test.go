package lastwrite

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
)

// tested returns the function that a power failure at 200 ms has tested. Each operation has the
// form "START END OUTCOME FUNCTION KEY VALUE", with times in milliseconds.
func tested(t *testing.T, ops string, args map[string]string, class faultclass.Class) (function string) {
	run := &history.Run{Plan: history.Plan{Faults: []history.PlannedFault{{ID: 1, Args: args}}}}
	for process, line := range strings.Split(ops, "; ") {
		var start, end time.Duration
		var outcome, value string
		op := history.Op{Process: process, Type: history.Invoke}
		if _, err := fmt.Sscan(line, &start, &end, &outcome, &op.F, &op.Key, &value); err != nil {
			t.Fatal(err)
		}
		op.Time, op.Value = start*time.Millisecond, json.RawMessage(value)
		done := op
		done.Time, done.Error = end*time.Millisecond, outcome
		done.Type = map[string]history.Type{"ok": history.OK, "info": history.Info, "refused": history.Fail, "mismatch": history.Fail}[outcome]
		run.History = append(run.History, op, done)
	}
	slices.SortFunc(run.History, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	for i := range run.History {
		run.History[i].Index = i
	}
	power := history.Evidence{Fault: 1, Time: 200 * time.Millisecond, Effects: []history.Effect{history.EffectKill, history.EffectDown}}
	for _, function = range Tested(run, []history.Evidence{power}, class) {
	}
	return function
}

const cas, read = "180 190 ok cas k [1,2]", "; 900 910 ok read k 2"

func TestACrashTestsOnlyAWriteWhoseLossWouldShow(t *testing.T) {
	for name, c := range map[string]struct{ ops, want string }{
		"a cas":                           {cas + read, "cas"},
		"a cas on a missing key":          {"180 190 ok cas k [null,2]" + read, Create},
		"a later write":                   {cas + "; 191 195 ok add s 1" + read, "add"},
		"another function in progress":    {cas + "; 195 300 info write j 1" + read, ""},
		"the same function in progress":   {cas + "; 195 300 info cas j [1,2]" + read, "cas"},
		"a concurrent write":              {cas + "; 170 185 ok write j 1" + read, ""},
		"a request after the crash":       {cas + "; 205 300 info write j 1" + read, "cas"},
		"a refused request":               {cas + "; 191 195 refused write j 1" + read, "cas"},
		"a comparison that may sync":      {"180 190 ok write k 2; 191 195 mismatch cas j [1,2]" + read, ""},
		"a timer may have synced it":      {"80 90 ok cas k [1,2]" + read, ""},
		"it is never read":                {cas, ""},
		"it is overwritten":               {cas + "; 500 510 ok write k 3" + read, ""},
		"a deletion":                      {"10 20 ok write k 1; 180 190 ok delete k null" + read, "delete"},
		"a deletion of nothing":           {"180 190 ok delete k null" + read, ""},
		"an indeterminate write explains": {"10 20 info delete k null; 30 40 ok write k 1; 180 190 ok delete k null" + read, ""},
		"a transaction":                   {`180 190 ok txn g [["r","x",null],["append","x",1]]`, "txn"},
		"a transaction that only reads":   {`180 190 ok txn g [["r","x",null]]`, ""},
		"an empty queue":                  {"180 190 ok dequeue q null", ""},
	} {
		if got := tested(t, c.ops, nil, faultclass.Power); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPowerFailureThatSparesDataIsOnlyACrash(t *testing.T) {
	for _, args := range []map[string]string{{"loss": "names"}, {"keep": "*.log"}} {
		if power, crash := tested(t, cas+read, args, faultclass.Power), tested(t, cas+read, args, faultclass.Crashes); power != "" || crash != "cas" {
			t.Errorf("with %v, it tests %q as a power failure and %q as a crash", args, power, crash)
		}
	}
}
