package riftcmd

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
	"rift/harness/history"
)

// enterProject changes to a directory whose results directory has one complete run, and one run
// without a history.
func enterProject(t *testing.T) {
	t.Helper()
	run := judgedRun(t)
	t.Chdir(t.TempDir())
	err := errors.Join(
		os.CopyFS("store/register/1", os.DirFS(run)),
		os.Symlink("register/1", "store/latest"),
		os.Symlink("register/0", "store/old"),
		os.MkdirAll("store/set/2", 0o755),
		os.WriteFile("store/set/2/"+history.TestFile, []byte("{}"), 0o600),
		os.WriteFile("kv.yaml", []byte("program: ./kv\n"), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
}

// TestCommonTyposGetAdvice tries the errors that users typically make on the command line.
func TestCommonTyposGetAdvice(t *testing.T) {
	enterProject(t)
	for args, want := range map[string]string{
		"run -time 10s":                   "invalid flag -time: long flags need two dashes, as in --time",
		"run -workload=set":               "invalid flag -workload: long flags need two dashes, as in --workload",
		"run --time 60":                   `invalid --time "60": must be a duration such as 90s or 10m`,
		"run --time":                      "--time needs a duration such as 90s or 10m",
		"run --nodes five":                `invalid --nodes "five": must be an integer`,
		"run --tiem 10s":                  "did you mean --time?",
		"run --faults kill":               "did you mean --nemesis?",
		"run --seeds 1..9":                "did you mean --seed?",
		"run --jobs 2":                    "--jobs is a flag of `rift sim`",
		"run -s 1":                        "did you mean --schedule or --seed or --set or --spares or --store or --swarm or --system?",
		"run kv":                          "did you mean kv.yaml?",
		"run kv.yml":                      "system file kv.yml does not exist (did you mean kv.yaml?); `rift init` creates one",
		"kv.yaml":                         "did you mean `rift run kv.yaml`?",
		"serve --port 80":                 "did you mean --listen?",
		"serve store":                     "to serve a results directory, use --store store",
		"serve --store store/latest":      "must be a results directory, not a single run",
		"replay 1":                        "did you mean store/register/1?",
		"replay store/latst":              "did you mean store/latest?",
		"replay stroe/latest":             "did you mean store?",
		"replay store/old":                "is a link to a directory that no longer exists",
		"replay store":                    "expected a single run, such as store/latest",
		"shrink store/register":           "is a directory with 1 run; expected a single run, such as the latest, store/register/1",
		"report store/set/2":              "the run ended before any client started",
		"check store/latst":               "did you mean store/latest?",
		"check store/latest/results.json": "`rift check store/latest`",
		"export store/latest/test.json":   "is a file; expected a run directory, such as store/latest",
		"adopt .":                         "is not a run directory",
	} {
		if code, _, errOut := rift(t, strings.Fields(args)...); code != e2e.ExitUsage || !strings.Contains(errOut, want) {
			t.Errorf("rift %s: exit %d, %s; want %s", args, code, errOut, want)
		}
	}
}

func TestAPortThatIsTaken(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	code, _, errOut := rift(t, "serve", "--store", t.TempDir(), "--listen", taken.Addr().String())
	if code != e2e.ExitFailed || !strings.Contains(errOut, taken.Addr().String()+" is already in use") || !strings.Contains(errOut, "--listen 127.0.0.1:0 to pick a free port") {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

// TestAFullDiskIsReportedOnce joins several errors that a full disk causes.
func TestAFullDiskIsReportedOnce(t *testing.T) {
	write := func(file string) error { return fmt.Errorf("write %s: %w", file, syscall.ENOSPC) }
	const want = "write a: no space left on device\nrift: free some space, or use --store to save runs on another disk"
	if got := root.Explain(errors.Join(errors.New("another"), write("a"), write("b"))); got != want {
		t.Errorf("got %s", got)
	}
}

func TestCasesAreAdoptedInACheckout(t *testing.T) {
	wanted := filepath.Join("cmd", "rift", "testdata", "regressions")
	dir := t.TempDir()
	for file, text := range map[string]string{
		history.HistoryFile: `{"index":0,"time":1,"process":0,"type":"invoke","f":"read","key":"r0"}` + "\n",
		history.TestFile:    `{"system":"node","workload":"register","cluster":"sim","nodes":3,"concurrency":3,"rate":10,"time":"1s","op_timeout":"1s","seed":1}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	if code, _, errOut := rift(t, "adopt", "."); code != e2e.ExitUsage || !strings.Contains(errOut, wanted+" does not exist") {
		t.Errorf("exit %d, %s", code, errOut)
	}
}
