package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// These tests check that a green verdict is earned. Package verdicts generates many more cases.

const (
	goModule    = "module demo\n\ngo 1.22\n"
	coin        = "[ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ]"
	refusedTest = "unshare true && echo ok 1 - refused || { echo not ok 1 - refused; code=1; }\n" // the simulation refuses it
)

func goTests(body string) string {
	return "package demo\nimport (\"math/rand\"; \"os\"; \"syscall\"; \"testing\")\nvar _, _, _ = rand.Int, os.Exit, syscall.Exit\n" + body
}

func TestASuiteIsValidOnlyOnEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		script, runs string
		exit         int
		says         string
	}{
		"a refused call":            {"echo 1..2\n" + refusedTest + "echo ok 2; exit $code", "1", e2e.ExitUnknown, "refused fails only in the simulation: it refused unshare"},
		"a crash beside it":         {"echo 1..2\n" + refusedTest + "echo ok 2; kill -SEGV $$", "1", e2e.ExitInvalid, "SIGSEGV"},
		"tests behind it":           {"echo 1..3; echo ok 2\n" + refusedTest + "[ $code ] && echo 'Bail out!' && exit 1; echo ok 3", "1", e2e.ExitUnknown, "before it had run all its tests"},
		"a failure without a cause": {"echo 1..2; echo ok 1; test -d /rift && printf 'not '; echo ok 2 - odd", "1", e2e.ExitUnknown, "odd failed while Rift was listing the tests or shrinking a failure, and nothing explains that"},
		"a cached result":           {`printf 'ok  \tdemo\t(cached)\n'`, "1", e2e.ExitUnknown, "from its cache"},
		"an early exit":             {"echo 1..2; echo ok 1; " + coin + " || echo ok 2", "8", e2e.ExitUnknown, "before it had run all its tests"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.exit == e2e.ExitUnknown {
				need.Full(t)
			}
			e2e.Match(t, c.exit, soakOf(e2e.InProject(t, map[string]string{"suite": c.script}), "--runs", c.runs, "--", "sh", "suite"), c.says)
		})
	}
}

func TestAKnownSymptomExcusesOnlyItself(t *testing.T) {
	need.Full(t)
	const old = `tests (broken-test), "old"` + "\n"
	store := e2e.InProject(t, map[string]string{
		"suite": "echo 1..3; echo ok 1; echo not ok 2 - old; echo not ok 3 - new; exit 1", "one": old, "both": old + `tests (broken-test), "new"`,
	})
	night := soakOf(store, "--resume", "--name", "night", "--runs", "1", "--known")
	e2e.Match(t, e2e.ExitInvalid, slices.Concat(night, []string{"one", "--", "sh", "suite"}), `\[new\] .*: new`)
	e2e.Match(t, e2e.ExitValid, slices.Concat(night, []string{"both"}))
	e2e.Match(t, e2e.ExitUsage, slices.Concat(night, []string{"both", "--", "false"}), "with another system, command or check")
}

func TestEveryPackageAndSubtestCounts(t *testing.T) {
	need.Full(t)
	need.Program(t, "go")
	store := e2e.InProject(t, map[string]string{
		"go.mod": goModule, "a/a_test.go": goTests("func TestA(t *testing.T) {}"), "b/b_test.go": goTests("func TestB(t *testing.T) {}"),
		"c/c_test.go": goTests(`func TestC(t *testing.T) {
			t.Run("pipe", func(t *testing.T) { if err := syscall.Mknod("p", syscall.S_IFREG, 0); err != nil { t.Fatal(err) } })
			t.Run("stuck", func(t *testing.T) { select {} })
		}`),
	})
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--name", "two", "--runs", "1", "--", "go", "test", "./a", "./b"), "no result for TestB in demo/b")
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "1", "--", "go", "test", "-timeout", "1s", "./..."), "always fails: TestC/stuck", "TestC/pipe in demo/c fails only")
}

func TestAFlakyTestIsFixedOnlyIfItPasses(t *testing.T) {
	need.Full(t)
	need.Program(t, "go")
	store := e2e.InProject(t, map[string]string{"go.mod": goModule, "build": "", "a_test.go": goTests(`
		var build, _ = os.ReadFile("build")
		func init() { if string(build) == "p" { panic(1) } }
		func TestOther(t *testing.T) {}
		func TestIt(t *testing.T) {
			if string(build) == "s" { (*testing.T).SkipNow(t) }
			if string(build) == "o" { t.Fatal("another assertion") }
			if string(build) == "" && rand.Intn(2) == 0 { t.Fatal("unlucky") }
		}`)})
	dir := exampleOf(t, e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "8", "--", "go", "test")), "TestIt")
	for _, c := range []struct {
		build string
		exit  int
		says  string
	}{{"p", e2e.ExitInvalid, "NOT FIXED"}, {"s", e2e.ExitUnknown, "no verdict"}, {"o", e2e.ExitInvalid, "another violation"}, {"f", e2e.ExitValid, "✓ FIXED"}} {
		rewrite(t, "build", c.build)
		e2e.Match(t, c.exit, []string{"replay", "--store", store, dir, "--", "go", "test"}, c.says)
	}
	cases := t.TempDir()
	e2e.Match(t, e2e.ExitValid, []string{"adopt", "--store", store, dir, "--into", cases})
	e2e.Match(t, e2e.ExitValid, []string{"regress", "--store", store, cases})
	rewrite(t, "build", "")
	e2e.Match(t, e2e.ExitInvalid, []string{"regress", "--store", store, cases}, "TestIt in demo failed")
}

func TestFromTheCrashOfAToolToItsRegressionCase(t *testing.T) {
	need.Full(t)
	const unsafe, safe = "echo new >f", "echo new >t && sync t && mv t f"
	store, cases := e2e.InProject(t, map[string]string{"f": "old", "save": unsafe}), t.TempDir()
	build := func(script string) {
		if err := os.WriteFile("save", []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	night := func(runs string) []string {
		return soakOf(store, "--resume", "--name", "night", "--runs", runs, "--check", "test -s f", "--", "sh", "save")
	}
	build(safe)
	e2e.Match(t, e2e.ExitUnknown, night("1"), "no result for .*a failed write and 3 more")
	e2e.Match(t, e2e.ExitValid, night("7"), `Tried 7 of 11 crash states`)
	build(unsafe)
	dir := exampleOf(t, e2e.Match(t, e2e.ExitInvalid, night("2"), "the build has changed"), "Failed check")
	e2e.Match(t, e2e.ExitValid, []string{"report", dir, "--format", "issue"}, "(?s)sh save.*killed.*test -s f")
	if archives, _ := filepath.Glob("rift-*.tar.gz"); len(archives) != 1 || os.Remove(archives[0]) != nil {
		t.Errorf("the issue comes with %q, want one archive", archives)
	}
	need.Program(t, "gdb")
	if exit, out := e2e.Output(t, "replay", "--store", store, "--debug", dir, "--", "-nx", "-batch", "-ex", "backtrace"); exit != e2e.ExitValid || !strings.Contains(out, "#0") {
		t.Errorf("exit code %d\n%s", exit, out)
	}
	build(safe)
	e2e.Match(t, e2e.ExitValid, []string{"adopt", "--store", store, dir, "--into", cases, "--mended"})
	build(unsafe)
	e2e.Match(t, e2e.ExitInvalid, []string{"regress", "--store", store, cases}, "The check exited")
}

// A wrapper compiles for the usual target, so that no other toolchain is needed.
func TestCargoRunsNoTestItselfForAnyTarget(t *testing.T) {
	need.Full(t)
	need.Program(t, "cargo")
	store := e2e.InProject(t, map[string]string{
		"Cargo.toml":         "[package]\nname = 'demo'\nversion = '0.1.0'\n",
		".cargo/config.toml": "[build]\ntarget = 'x86_64-unknown-linux-musl'\nrustc-wrapper = './wrap'\n[target.x86_64-unknown-linux-musl]\nrunner = 'env'\n",
		"wrap":               "#!/bin/bash\nexec \"${@/#x86_64-unknown-linux-musl/x86_64-unknown-linux-gnu}\"\n",
		"src/lib.rs":         `#[test] fn writes() { std::fs::write("written", "").unwrap() }`,
	})
	e2e.Match(t, e2e.ExitValid, soakOf(store, "--runs", "1", "--", "cargo", "test"), "of 1 test")
}

func TestATestThatSleepsInsteadOfJoiningFails(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"nap.c": `#include <pthread.h>
		#include <unistd.h>
		_Atomic int done;
		void *work(void *p) { usleep(1000); done = 1; return p; }
		int main(int argc, char **argv) { pthread_t t; pthread_create(&t, 0, work, 0); argc > 1 ? pthread_join(t, 0) : usleep(15000); return !done; }`})
	program := filepath.Join(t.TempDir(), "nap")
	if out, err := exec.Command(need.Program(t, "cc"), "-pthread", "-o", program, "nap.c").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	e2e.Match(t, e2e.ExitInvalid, []string{"sim", "--store", store, "--seeds", "1..30", "--", program})
	e2e.Match(t, e2e.ExitValid, []string{"sim", "--store", store, "--seeds", "1..8", "--", program, "join"})
}

func TestRunningNoTestIsNoFixForACrashInTheFirst(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"old": "echo 1..1; exit 3", "empty": "exit 0", "new": "echo 1..1; echo ok 1 - first"})
	dir := exampleOf(t, e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "1", "--", "sh", "old")), "Test that always fails")
	e2e.Match(t, e2e.ExitUnknown, []string{"replay", "--store", store, dir, "--", "sh", "empty"})
	e2e.Match(t, e2e.ExitValid, []string{"replay", "--store", store, dir, "--", "sh", "new"}, "FIXED")
}

func TestAFixHasAWarningOnlyIfTheFailureNamesNoTest(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		"crashes": "kill -SEGV $$", "fails": "echo 1..1; echo not ok 1 - first; exit 1", "new": "echo 1..1; echo ok 1 - first",
	})
	for old, want := range map[string]bool{"crashes": true, "fails": false} {
		dir := exampleOf(t, e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--name", old, "--runs", "1", "--", "sh", old)), "Test that always fails")
		out := e2e.Match(t, e2e.ExitValid, []string{"replay", "--store", store, dir, "--times", "7", "--", "sh", "new"}, "✓ FIXED")
		if strings.Contains(out, "The failure names no test") != want {
			t.Errorf("the old build %s; want a warning: %t, got\n%s", old, want, out)
		}
		cases := t.TempDir()
		e2e.Match(t, e2e.ExitValid, []string{"adopt", dir, "--into", cases}, "rift regress")
		out = e2e.Match(t, e2e.ExitValid, []string{"regress", cases, "--store", store}, "✓")
		if strings.Contains(out, "The failure names no test") != want {
			t.Errorf("the old build %s; want a warning for its case: %t, got\n%s", old, want, out)
		}
	}
}

func TestAListedFailureDoesNotExcuseAnEarlyExit(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		"suite": "echo 1..2; " + coin + " && echo not ok 1 - old && exit 0; echo ok 1 - old; echo ok 2",
	})
	id := regexp.MustCompile(`bug-\w+`).FindString(e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--name", "night", "--runs", "6", "--", "sh", "suite")))
	known := filepath.Join(store, "known")
	if err := os.WriteFile(known, []byte(id), 0o644); err != nil {
		t.Fatal(err)
	}
	e2e.Match(t, e2e.ExitUnknown, soakOf(store, "--resume", "--name", "night", "--known", known), "may hide a failure")
}
