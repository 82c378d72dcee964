package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// workflow is the part of a GitHub Actions workflow that the test inspects.
type workflow struct {
	On   map[string]any `yaml:"on"`
	Jobs map[string]struct {
		RunsOn string `yaml:"runs-on"`
		Uses   string // another workflow
		Needs  any
		Steps  []struct {
			Uses, Run string
		}
	}
}

// TestWorkflowsAndUnitsNameWhatIsThere parses the workflows and systemd units, and every rift
// command in them.
func TestWorkflowsAndUnitsNameWhatIsThere(t *testing.T) {
	makefile := e2e.Read(t, "../../Makefile") + e2e.Read(t, "../internal/dev/build.mk") + e2e.Read(t, "../internal/dev/dev.mk")
	files, err := filepath.Glob("../../.github/workflows/*.yml")
	if err != nil || len(files) < 2 {
		t.Fatalf("workflows: %v, %v", files, err)
	}
	for _, file := range append(files, "../../docs/examples/parts/matrix.yml") {
		checkWorkflow(t, file, makefile)
	}
	if n := checkCommands(t, "the action", strings.ReplaceAll(e2e.Read(t, "../../.github/actions/soak/action.yml"), "  rift soak", "bin/rift soak")); n == 0 {
		t.Error("the action has no command of rift")
	}
	unit, err := os.ReadFile("../../docs/examples/systemd/rift-soak.service")
	if err != nil {
		t.Fatal(err)
	}
	if n := checkCommands(t, "the unit", string(unit)); n != 1 {
		t.Errorf("the unit has %d commands of rift", n)
	}
}

func TestEachLongTargetRunsWeekly(t *testing.T) {
	var weekly struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Target []string } }
		}
	}
	if err := yaml.Unmarshal([]byte(e2e.Read(t, "../../.github/workflows/weekly.yml")), &weekly); err != nil {
		t.Fatal(err)
	}
	_, table, found := strings.Cut(e2e.Read(t, "../../CONTRIBUTING.md"), "| Subject | Target |")
	if table, _, _ = strings.Cut(table, "\n\n"); !found {
		t.Fatal("CONTRIBUTING.md has no table of long targets")
	}
	for _, target := range regexp.MustCompile("[|,] `make ([a-z-]+)").FindAllStringSubmatch(table, -1) {
		if !slices.Contains(weekly.Jobs["long"].Strategy.Matrix.Target, target[1]) {
			t.Errorf("the weekly workflow lacks make %s", target[1])
		}
	}
}

func TestAReleaseWaitsForTheTestsAndTheLinters(t *testing.T) {
	var w workflow
	if err := yaml.Unmarshal([]byte(e2e.Read(t, "../../.github/workflows/release.yml")), &w); err != nil {
		t.Fatal(err)
	}
	var before strings.Builder
	needs, _ := w.Jobs["release"].Needs.([]any)
	for _, job := range needs {
		before.WriteString(e2e.Read(t, filepath.Join("../..", w.Jobs[job.(string)].Uses)))
	}
	e2e.InOrder(t, before.String(), "run: make lint", "run: make test", `" make chaos`)
}

// checkWorkflow parses a workflow, and checks its actions, make targets and rift commands.
func checkWorkflow(t *testing.T, file, makefile string) {
	t.Helper()
	var w workflow
	if err := yaml.Unmarshal([]byte(e2e.Read(t, file)), &w); err != nil || len(w.On) == 0 || len(w.Jobs) == 0 {
		t.Errorf("%s: %v, %+v", file, err, w)
	}
	for name, job := range w.Jobs {
		if job.Uses == "" && (job.RunsOn == "" || len(job.Steps) == 0) {
			t.Errorf("%s: job %s has no machine or no steps", file, name)
		}
		for _, step := range job.Steps {
			if (step.Uses == "") == (step.Run == "") {
				t.Errorf("%s: a step of job %s wants one of uses and run: %+v", file, name, step)
			}
			checkAction(t, file, step.Uses)
			for _, target := range regexp.MustCompile(`\bmake (\w+)`).FindAllStringSubmatch(step.Run, -1) {
				if !strings.Contains(makefile, "\n"+target[1]+":") {
					t.Errorf("%s: there is no target %s", file, target[1])
				}
			}
			checkCommands(t, file, step.Run)
		}
	}
}

// node24 are the first versions of the actions that run on Node 24. Runners have no older one.
var node24 = map[string]int{
	"actions/checkout": 5, "actions/setup-go": 6, "actions/upload-artifact": 6, "actions/download-artifact": 7,
	"actions/cache/restore": 5, "actions/cache/save": 5,
}

func checkAction(t *testing.T, file, uses string) {
	t.Helper()
	if uses == "" || strings.HasPrefix(uses, "./") { // actionlint checks the inputs of our own
		return
	}
	name, version, _ := strings.Cut(uses, "@v")
	first, known := node24[name]
	if major, err := strconv.Atoi(version); err != nil || !known || major < first {
		t.Errorf("%s uses %s; want one of %v, or a later version", file, uses, node24)
	}
}

// TestFaultsThatARunnerLacksAreLeftOut uses a fake doctor that reports no clock faults.
func TestFaultsThatARunnerLacksAreLeftOut(t *testing.T) {
	need.Program(t, "jq")
	script, err := filepath.Abs("../../.github/faults")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	doctor := `#!/bin/sh
echo '{"where":"machine","name":"packet queues","available":true}'
echo '{"where":"docker","name":"kill","available":true}'
echo '{"where":"docker","name":"delay","available":true}'
echo '{"where":"docker","name":"clock","available":false,"why":"no ptrace"}'
exit 1
`
	if err := os.WriteFile(filepath.Join(dir, "bin", "rift"), []byte(doctor), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		asked []string
		want  string
	}{{nil, "kill,delay\n"}, {[]string{"kill", "clock"}, "kill\n"}} {
		page := filepath.Join(dir, "page")
		cmd := exec.Command(script, tc.asked...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GITHUB_STEP_SUMMARY="+page)
		out, err := cmd.Output()
		said, unread := os.ReadFile(page)
		if err != nil || unread != nil || string(out) != tc.want || !strings.Contains(string(said), "clock (no ptrace)") {
			t.Errorf("asked for %v: %q, %v, and said %q, %v; want %q", tc.asked, out, err, said, unread, tc.want)
		}
	}
}

// checkCommands checks that every rift command line in text parses, and returns their number.
func checkCommands(t *testing.T, where, text string) (n int) {
	t.Helper()
	for _, line := range regexp.MustCompile(`bin/rift ([^>\n']+)`).FindAllStringSubmatch(text, -1) {
		n++
		line[1] = strings.ReplaceAll(line[1], `"$PART"`, "3/20")
		args := strings.Fields(regexp.MustCompile(`"[^"]*\$\(.*\)"|"\$\w+"`).ReplaceAllString(line[1], "1h"))
		c, rest, err := root.New(&command.App{}).Find(args)
		if err == nil {
			err = c.ParseFlags(rest)
		}
		if err != nil || !c.HasParent() {
			t.Errorf("%s: rift %s: %v", where, line[1], err)
		}
	}
	return n
}
