package blame_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/reports/internal/blame"
	"rift/reports/internal/page"
)

// TestASecondCauseIsNotHidden has many keys with one cause, which the checker explains, and one key
// with another cause, which it only counts.
func TestASecondCauseIsNotHidden(t *testing.T) {
	var lines []string
	for i := range 30 {
		lines = append(lines,
			fmt.Sprintf("n2 write k%d 1 %d %d ok", i, 1000+10*i, 1001+10*i),
			fmt.Sprintf("n3 read k%d null %d %d ok", i, 1002+10*i, 1003+10*i))
	}
	lines = append(lines, "n1 write lost 7 5500 5510 ok", "n2 read lost null 9000 9001 ok", "n3 read lost null 9002 9003 ok")
	known := checker.Anomaly{Kind: "stale-read", Key: "k0", Node: "n3", Rule: "the rule", Summary: "n3 returned null.", Ops: []int{0, 2}}
	rep := checker.NewReport([]checker.Result{{
		Checker: "linearizable", Verdict: checker.Invalid, Summary: "n3 returned null. (31 of 31 keys)", Anomalies: []checker.Anomaly{known},
	}}, nil)
	p := page.New(blame.TroubledWith(lines), rep)
	var groups []string
	for _, c := range p.Causes {
		groups = append(groups, c.Line())
	}
	want := []string{"Follower under no fault: 30 keys, such as in violation 1", "Partitioned node: 1 key, such as in violation 2"}
	if !slices.Equal(groups, want) {
		t.Fatalf("got groups %q, want %q", groups, want)
	}
	second := p.Anomalies[1]
	if second.Suspect.Node != "n1" || second.Key != "lost" || second.Rule != "the rule" ||
		second.Time != "acknowledged at 5.510 s, found missing by 9.001 s" || !strings.Contains(second.Summary, "the acknowledged write was lost") {
		t.Errorf("the second cause has the example %+v", second)
	}
	if p.Scale() != "(31 of 31 keys)" {
		t.Errorf("Scale() = %q", p.Scale())
	}
}
