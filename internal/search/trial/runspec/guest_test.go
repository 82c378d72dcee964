package runspec

import (
	"reflect"
	"testing"

	"rift/harness/history"
	"rift/internal/systemfile"
)

func TestRunsShareTheCreationOfTheirData(t *testing.T) {
	guest := func(change func(*Guest)) Guest {
		role := systemfile.Role{
			Image: "db", Create: "mkdb $SEGMENT_SIZE", Env: map[string]string{"LANG": "$LOCALE"},
			Run: systemfile.Command{Script: "db $CACHE"}, First: systemfile.Command{Script: "mkdb; db"},
		}
		g := Guest{
			Test: history.Test{Nodes: 1, Seed: 1, Options: map[string]string{"segment-size": "1", "locale": "C", "cache": "1"}},
			File: &systemfile.File{Roles: []systemfile.Role{role}}, Images: map[string]string{"db": "sha256:1"},
		}
		change(&g)
		return g
	}
	want, ok := guest(func(*Guest) {}).Creation()
	if role := want.File.Roles[0]; !ok || !want.Creates || role.Run.Script != role.Create || !role.First.IsZero() {
		t.Fatalf("got %+v, %t", want, ok)
	}
	atStart := []history.PlannedFault{{Trigger: &history.Trigger{On: history.OnBefore, Stage: history.StageStart}}}
	for name, c := range map[string]struct {
		change        func(*Guest)
		saved, shared bool
	}{
		"another test":           {func(g *Guest) { g.Test.Seed, g.Test.Workload, g.Test.Disk = 2, "set", "xfs" }, true, true},
		"an option of run":       {func(g *Guest) { g.Test.Options["cache"] = "2" }, true, true},
		"an option of create":    {func(g *Guest) { g.Test.Options["segment-size"] = "2" }, true, false},
		"an option in env":       {func(g *Guest) { g.Test.Options["locale"] = "de" }, true, false},
		"another image":          {func(g *Guest) { g.Images["db"] = "sha256:2" }, true, false},
		"no image":               {func(g *Guest) { g.File.Roles[0].Image = "" }, false, false},
		"no script":              {func(g *Guest) { g.File.Roles[0].Create = "" }, false, false},
		"three nodes":            {func(g *Guest) { g.Test.Nodes = 3 }, false, false},
		"a fault in first start": {func(g *Guest) { g.Test.Plan, g.Plan.Faults = "written", atStart }, false, false},
	} {
		g := guest(c.change)
		got, saved := g.Creation()
		if shared := reflect.DeepEqual(got, want); saved != c.saved || shared != c.shared || !reflect.DeepEqual(g, guest(c.change)) {
			t.Errorf("%s: saved is %t and shared is %t, or the test has changed", name, saved, shared)
		}
	}
}
