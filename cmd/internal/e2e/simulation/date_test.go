package simulation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
)

func TestARunBeginsAfterItsFilesAndKeepsItsDate(t *testing.T) {
	store := e2e.InProject(t, map[string]string{"skewed": "", "far": "", "farther": ""})
	t.Setenv(e2e.DateVariable, "")
	skewed := time.Now().Add(20 * time.Hour)
	if err := errors.Join(os.Chtimes("skewed", skewed, skewed),
		os.Chtimes("far", skewed, skewed.AddDate(1, 0, 0)), os.Chtimes("farther", skewed, skewed.AddDate(2, 0, 0))); err != nil {
		t.Fatal(err)
	}
	const script = `echo >new; test new -nt farther && test farther -nt far && test far -nt skewed && date +%s; exit 1`
	simulate := func(args ...string) (dir, log string) {
		e2e.Match(t, e2e.ExitInvalid, append([]string{"sim", "--store", store}, args...))
		dir, _ = filepath.EvalSymlinks(filepath.Join(store, "latest"))
		return dir, e2e.Read(t, filepath.Join(dir, history.NodesDir, history.CommandLog))
	}
	dir, log := simulate("--holds", "none", "--", "sh", "-c", script)
	test := history.LoadRecords(dir).Test
	if ahead := test.Date.Sub(skewed); ahead <= 0 || ahead > 2*time.Hour || log != fmt.Sprintln(test.Date.Unix()) {
		t.Fatalf("with a file of %s, the run has the date %s and printed %q", skewed, test.Date, log)
	}

	t.Setenv(e2e.DateVariable, "2150-03-04") // as on a later day
	e2e.Match(t, e2e.ExitInvalid, []string{"replay", "--store", store, dir}, `byte-identical; reproduced`)
	flags, _, _ := strings.Cut(test.Command, " -- ")
	if _, again := simulate(append(strings.Fields(flags)[2:], "--", "sh", "-c", script)...); again != log {
		t.Errorf("%s printed %q, and the run %q", test.Command, again, log)
	}
	if _, day := simulate("--", "sh", "-c", "date -u +%F; exit 1"); day != "2150-03-04\n" {
		t.Errorf("a new run printed %q", day)
	}
	e2e.Match(t, e2e.ExitUsage, []string{"sim", "--date", "tomorrow", "--", "true"}, `must be a date`)
}
