package judge

import (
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
		var trace []checker.Transition
		watch, broken := checker.NewGroupWatch(twoGroups), false
		for node := range strings.FieldsSeq(leaders) {
			trace = append(trace, checker.Transition{Node: node, Event: "role", Role: "Leader", Term: 2})
			broken = watch.Line("level=INFO msg=trace event=role role=Leader term=2 node=" + node)
		}
		if r := invariants(&history.Run{Test: twoGroups}, trace).Check(t.Context(), nil); r.Verdict != want || broken != (want == checker.Invalid) {
			t.Errorf("leaders %s: %s, ended early: %t; want %s", leaders, r.Verdict, broken, want)
		}
	}
}
