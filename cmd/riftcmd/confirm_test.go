package riftcmd

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/repro/regression"
	"rift/harness/history"
	"rift/harness/need"
)

func TestAWrongFixIsNotConfirmed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "unsynced-checkpoint")
	for _, c := range []struct {
		changes, mention string
		want             int
	}{
		{"sync-after-rename", `loss=data before syncing "checkpoint"`, exitInvalid},
		{"seldom", "In 6 of 6 tries, the new build never got as far as", exitUnknown},
		{"ignore-damage", "another violation in 6 of 6 tries", exitInvalid},
	} {
		p.build("new", c.changes)
		p.expect(c.want, c.mention, "replay", p.run, "--bin", "./new")
	}
}

func TestALongerTimeoutIsNoFix(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "assumed-write")
	p.build("new", "wait-longer")
	p.expect(exitInvalid, "fails with faults that last 1s longer", "replay", p.run, "--bin", "./new")
}

// TestAConfirmedFixBecomesARegressionTest fixes the bug in another system file, and runs the
// commands that Rift prints.
func TestAConfirmedFixBecomesARegressionTest(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "delete-first")
	printed := func(out, command string) []string {
		return strings.Fields(regexp.MustCompile(`rift (` + command + ` .*)`).FindStringSubmatch(out)[1])
	}
	p.build("new", "only-rename")
	p.write("new.yaml", strings.Replace(read(t, filepath.Join(p.dir, "kv.yaml")), "./kv", "./new", 1))
	out := p.expect(exitValid, "✓ FIXED", "replay", p.run, "--system", "new.yaml", "--times", "7")
	regress := printed(p.expect(exitValid, "the one that `rift replay` has confirmed", printed(out, "adopt")...), "regress")

	p.build("new", "seldom")
	p.expect(exitUnknown, "the new build never got as far as", regress...)
	p.build("new", "keep-backup")
	p.expect(exitValid, "INVALID", printed(p.expect(exitInvalid, "directory store/", regress...), "report")...)

	// An earlier release saved no description of the bug.
	path := filepath.Join(p.dir, regress[1])
	var c regression.Case
	if err := json.Unmarshal([]byte(read(t, path)), &c); err != nil || c.Bug == nil {
		t.Fatalf("the case is %+v: %v", c, err)
	}
	c.Bug = nil
	if err := history.WriteJSON(path, c); err != nil {
		t.Fatal(err)
	}
	p.build("new", "other-names")
	p.expect(exitInvalid, "expected no violation", regress...)
}
