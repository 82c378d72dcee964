package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
	"rift/internal/search/trial/runspec"
)

// These tests put commands after --.

// soakOf returns the arguments for a soak that does not vary the time of day. That spares the runs
// which check whether it may, and those at midnight.
func soakOf(store string, args ...string) []string {
	return soakAtAnyTime(store, append([]string{"--date", runspec.DefaultDay}, args...)...)
}

// soakAtAnyTime is like soakOf, but the soak also varies the time of day, as it does by default.
func soakAtAnyTime(store string, args ...string) []string {
	return append([]string{"soak", "--seed", "1", "--jobs", "1", "--store", store}, args...)
}

// schemasOfSoaks returns a function that checks the only soak in a results directory against the
// documented schemas. It must be called before the test leaves its directory.
func schemasOfSoaks(t *testing.T) func(store string) {
	compile := func(name string) *jsonschema.Schema {
		return jsonschema.NewCompiler().MustCompile(filepath.Join(e2e.Repository, "docs/schema", name+".schema.json"))
	}
	soak, findings := compile("soak"), compile("findings")
	return func(store string) {
		t.Helper()
		dirs, err := filepath.Glob(filepath.Join(store, "soak-*"))
		if len(dirs) != 1 {
			t.Fatalf("the soaks are %q (%v), want one", dirs, err)
		}
		dir := dirs[0]
		_, listed, _ := e2e.Rift(t, "report", dir, "--format", "findings")
		for schema, text := range map[*jsonschema.Schema]string{soak: e2e.Read(t, filepath.Join(dir, "soak.json")), findings: listed} {
			v, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
			if err == nil {
				err = schema.Validate(v)
			}
			if err != nil {
				t.Error(err)
			}
		}
	}
}

// exampleOf returns the run directory of the finding whose title matches a pattern.
func exampleOf(t *testing.T, out, title string) string {
	t.Helper()
	m := regexp.MustCompile(`(?s)\nFindings\n.*?` + title + `.*?reproduce +\S+ replay (\S+)`).FindStringSubmatch(out)
	if m == nil {
		t.Fatalf("no finding %s in\n%s", title, out)
	}
	return m[1]
}

func TestMistakesInACommandAreNamed(t *testing.T) {
	store := e2e.InProject(t, map[string]string{"tool": "#!/bin/sh\necho 1 >f\n", "both.yaml": "command: [./tool]\nport: 80\n", "tool.yaml": "command: [./tool]\n"})
	for want, args := range map[string][]string{
		`missing command after --`:                                {"--"},
		`"tool" in \$PATH \(did you mean ./tool\?\)`:              {"--", "tool"},
		`give its words without quotes`:                           {"--", "go test"},
		`or a command after --, as in .* soak -- go test`:         {"go", "test"},
		`--check needs a command`:                                 {"--check", "true"},
		`--nodes does not apply to a command`:                     {"--nodes", "3", "--", "./tool"},
		`port: not allowed next to command`:                       {"both.yaml"},
		`the command changes no file`:                             {"--check", "true", "--", "true"},
		`check fails without any fault: it exited with code 3: x`: {"--check", "echo x; exit 3", "tool.yaml"},
		`before the command has changed any`:                      {"--check", "test -s f", "--", "./tool"},
	} {
		e2e.Match(t, e2e.ExitUsage, soakOf(store, args...), want)
	}
}

// A command sees the user's files and variables, and can change, move and remove what it has never
// opened. A power failure brings that back.
func TestACommandChangesOnlyItsOwnCopyOfTheFiles(t *testing.T) {
	store := e2e.InProject(t, map[string]string{"a/b/moved": "1", "full/kept": "2", "changed": "3", "removed": "4", "far/unseen": "5"})
	t.Setenv("COLOUR", "red")
	t.Setenv("API_TOKEN", "kT9x2LmQ7vB4nW8z")
	plan := filepath.Join(store, "plan")
	if err := os.WriteFile(plan, []byte("at 0s power one loss=all for 1s\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const script = `mv a z && ! rmdir full 2>/dev/null && echo x >>changed && rm removed && sleep 600 && echo $COLOUR ${#API_TOKEN} $(cat z/b/moved changed) && echo $API_TOKEN >&2`
	const check = `test "$(cat)" = "red 16 13x" && test $RIFT_EXIT = 0 && test $(cat a/b/moved full/kept changed removed far/unseen) = 12345 && test ! -e z`
	e2e.Match(t, e2e.ExitValid, []string{"sim", "--store", store, "--holds", "none", "--plan", plan, "--check", check, "--", "sh", "-c", script}, `lost 2 bytes of changed and 3 directory changes`)
	for _, name := range []string{"test.json", "nodes/command.log"} {
		if strings.Contains(e2e.Read(t, filepath.Join(store, "latest", name)), os.Getenv("API_TOKEN")) {
			t.Errorf("%s has the secret", name)
		}
	}
}

func TestFilesThatSurviveCrashesLeaveTheVerdictOpen(t *testing.T) {
	const tool = "echo 1 >f; echo 2 >/dev/shm/gone; rm /dev/shm/gone; echo 3 >/etc/tool.conf; ln -s f /run/tool"
	e2e.Match(t, e2e.ExitUnknown, soakOf(e2e.InProject(t, map[string]string{}), "--nemesis", "kill", "--check", "true", "--", "sh", "-c", tool),
		`No crash affects /etc/tool.conf(,| and) /run/tool\.`)
}

func TestACommandThatHangsFails(t *testing.T) {
	store := e2e.InProject(t, map[string]string{})
	e2e.Match(t, e2e.ExitInvalid, []string{"sim", "--store", store, "--", "sleep", "100000"}, `sleep hung: it has not exited after 30m0s`)
}

// buildKeep returns testdata/keep.c as a program, built with some flags.
func buildKeep(t *testing.T, flags ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "keep")
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "cc"), append(flags, "-o", program, "testdata/keep.c")...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return e2e.Read(t, program)
}

func TestCrashStatesOfATool(t *testing.T) {
	need.Full(t)
	checkSchemas := schemasOfSoaks(t)
	store := e2e.InProject(t, map[string]string{"keep": buildKeep(t), "safe": buildKeep(t, "-DSAFE"), "careless": buildKeep(t, "-DSAFE", "-DCARELESS")})
	const check = `read -r acknowledged || exit 0; test "$(cat value)" = "$acknowledged" || { echo lost it; exit 1; }`
	out := e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "5", "--check", check, "--", "./keep", "blue"),
		`bug-\w+ Failed check after a power failure \(value\): lost it`, `\(1 finding\)`)
	e2e.InOrder(t, e2e.Details(t, out), `had printed was "blue"`, `rename value.new to value \(lost\)`)
	checkSchemas(store)
	dir := exampleOf(t, out, "Failed check")
	e2e.Match(t, e2e.ExitInvalid, []string{"replay", "--store", store, dir}, `byte-identical; reproduced`)
	e2e.Match(t, e2e.ExitValid, []string{"replay", "--store", store, dir, "--bin", "safe"}, `FIXED  The new build passed all \d\d crash states`)
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--name", "careless", "--runs", "8", "--check", check, "--", "./careless", "blue"), `after a disk error \(write of value.new\)`)
}

// The check completes a change from its journal, but removes the journal first.
func TestTheCheckIsCrashedToo(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"data": "old\n", "journal": "new\n"})
	const check = `test -e journal && test ! -s data && read -r line <journal && rm journal && echo $line >data; test -s data`
	out := e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--check", check, "--", "sh", "-c", ": >data; echo new >data && rm journal"),
		`Failed check after a crash and a crash during recovery|Failed check after a crash \(before`)
	e2e.InOrder(t, e2e.Details(t, out), `the check was killed before writing to "data"`)
}

func TestASoakTellsTheTestsOfASuiteApart(t *testing.T) {
	need.Full(t)
	need.Program(t, "go")
	files := make(map[string]string)
	for _, name := range []string{"go.mod", "suite_test.go"} {
		files[name] = e2e.Read(t, "testdata/suite/"+name)
	}
	checkSchemas := schemasOfSoaks(t)
	store := e2e.InProject(t, files)
	out := e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "12", "--", "go", "test", "./..."),
		`\(2 findings\)`, `Test that always fails: TestBroken in example.com/suite`, `panic: always`,
		`TestUnsupported in example.com/suite fails only in the simulation.*refused mknodat`,
		`Flaky test: TestFlaky in example.com/suite`, `suite_test.go:\d+: served \d, want \d`, `It takes a delay of [\d.]+ ms`, `It failed in \d+ of 12 runs`)
	checkSchemas(store)
	dir := exampleOf(t, out, "Flaky test")
	e2e.Match(t, e2e.ExitInvalid, []string{"replay", "--store", store, dir, "--", "go", "test", "-run", "Flaky"}, `NOT FIXED`)
	t.Setenv("FIXED", "yes")
	e2e.Match(t, e2e.ExitValid, soakOf(store, "--name", "fixed", "--runs", "12", "--", "go", "test", "-run", "Flaky|Steady"), `Tried 12 schedules of 2 tests`)
}
