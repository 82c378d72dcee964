package failures

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/regression"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
)

func TestAWrongFixIsNotConfirmed(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "unsynced-checkpoint")
	for _, c := range []struct {
		changes, mention string
		want             int
	}{
		{"sync-after-rename", `loss=data before syncing "checkpoint"`, e2e.ExitInvalid},
		{"ignore-damage", "another violation in 6 of 6 tries", e2e.ExitInvalid},
		{"seldom", "In 6 of 6 tries, the new build never got as far as", e2e.ExitUnknown},
	} {
		p.build("new", c.changes)
		p.expect(c.want, c.mention, "replay", p.run, "--bin", "./new")
	}
	if record := fix.ReadRecord(filepath.Join(p.dir, p.run)); record.Result.Outcome != fix.Unknown {
		t.Fatalf("the record is %+v", record)
	}
	p.expect(e2e.ExitUnknown, "the new build never got as far as", "regress", p.saveCase(true), "--bin", "./new")
}

func TestALongerTimeoutIsNoFix(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "assumed-write")
	p.build("new", "wait-longer")
	p.expect(e2e.ExitInvalid, "fails with faults that last 1s longer", "replay", p.run, "--bin", "./new")
}

// TestACaseOfAnEarlierReleaseFindsAMovedBug has builds in which the case's own fault never fires.
func TestACaseOfAnEarlierReleaseFindsAMovedBug(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, "delete-first")
	path := p.saveCase(false)
	for _, changes := range []string{"other-names", "keep-backup"} {
		p.build("kv", changes)
		p.expect(e2e.ExitValid, "INVALID", printedArgs(t, p.expect(e2e.ExitInvalid, "directory store/", "regress", path), "report")...)
	}
}

// saveCase saves the case that guards against the project's bug, without the runs that rift adopt
// takes to confirm a fix. It returns the case's path.
func (p project) saveCase(describesBug bool) string {
	p.t.Helper()
	run, s, err := runspec.Load(filepath.Join(p.dir, p.run), "")
	if err != nil {
		p.t.Fatal(err)
	}
	c := regression.Case{Test: run.Test, Fixed: finding.Wants(run, judge.Run(p.t.Context(), run, s.Workload)), Tries: 6}
	if describesBug {
		subject, err := regression.SubjectOf(p.t.Context(), nil, run.Test, c.Fixed, nil)
		if err == nil {
			_, c.Bug, err = fix.Measure(p.t.Context(), nil, run, subject, nil, 0, nil)
		}
		if err != nil {
			p.t.Fatal(err)
		}
	}
	c.Test.SystemFile = "kv.yaml"
	path := filepath.Join(p.dir, "case.json")
	if err := history.WriteJSON(path, c); err != nil {
		p.t.Fatal(err)
	}
	return path
}

// printedArgs returns the arguments of a command that rift has printed.
func printedArgs(t *testing.T, out, command string) []string {
	t.Helper()
	found := regexp.MustCompile(`rift (` + command + ` .*)`).FindStringSubmatch(out)
	if found == nil {
		t.Fatalf("no rift %s in\n%s", command, out)
	}
	return strings.Fields(found[1])
}
