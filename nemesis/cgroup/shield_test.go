package cgroup

import "testing"

func TestUnifiedShieldSuspendsGroupKills(t *testing.T) {
	g, folder := newUnified(t, map[string]string{"memory.oom.group": "1\n", "cgroup.procs": ""})
	undo, err := g.Shield()
	if err != nil {
		t.Fatal(err)
	}
	checkFile(t, folder, "memory.oom.group", "0")
	if err := undo(); err != nil {
		t.Fatal(err)
	}
	checkFile(t, folder, "memory.oom.group", "1")
}
