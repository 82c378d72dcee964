package judge

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
)

var twoGroups = history.Test{Roles: []string{"g1", "g1", "g2", "g2", "gateway"}, Groups: []string{"g1", "g2"}}

func TestMembersAreComparedWithinTheirGroup(t *testing.T) {
	for hashes, want := range map[string]checker.Verdict{"aabb": checker.Valid, "aaba": checker.Invalid, "aab": checker.Unknown} {
		run := &history.Run{Test: twoGroups}
		for i, node := range harness.NodeNames(len(hashes)) {
			run.Views = append(run.Views, history.View{Node: node, Group: twoGroups.Group(node), Internal: true, Revision: 3, StateHash: hashes[i : i+1]})
		}
		r := convergence(run).Check(t.Context(), nil)
		if !canCompare(run) || r.Verdict != want || want != checker.Valid && !strings.HasPrefix(r.Summary, "Group g2") {
			t.Errorf("hashes %s: %s, want %s: %s", hashes, r.Verdict, want, r.Summary)
		}
	}
}

func TestEachGroupHasALeaderOfItsOwn(t *testing.T) {
	for leaders, want := range map[string]checker.Verdict{"n1 n3": checker.Valid, "n1 n3 n4": checker.Invalid} {
		log := filepath.Join(t.TempDir(), "n1.log")
		var lines strings.Builder
		watch, broken := checker.NewGroupWatch(twoGroups), false
		for node := range strings.FieldsSeq(leaders) {
			line := "level=INFO msg=trace event=role role=Leader term=2 node=" + node
			lines.WriteString(line + "\n")
			broken = watch.Line(line)
		}
		if err := os.WriteFile(log, []byte(lines.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		invariants := checker.Observe(&history.Run{Test: twoGroups, Logs: []string{log}}).Invariants
		if r := invariants.Check(t.Context(), nil); r.Verdict != want || broken != (want == checker.Invalid) {
			t.Errorf("leaders %s: %s, ended early: %t; want %s", leaders, r.Verdict, broken, want)
		}
	}
}
