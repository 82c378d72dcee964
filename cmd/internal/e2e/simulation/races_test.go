package simulation

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// These tests simulate the stores in testdata/races.

// compilers holds the commands that build those stores, without the -o flag.
var compilers = map[string][]string{
	"C":                 {"cc", "-g", "-pthread", "testdata/races/store.c"},
	"stripped C":        {"cc", "-O2", "-s", "-pthread", "testdata/races/store.c"},
	"C with sanitizer":  {"cc", "-fsanitize=thread", "-pthread", "testdata/races/store.c"},
	"stripped Go":       {"go", "build", "-ldflags=-s -w", "testdata/races/store.go"},
	"Go with sanitizer": {"go", "build", "-race", "testdata/races/store.go"},

	"C with code outside .text":    {"cc", "-pthread", "-ffunction-sections", "-Wl,--unique=.text.put", "testdata/races/store.c"},
	"Go as distributions build it": {"go", "build", "-buildmode=pie", "-ldflags=-s -w -linkmode=external", "testdata/races/store.go"},
}

// raceStore builds a store, and returns a system file that runs it with a mistake.
func raceStore(t *testing.T, language, mistake string) string {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	dir, command := t.TempDir(), compilers[language]
	args := slices.Insert(slices.Clone(command[1:]), len(command)-2, "-o", filepath.Join(dir, "kv"))
	build := exec.CommandContext(t.Context(), need.Program(t, command[0]), args...)
	if build.Env = append(os.Environ(), "CGO_ENABLED=0"); slices.Contains(args, "-race") || slices.Contains(args, "-buildmode=pie") {
		build.Env = append(build.Env, "CGO_ENABLED=1")
	}
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	file := filepath.Join(dir, "kv.yaml")
	text := fmt.Sprintf("program: ./kv\nrun: [%s]\nport: 8080\nnodes: 1\nmax-nodes: 1\n"+
		"http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}, cas: {post: /$KEY, body: $OLD $NEW}}\n", mistake)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// crowded returns the arguments of a short run in which operations overlap.
func crowded(file string) []string {
	return []string{file, "--workload", "register", "--concurrency", "8", "--rate", "500", "--clump", "20ms", "--time", "2s"}
}

// firstRace returns the directory of the first run that shows a race, and checks that it repeats.
// It skips runs with some kinds of anomaly.
func firstRace(t *testing.T, file string, except ...string) string {
	t.Helper()
	store := t.TempDir()
	for seed := 1; seed <= 200; seed++ {
		code, out := e2e.Output(t, append([]string{"sim", "--seed", fmt.Sprint(seed), "--store", store}, crowded(file)...)...)
		if code == e2e.ExitValid {
			continue
		}
		dir, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
		if s := history.LoadSimulation(dir); err != nil || code != e2e.ExitInvalid || !s.Repeated || s.Difference != "" {
			t.Fatalf("seed %d: exit code %d, %v\n%s", seed, code, err, out)
		}
		results := e2e.Read(t, filepath.Join(dir, history.ResultsFile))
		if !slices.ContainsFunc(except, func(kind string) bool { return strings.Contains(results, strconv.Quote(kind)) }) {
			return dir
		}
	}
	t.Fatal("no seed shows the race")
	return ""
}

func TestRacesWithoutASystemCallAreFound(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, c := range [][2]string{
		{"stripped C", "gap"},
		{"stripped Go", "gap"},
		{"stripped C", "late-apply"},
		{"stripped Go", "late-apply"},
		{"stripped C", "unlocked"},
		{"stripped Go", "unlocked"},
	} {
		t.Run(c[0]+" "+c[1], func(t *testing.T) {
			t.Parallel()
			firstRace(t, raceStore(t, c[0], c[1]))
		})
	}
}

func TestHoldsLeaveCorrectStoresValid(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, language := range []string{"stripped C", "stripped Go"} {
		file, store, holds := raceStore(t, language, "none"), t.TempDir(), 0
		for seed := 1; seed <= 6; seed++ {
			code, out := e2e.Output(t, append([]string{"sim", "--seed", fmt.Sprint(seed), "--store", store}, crowded(file)...)...)
			run, err := history.Load(filepath.Join(store, "latest"))
			if code != e2e.ExitValid || err != nil {
				t.Fatalf("%s, seed %d: exit code %d, %v\n%s", language, seed, code, err, out)
			}
			holds += len(run.Holds)
		}
		if holds == 0 {
			t.Errorf("%s: no thread was held", language)
		}
	}
}

func TestAShrunkRaceNamesItsPlace(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	// Shrinking keeps the symptom, and holds at this race's place seldom give a cas-violation.
	_, out := e2e.Output(t, "shrink", firstRace(t, raceStore(t, "stripped Go", "gap"), "cas-violation"), "--seeds", "8", "--store", store)
	run, err := history.Load(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	// A hold with the lock taken exposes the gap too, since Go then hands the lock to a waiter.
	sentence := regexp.MustCompile(`waited [\d.]+ ms in main\.\(\*store\)\.swap, (after Unlock|before Lock|after Lock) \(store\.go:[45]\d\), while thread \d+ ran main\.`)
	if len(run.Test.Holds) != 1 || !sentence.MatchString(out) || !sentence.MatchString(e2e.Read(t, filepath.Join(run.Dir, history.ReportFile))) {
		t.Errorf("the held places are %q\n%s", run.Test.Holds, out)
	}
}

// The length of a variable moves an interpreter's heap, and with it the places that a seed holds.
func TestASeedDoesNotDependOnTheSearchPath(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "/usr/bin/python3")
	program, err := filepath.Abs(filepath.Join(e2e.Repository, "docs/examples/store/kv.py"))
	file := filepath.Join(t.TempDir(), "kv.yaml")
	text := "program: " + program + "\nrun: [8080, $DATA]\nport: 8080\nnodes: 1\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n"
	if err := errors.Join(err, os.WriteFile(file, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
	var holds []string
	for _, path := range []string{"/bin", "/bin:/" + strings.Repeat("long", 150)} {
		store := t.TempDir()
		cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), "sim", file, "--holds", "all", "--time", "1s", "--seed", "2", "--store", store)
		cmd.Env = append(os.Environ(), "PATH="+path)
		out, _ := cmd.CombinedOutput() // the verdict does not matter
		t.Logf("%s", out)
		holds = append(holds, e2e.Read(t, filepath.Join(store, "latest", history.HoldsFile)))
	}
	if holds[0] != holds[1] {
		t.Error("the two runs held other threads")
	}
}

func TestHoldsCanBeLimited(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	args := append([]string{"sim", "--seed", "1", "--store", store}, crowded(raceStore(t, "C", "none"))...)
	for holds, want := range map[string][]string{"none": nil, "get,wake-ups": {"get", "wake-ups"}, "put+0x1": {"put"}} { // as after a rebuild
		code, out := e2e.Output(t, append(args, "--holds", holds)...)
		run, err := history.Load(filepath.Join(store, "latest"))
		if code != e2e.ExitValid || err != nil {
			t.Fatalf("--holds %s: exit code %d, %v\n%s", holds, code, err, out)
		}
		var functions []string
		for _, h := range run.Holds {
			function, _, _ := strings.Cut(h.Place, "+")
			functions = append(functions, function)
		}
		if slices.Sort(functions); !slices.Equal(slices.Compact(functions), want) {
			t.Errorf("--holds %s: threads were held in %q", holds, slices.Compact(functions))
		}
	}
	e2e.Expect(t, e2e.ExitFailed, `invalid --holds: no program of the nodes has a function "swpa"; the nearest names are swap`, append(args, "--holds", "swpa")...)
	e2e.Expect(t, e2e.ExitUsage, "must be none, all, or a list of functions", append(args, "--holds", "none,swap")...)
}

func TestAFaultCanWaitForAFunction(t *testing.T) {
	need.Full(t)
	t.Parallel()
	args := crowded(raceStore(t, "C", "none"))
	dir := e2e.SimulatePlan(t, e2e.ExitValid, "on function:tidy nth 2 hold-thread one for 200ms\n", args...)
	if ran := e2e.Read(t, filepath.Join(dir, history.RanFile)); !regexp.MustCompile(`on function:tidy by n1 .* held thread \d+ of kv in tidy`).MatchString(ran) {
		t.Errorf("the faults ran as\n%s", ran)
	}
	dir = e2e.SimulatePlan(t, e2e.ExitInvalid, "on function:tidy kill one for 10ms\n", args...) // the store has no disk
	if evidence := e2e.Read(t, filepath.Join(dir, history.EvidenceFile)); !strings.Contains(evidence, "on entering tidy on n1: ") || strings.Contains(evidence, "had to continue") {
		t.Errorf("the evidence is\n%s", evidence)
	}
	plan := filepath.Join(t.TempDir(), "plan")
	if err := os.WriteFile(plan, []byte("on function:tidi kill one for 10ms\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitFailed, `has a function "tidi"; the nearest names are tidy`, append([]string{"sim", "--plan", plan, "--store", t.TempDir()}, args...)...)
	e2e.Expect(t, e2e.ExitUsage, "sim` with a system file", append([]string{"run", "--plan", plan, "--store", t.TempDir()}, args...)...)
}

func TestRareFunctionsAreCrashPoints(t *testing.T) {
	need.Full(t)
	t.Parallel()
	plan := strings.Repeat("on crash-point during serving within 2s kill one for 10ms\n", 4)
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, plan, append(crowded(raceStore(t, "C", "none")), "--time", "6s")...)
	if ran := e2e.Read(t, filepath.Join(dir, history.RanFile)); !strings.Contains(ran, "on function:tidy by n1") {
		t.Errorf("the faults ran as\n%s", ran)
	}
}

func TestASearchListsTheCodeThatNeverRan(t *testing.T) {
	need.Full(t)
	t.Parallel()
	args := append([]string{"sim", "--nemesis", "none", "--seeds", "1..2", "--store", t.TempDir()}, crowded(raceStore(t, "C", "none"))...)
	if code, out := e2e.Output(t, args...); code != e2e.ExitValid || !strings.Contains(out, "Functions that ran: 9 of 11 in kv.") ||
		!strings.Contains(out, "Never ran in kv: recover_table\n") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

func TestARunGetsPastALoopThatCounts(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir := e2e.SimulatePlan(t, e2e.ExitValid, "at 1s pause one for 100ms\n", crowded(raceStore(t, "stripped C", "spin"))...)
	e2e.Expect(t, e2e.ExitUnknown, "1 of 1 simulated replays were byte-identical", "replay", dir, "--store", t.TempDir())
}

func TestReportsOfRaceDetectorsAreViolations(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, language := range []string{"C with sanitizer", "Go with sanitizer"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			if results := e2e.Read(t, filepath.Join(firstRace(t, raceStore(t, language, "unlocked")), history.ResultsFile)); !strings.Contains(results, `"data-race"`) {
				t.Errorf("the results are\n%s", results)
			}
		})
	}
}
