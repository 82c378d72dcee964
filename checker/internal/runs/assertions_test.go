package runs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker/verdict"
)

func TestAssertions(t *testing.T) {
	for _, c := range []struct {
		file    string
		mustHit bool
		damaged bool
		want    verdict.Verdict
		summary string
	}{
		{"valid", true, false, verdict.Valid, "No failures among 3 assertions in the system's code."},
		{"valid-never-held", false, false, verdict.Valid, "1 should have held at least once, but never did"},
		{"valid-never-held", true, false, verdict.Invalid, `"the leader changes" never held in this run.`},
		{"invalid-always", false, false, verdict.Invalid, `"one leader a term" was false, at leader.go:42.`},
		{"invalid-always", false, true, verdict.Unknown, "only on nodes with damaged files"},
		{"invalid-unreachable", false, false, verdict.Invalid, `"snapshot without a log" was reached, at store.cpp:7.`},
		{"nothing", false, false, verdict.Unknown, "Cannot read the assertions"},
	} {
		a := Assertions{Files: []string{"testdata/assertions/" + c.file + ".jsonl"}, MustHit: c.mustHit}
		if c.damaged {
			a.Damaged = []string{c.file}
		}
		if r := a.Check(t.Context(), nil); r.Verdict != c.want || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: %s, want %s: %s", c.file, r.Verdict, c.want, r.Summary)
		}
	}
}

// TestAssertionsOfSeveralNodesAreOne has an assertion that only one of two nodes meets.
func TestAssertionsOfSeveralNodesAreOne(t *testing.T) {
	dir := t.TempDir()
	for node, condition := range map[string]bool{"n1": false, "n2": true} {
		line := fmt.Sprintf(`{"antithesis_assert":{"assert_type":"sometimes","message":"it leads","condition":%t}}`, condition)
		if err := os.WriteFile(filepath.Join(dir, node+".jsonl"), []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	r := Assertions{Files: files, MustHit: true}.Check(t.Context(), nil)
	if r.Verdict != verdict.Valid || !slices.Equal(Held(r), []string{"it leads"}) {
		t.Errorf("%s: %s, held %v", r.Verdict, r.Summary, Held(r))
	}
}

// TestAssertionsInALargeFile finds one failure behind many lines, one of which is longer than is
// read.
func TestAssertionsInALargeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "n1.jsonl")
	line := `{"antithesis_assert":{"assert_type":"always","message":"a","condition":true}}` + "\n"
	text := strings.Repeat(line, 20_000) + `{"antithesis_assert":"` + strings.Repeat("x", 3<<20) + "\"}\n" + strings.Replace(line, "true", "false", 1)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Assertions{Files: []string{path}}.Check(t.Context(), nil)
	if r.Verdict != verdict.Invalid || r.Counts["lines that cannot be read"] != 1 {
		t.Errorf("%s: %s %v", r.Verdict, r.Summary, r.Counts)
	}
}
