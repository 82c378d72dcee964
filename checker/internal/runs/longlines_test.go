package runs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker/verdict"
)

func TestALongLineHidesNothing(t *testing.T) {
	files := []string{filepath.Join(t.TempDir(), "n1.log")}
	logs := NodeLogs{Files: files, Patterns: []LogPattern{{Kind: fatalLog, Regexp: "doomed", Verdict: verdict.Invalid}}}
	const holds = `{"antithesis_assert":{"assert_type":"always","display_type":"Always","message":"m","hit":true,"condition":true}}` + "\n"
	for i, c := range []struct {
		checker verdict.Checker
		text    string
		want    verdict.Verdict
	}{
		{logs, strings.Repeat("x", maxSearched), verdict.Valid},
		{logs, strings.Repeat("x", maxLogLine) + "doomed", verdict.Invalid},
		{logs, strings.Repeat("x", maxSearched) + "doomed", verdict.Unknown},
		{Assertions{Files: files}, holds, verdict.Valid},
		{Assertions{Files: files}, holds + strings.Repeat("x", maxAssertionLine+1), verdict.Unknown},
	} {
		if err := os.WriteFile(files[0], []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if r := c.checker.Check(t.Context(), nil); r.Verdict != c.want {
			t.Errorf("case %d is %s, want %s: %s", i, r.Verdict, c.want, r.Summary)
		}
	}
}
