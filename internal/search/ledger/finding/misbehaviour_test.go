package finding

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/ledger/tally"
)

func faultAt(second time.Duration, kind string) history.Evidence {
	return history.Evidence{Fault: int(second), Kind: kind, Step: history.StepInject, Time: second * time.Second, Nodes: []string{"n1"}, Proven: true}
}

func TestMisbehaviourIsWhatNothingExcuses(t *testing.T) {
	lost := checker.Result{Checker: "final-reads", Anomalies: []checker.Anomaly{{Kind: unreadable, Breaks: []history.Guarantee{history.WritesSurvive}}}}
	unread := checker.Result{Checker: lost.Checker} // no read was attempted
	exit := checker.Result{Checker: nodeLogs, Category: verdict.Crash, Anomalies: []checker.Anomaly{{Kind: plainExit, Steps: []string{"n1: error: no quorum", "n1: bye"}}}}
	down := func(excuse verdict.Excuse) checker.Result {
		return checker.Result{Checker: recovery, Category: verdict.Outage, Anomalies: []checker.Anomaly{{Kind: "no-recovery", Excuse: excuse}}}
	}
	for _, c := range []struct {
		fault   string
		results []checker.Result
		want    string
	}{
		{"kill", []checker.Result{{Checker: "evidence"}}, ""},
		{"kill", []checker.Result{lost}, "final-reads (unreadable) []"},
		{"bit-flip", []checker.Result{lost}, ""},
		{"kill", []checker.Result{exit}, "node-logs (unexpected-exit) [n1: error: no quorum]"},
		{"kill", []checker.Result{lost, down("")}, "recovery (no-recovery) []"},
		{"kill", []checker.Result{unread, down("")}, "recovery (no-recovery) []"},
		{"kill", []checker.Result{unread, down(verdict.Allowed)}, ""},
		{"kill", []checker.Result{lost, down(verdict.Allowed)}, ""},
		{"kill", []checker.Result{lost, down(verdict.Unsure)}, ""},
	} {
		run, report := &history.Run{Evidence: []history.Evidence{faultAt(1, c.fault)}}, checker.NewReport(c.results, nil)
		found := Misbehaviour(run, report)
		if got := lists.Join(found, "; ", func(f Failure) string { return fmt.Sprint(f.Symptom, f.Output) }); got != c.want {
			t.Errorf("after %s, %+v shows %q, want %q", c.fault, c.results, got, c.want)
		}
		got, _ := Judge(run, report)
		if (got == tally.Unreadable) != (c.want != "" && c.results[0].Checker == lost.Checker) {
			t.Errorf("after %s, the result of %+v is %d", c.fault, c.results, got)
		}
		if last := c.results[len(c.results)-1]; got == tally.Passed && lacksFinalReads(report) && c.fault != "bit-flip" && last.Anomalies[0].Excuse != verdict.Allowed {
			t.Errorf("after %s, %+v passes", c.fault, c.results)
		}
	}
}

func TestACrashIsNotBlamedOnALaterFault(t *testing.T) {
	log := filepath.Join(t.TempDir(), "n1.log")
	for text, code := range map[string]int{"": 139, "panic: oops\n": 2} {
		if err := os.WriteFile(log, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		run := &history.Run{Evidence: []history.Evidence{faultAt(1, "partition"), faultAt(8, "pause")}}
		exits := []history.NodeExit{{Node: "n1", Time: 3 * time.Second, Code: code, Logged: int64(len(text))}}
		result := checker.NodeLogs{Files: []string{log}, Evidence: run.Evidence, Exits: exits}.Check(t.Context(), nil)
		found := Of(run, checker.NewReport([]checker.Result{result}, nil))
		if len(found) != 1 || len(found[0].Faults) != 1 || found[0].Violates[0].Faults.Class() != faultclass.Network {
			t.Errorf("exit code %d gives %+v", code, found)
		}
	}
}

func TestUnshrunkFailuresAreGroupedByHarmAndClass(t *testing.T) {
	of := func(symptom string, n guarantee.Name, classes ...faultclass.Class) Failure {
		f := Parse(symptom, "", nil)[0]
		f.Violates = []guarantee.Violation{{Guarantee: n, Faults: faultclass.SetOf(classes...)}}
		return f
	}
	found := Group([]Failure{
		of("set (lost)", guarantee.Durability, "network"),
		of("durability (lost-write)", guarantee.Durability, "network", "clocks"),
		of("set (lost)", guarantee.Durability, "crashes"),
		of("linearizable (stale-read)", guarantee.Freshness, "network"),
		of(`node-logs (panic), "a"`, guarantee.NoCrashes, "network"),
		of(`node-logs (panic), "a"`, guarantee.NoCrashes, "crashes"),
	})
	if got := fmt.Sprint(lists.Map(found, func(f Finding) []int { return f.Members })); got != "[[0 1] [2] [3] [4 5]]" {
		t.Errorf("got %s", got)
	}
}
