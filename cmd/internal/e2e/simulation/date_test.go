package simulation

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

func TestACommandSeesItsFilesInOrderAndKeepsItsDate(t *testing.T) {
	store := e2e.InProject(t, map[string]string{"skewed": "", "far": "", "farther": ""})
	skewed := time.Now().Add(20 * time.Hour)
	if err := errors.Join(os.Chtimes("skewed", skewed, skewed),
		os.Chtimes("far", skewed, skewed.AddDate(20, 0, 0)), os.Chtimes("farther", skewed, skewed.AddDate(21, 0, 0))); err != nil {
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
	if test.Date.Format(time.DateTime) != "2036-06-15 00:00:00" || log != fmt.Sprintln(test.Date.Unix()) {
		t.Fatalf("with a file of %s, the run has the date %s and printed %q", skewed, test.Date, log)
	}

	t.Setenv("RIFT_DATE", "2150-03-04") // only for new runs without --date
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

func TestASeedGivesTheSameHistoryInAnotherClone(t *testing.T) {
	// The store's timing depends on the clock, and on all that it can learn about a file.
	const start = `import os, sys, time, zlib
sys.path.append(os.path.dirname(__file__) + "/lib")
__import__("re" + "try")
time.sleep(zlib.crc32(repr((time.time(), os.stat(__file__[:-5] + "lib/re" + "try.py"))).encode()) % 1000 / 1e4)
`
	var histories []string
	for _, changes := range []string{
		"touch -d '3 years ago' lib/retry.py; /usr/bin/python3 -m compileall -q lib",
		"chmod g+w lib/retry.py; touch -d '26 hours' NOTES; seq -f unrelated-%g.txt 1500 | xargs touch",
	} {
		file := e2e.TutorialStore(t, "python3 -IS", "python3 -S", "import sys\n", start)
		prepare := exec.Command("sh", "-ec", "mkdir lib; echo pass >lib/retry.py; chmod 644 lib/retry.py; "+changes)
		prepare.Dir = filepath.Dir(file)
		if out, err := prepare.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		store := t.TempDir()
		e2e.Match(t, e2e.ExitValid, []string{"sim", file, "--store", store, "--seed", "2", "--time", "1s", "--rate", "300", "-c", "2"})
		histories = append(histories, e2e.Read(t, filepath.Join(store, "latest", history.HistoryFile)))
	}
	if histories[0] != histories[1] {
		t.Errorf("the histories differ:\n%.400s\n%.400s", histories[0], histories[1])
	}
}

func TestAStoreThatNeedsAnotherDateIsToldHow(t *testing.T) {
	need.Full(t)
	file := e2e.TutorialStore(t, "import sys\n", "import sys, time\nif time.gmtime().tm_year != 2031: sys.exit('the license has expired')\n")
	args := []string{"sim", file, "--store", t.TempDir(), "--seed", "2", "--time", "1s", "--rate", "300", "-c", "2"}
	if _, _, message := e2e.Rift(t, args...); !strings.Contains(message, "add `date: ") {
		t.Errorf("no advice in\n%s", message)
	}
	if err := os.WriteFile(file, []byte(e2e.Read(t, file)+"date: 2031-02-03\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	e2e.Match(t, e2e.ExitValid, args)
}
