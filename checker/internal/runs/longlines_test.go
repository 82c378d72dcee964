package runs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestALongLineHidesNothing(t *testing.T) {
	files := []string{filepath.Join(t.TempDir(), "n1.log")}
	logs := NodeLogs{Files: files, Patterns: []LogPattern{{Kind: fatalLog, Regexp: "doomed", Verdict: verdict.Invalid}}}
	const holds = `{"antithesis_assert":{"assert_type":"always","display_type":"Always","message":"m","hit":true,"condition":true}}` + "\n"
	long := strings.Repeat("x", 5<<20)
	for i, c := range []struct {
		checker verdict.Checker
		text    string
		want    verdict.Verdict
	}{
		{logs, long, verdict.Valid},
		{logs, strings.Repeat("x", maxLogLine) + "doomed", verdict.Invalid},
		{logs, long + "doomed", verdict.Invalid},
		{Assertions{Files: files}, holds, verdict.Valid},
		{Assertions{Files: files}, holds + strings.Replace(holds, `"condition":true`, `"condition":false,"details":"`+long+`"`, 1), verdict.Invalid},
	} {
		if err := os.WriteFile(files[0], []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if r := c.checker.Check(t.Context(), nil); r.Verdict != c.want {
			t.Errorf("case %d is %s, want %s: %s", i, r.Verdict, c.want, r.Summary)
		}
	}
}

func TestALogThatCannotBeReadIsMissingEvidence(t *testing.T) {
	dir := t.TempDir()
	n1, n2 := filepath.Join(dir, "n1.log"), filepath.Join(dir, "n2.log")
	if err := errors.Join(os.Mkdir(n1, 0o700), os.WriteFile(n2, []byte("started\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	r := NodeLogs{Files: []string{n1, n2}, Views: []history.View{{Node: "n3", Logged: 1}, {Node: "n4"}}}.Check(t.Context(), nil)
	if got := fmt.Sprint(r.Verdict, r.Exercised.NeverWorked(), r.Exercised.Working()); got != "unknown [log n1 log n3] [log n2]" {
		t.Errorf("got %s: %s", got, r.Summary)
	}
}

func TestAnAssertionIsExercisedOnceItHasHeld(t *testing.T) {
	const line = `{"antithesis_assert":{"assert_type":%q,"message":%q,"hit":%t,"condition":true}}` + "\n"
	file := filepath.Join(t.TempDir(), "n1.jsonl")
	text := fmt.Sprintf(line+line+line, "always", "sorted", true, "always", "only declared", false, "sometimes", "rare", true)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	r := Assertions{Files: []string{file}}.Check(t.Context(), nil)
	if got := fmt.Sprint(r.Exercised.Working()); got != "[rule assertion-failed rule sorted]" {
		t.Errorf("got %s", got)
	}
}
