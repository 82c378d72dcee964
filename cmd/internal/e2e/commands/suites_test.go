package commands

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// These tests run suites as people do: through make, in another shell, and with odd reports.

func rewrite(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
}

// failOnce runs a command that fails, and returns the arguments that replay it.
func failOnce(t *testing.T, store string, command ...string) []string {
	t.Helper()
	e2e.Match(t, e2e.ExitInvalid, append([]string{"sim", "--seed", "1", "--store", store, "--"}, command...))
	dir, _ := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	return []string{"replay", "--store", store, dir}
}

// listFindings returns a file of known findings with each ID in some output.
func listFindings(t *testing.T, output string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known")
	rewrite(t, path, strings.Join(regexp.MustCompile(`bug-\w+`).FindAllString(output, -1), "\n"))
	return path
}

func TestOnlyAChangeOfTheBuildIsAFix(t *testing.T) {
	need.Full(t)
	const old = "password=hush1Fix7ure\necho 1..1; [ $HIDE$WORKERS$password = 12$(echo hush)1Fix7ure ] && printf 'not '; echo ok 1 - oauth2client\n"
	store, cases := e2e.InProject(t, map[string]string{"suite.sh": old}), t.TempDir()
	t.Setenv("WORKERS", "12")
	t.Setenv("CI_COMMIT_TITLE", "Retry in oauth2client")
	replay := failOnce(t, store, "sh", "suite.sh")
	fix := append(replay, "--times", "7", "--", "sh", "suite.sh")
	t.Setenv("WORKERS", "1")
	t.Setenv("HIDE", "yes")
	t.Setenv("CI_COMMIT_TITLE", "")
	e2e.Match(t, e2e.ExitInvalid, replay, "byte-identical; reproduced")
	e2e.Match(t, e2e.ExitInvalid, fix, "oauth2client failed", "differs in .*WORKERS")
	rewrite(t, "suite.sh", strings.Replace(old, "not ", "", 1))
	e2e.Match(t, e2e.ExitValid, fix, "✓ FIXED")
	e2e.Match(t, e2e.ExitValid, []string{"adopt", "--store", store, replay[3], "--into", cases})
	rewrite(t, "suite.sh", old)
	e2e.Match(t, e2e.ExitInvalid, []string{"regress", "--store", store, cases}, "oauth2client failed")
	checkNoSecrets(t, store)
}

func TestAFailureOfAStandInIsNotReproduced(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"suite": "echo 1..1; echo not ok 1 - a; case $TOKEN in h*) echo '# wrong sum';; *) echo '# denied';; esac"})
	t.Setenv("TOKEN", "hush1token")
	replay := failOnce(t, store, "sh", "suite")
	t.Setenv("TOKEN", "")
	e2e.Match(t, e2e.ExitFailed, replay, "fails in another way", "different: TOKEN")
}

func TestAFailedStepProvesNothingAboutTheNext(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		"refused": "echo 1..2\n" + refusedTest + "echo ok 2; exit $code", "broken": "echo 1..2; echo ok 1; echo not ok 2 - total; exit 1",
	})
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--name", "a", "--runs", "1", "--", "sh", "-c", "sh refused && sh broken"), "total failed outside the simulation")
	out := e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--name", "b", "--runs", "2", "--", "sh", "-c", "sh broken && false"), "failed without any delay, with seed 1: total")
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--name", "b", "--resume", "--known", listFindings(t, out)), "later steps did not run")
}

func TestAKnownEndingExcusesNoOther(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{})
	night := func(name, failure string, flags ...string) []string {
		return slices.Concat(soakOf(store, "--name", name, "--runs", "4"), flags, []string{"--", "sh", "-c", "if " + coin + "; then " + failure + "; fi"})
	}
	known := listFindings(t, e2e.Match(t, e2e.ExitInvalid, night("old", "echo cache 12 was cold; exit 1"), "sh, code 1: cache … was cold"))
	e2e.Match(t, e2e.ExitValid, night("same", "echo cache 7 was cold; exit 1", "--known", known))
	e2e.Match(t, e2e.ExitInvalid, night("crash", "kill -SEGV $$", "--known", known), `\[new\].*SIGSEGV`)
}

func TestReportsThatAreMovedOrProveNothing(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		"failed":   `<testsuite><testcase name="a"/><testcase name="b"><flakyFailure/></testcase></testsuite>`,
		"disabled": `<testsuite><testcase name="a"/><testcase name="b" status="disabled"/></testsuite>`,
	})
	failOnce(t, store, "sh", "-c", "mkdir new && cp failed new/a.xml && mv new reports")
	replay := failOnce(t, store, "sh", "-c", "cp failed new && mv new a.xml")
	e2e.Match(t, e2e.ExitUnknown, append(replay, "--", "cp", "disabled", "a.xml"), "no verdict")
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--runs", "1", "--", "sh", "-c", "head -c 40 failed >a.xml"), "empty or damaged")
}

func TestAnExpiryIsNoFlakyTest(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{})
	const script = "test $(date +%s) -lt $(date +%s -ud '2036-06-15 06:00')"
	e2e.Match(t, e2e.ExitValid, soakAtAnyTime(store, "--runs", "10", "--", "sh", "-c", script), "fails from tomorrow on")
}

func TestAnInterruptedSurveyKeepsItsFailure(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"suite": "echo 1..1; echo not ok 1 - total; sleep 100"})
	soak := exec.CommandContext(t.Context(), built.Program(t, "rift"), soakOf(store, "--", "sh", "suite")...)
	out, err := soak.StdoutPipe()
	if err := errors.Join(err, soak.Start()); err != nil {
		t.Fatal(err)
	}
	var dir string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.HasSuffix(lines.Text(), ": total") {
			_ = soak.Process.Signal(os.Interrupt)
		} else if _, rest, ok := strings.Cut(lines.Text(), " replay "); ok {
			dir = rest
		}
	}
	if soak.Wait() == nil {
		t.Error("the soak has passed")
	}
	e2e.Match(t, e2e.ExitInvalid, []string{"replay", "--store", store, dir}, "byte-identical; reproduced")
}

func TestPythonsLocalsErrnoTerminalsAndSignalsAreAsOnLinux(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"a.py": `import ctypes, os, signal, sys, threading
def query(page=1):
    given = locals()
    path = "/"
    return list(given)
threading.Thread(target=int).start()
assert query() == ["page"]
assert os.write(os.openpty()[1], bytes(10000)) == 10000
locate = getattr(ctypes.CDLL(None), "__errno_location")
locate.restype = ctypes.POINTER(ctypes.c_int)
errno = locate()
errno[0] = 14
assert errno[0] == 14
empty = os.pipe()[0]
for _ in range(9):
    threading.Thread(target=os.read, args=(empty, 1), daemon=True).start()
signal.signal(signal.SIGALRM, lambda *_: sys.exit())
signal.alarm(10)
os.read(empty, 1)
`})
	e2e.Match(t, e2e.ExitValid, []string{"sim", "--store", store, "--seed", "1", "--", need.Program(t, "/usr/bin/python3"), "-IS", "a.py"})
}

// Virtual threads can race only on several processors.
func TestJavaSeesSeveralProcessorsInSomeRuns(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"P.java": "class P { public static void main(String[] a) { System.exit(Runtime.getRuntime().availableProcessors() - 1); } }"})
	classes := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "javac"), "-d", classes, "P.java").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for seed := range 8 {
		if _, out, _ := e2e.Rift(t, "sim", "--store", store, "--seed", fmt.Sprint(seed+1), "--", "java", "-cp", classes, "P"); strings.Contains(out, "exited with code 3") {
			return
		}
	}
	t.Error("no run had four processors")
}

func TestASlowTestLeavesTimeForTheOthers(t *testing.T) {
	need.Full(t)
	need.Program(t, "go")
	const bulk = "\nfunc TestBulk(t *testing.T) { r, w, _ := os.Pipe(); for b := []byte{0}; ; r.Read(b) { w.Write(b) } }"
	store := e2e.InProject(t, map[string]string{
		"go.mod": goModule, "a/a_test.go": goTests("func TestQuick(t *testing.T) {}" + bulk),
		"b/b_test.go": goTests("func TestOff(t *testing.T) { (*testing.T).SkipNow(t) }" + bulk),
	})
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--runs", "1", "--time", "1m", "--", "go", "test", "./..."),
		"TestBulk in demo/a is left out", "No violations found in 1 run", "no result for TestBulk in demo/a.* TestBulk in demo/b")
}

func TestATestWithTheSameNameIsAnotherTest(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		"a.test.js": "1..2\nnot ok 1 - works\n  location: '/p/a.test.js:1:1'\nok 2 - works\n", "deleted": "1..1\nok 1 - works\n",
	})
	replay := failOnce(t, store, "cat", "a.test.js")
	e2e.Match(t, e2e.ExitValid, []string{"report", replay[3], "--format", "findings"}, "works, in a.test.js")
	e2e.Match(t, e2e.ExitUnknown, append(replay, "--", "cat", "deleted"), "no verdict")
	if copies, _ := filepath.Glob(filepath.Join(replay[3], history.ProgramsDir, "*.test.js")); len(copies) > 0 {
		t.Errorf("Node.js would run %s", copies)
	}
}
