//go:build linux

package nemesis

import (
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
)

func TestAFaultWithThenFollowsOnTheSameNode(t *testing.T) {
	c := servingCluster(t, 3)
	r, injected, _ := runText(t, c, `
		optional before write:synced by n2 disk-slow one mode=call for 1ms
		optional then before sync power one for 1ms
		lane other optional after rename within 20ms kill one for 1ms
		then before sync kill all for 1ms`)
	if e := injected[2]; !e.Proven || !slices.Equal(e.Nodes, []string{"n2"}) || !strings.HasSuffix(e.Event.Calls, "write synced") {
		t.Errorf("the fault that follows: %+v, %+v", e, e.Event)
	}
	if _, tried := injected[4]; tried || !injected[3].Unfired || !r.Exhausted() {
		t.Errorf("after a fault that never fired: %+v", injected)
	}
}

func TestOptionalAndThenInPlans(t *testing.T) {
	plan, err := Expand("lane a at 2s kill one for 1s\nthen optional after create during recovery power one loss=names for 1s", 1, 1e10)
	if err != nil {
		t.Fatal(err)
	}
	again, err := Expand(Text(plan), 1, 1e10)
	if f := plan[1]; err != nil || f.Lane != "a" || f.At != history.Duration(2e9) || !f.Trigger.Then || !f.Trigger.Optional || Text(again) != Text(plan) {
		t.Errorf("got %v, and %v from\n%s", f, err, Text(plan))
	}
	for text, want := range map[string]string{
		"then kill one for 1s":                                      `"then" needs an event`,
		"every 2s then before sync kill one for 1s":                 `cannot have "every"`,
		"then before sync during start kill one for 1s":             `cannot be used "during start"`,
		"before sync disk-error one op=call error=short for 1s":     "needs a write",
		"before write disk-error one op=call error=eperm for 1s":    "eio, enospc",
		"at 1s power one loss=most for 1s":                          "second-half",
		"before write disk-slow one mode=call error=enospc for 1ms": "error",
	} {
		if _, err := Expand(text, 1, 1e10); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
