package starter

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"rift/harness/need"
	"rift/internal/base/build"
)

func TestTheWorkflowBuildsTheProgramBeforeTheSoak(t *testing.T) {
	for command, p := range map[string]Plan{
		"go build -o kv .":          {Name: "kv", Field: "program", Value: "./kv", Build: "go build -o kv .", Client: "http"},
		"test -e './my kv' || make": {Name: "kv", Field: "program", Value: "./my kv", Client: "http"},
	} {
		var workflow struct {
			Jobs map[string]struct{ Steps []struct{ Run string } }
		}
		if err := yaml.Unmarshal([]byte(p.workflow("kv.yaml")), &workflow); err != nil {
			t.Fatal(err)
		}
		script := ""
		for _, step := range workflow.Jobs["rift"].Steps {
			script += step.Run + "\n"
		}
		if printed, err := exec.Command("sh", "-n", "-c", script).CombinedOutput(); err != nil {
			t.Errorf("%v: %s\n%s", err, printed, script)
		}
		if before, _, soaks := strings.Cut(script, "rift soak kv.yaml"); !soaks || !strings.Contains(before, command) {
			t.Errorf("%q must come before the soak:\n%s", command, script)
		}
	}
}

func TestTheWorkflowOfASubdirectoryGoesToTheTop(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "services", "my kv")
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.Mkdir(filepath.Join(top, ".git"), 0o755)); err != nil {
		t.Fatal(err)
	}
	if err := Write(dir, Look(dir).workflowFiles("kv.yaml")); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(filepath.Join(top, workflowFile))
	for _, want := range []string{`working-directory: "services/my kv"`, `path: "services/my kv/rift-store/last"`, "--known ../../" + knownFile} {
		if !strings.Contains(string(text), want) || !isFile(filepath.Join(top, knownFile)) {
			t.Errorf("%s is missing, or the workflow lacks %s:\n%s", knownFile, want, text)
		}
	}
}

// A pull request from a fork gets no variables and no secrets.
func TestTheWorkflowInstallsItsOwnReleaseInAFork(t *testing.T) {
	const url = "https://example.invalid/rift.deb"
	build.Package = url
	t.Cleanup(func() { build.Package = "" })
	text := Plan{Name: "kv"}.workflow("kv.yaml")
	if !strings.Contains(text, `RIFT_PACKAGE: "`+url) || regexp.MustCompile(`(vars|secrets)\.\w+ }}`).MatchString(text) {
		t.Errorf("the workflow lacks %s, or needs a variable:\n%s", url, text)
	}
}

// The steps run with a sudo that resets the environment, and a rift that prints a part of it.
func TestTheSoakKeepsTheJobsEnvironment(t *testing.T) {
	bash, dir := need.Program(t, "bash"), t.TempDir()
	action, err := os.ReadFile("../../../../.github/actions/soak/action.yml")
	if err := errors.Join(err,
		os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\nexec env -i PATH=/usr/bin:/bin \"$@\"\n"), 0o755),
		os.WriteFile(filepath.Join(dir, "rift"), []byte("#!/bin/sh\nprintf '%s|' \"$1\" \"$2\" \"$PATH\" \"$TOKEN\"\nexit 1\n"), 0o755)); err != nil {
		t.Fatal(err)
	}
	type job struct{ Steps []struct{ Name, Run string } }
	for name, text := range map[string]string{"the action": string(action), "the workflow": Plan{Name: "kv"}.workflow("kv.yaml")} {
		var file struct {
			Runs job
			Jobs struct{ Rift job }
		}
		if err := yaml.Unmarshal([]byte(text), &file); err != nil {
			t.Fatal(err)
		}
		script := ""
		for _, step := range append(file.Runs.Steps, file.Jobs.Rift.Steps...) {
			if step.Name == "Soak" {
				script = step.Run
			}
		}
		const token = "two\nlines, a ' and a $HOME"
		path := dir + ":/usr/bin:/bin"
		cmd := exec.CommandContext(t.Context(), bash, "-e", "-c", script)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + path, "HOME=" + dir, "SYSTEM=kv.yaml", "RESULTS_DIR=store", "TOKEN=" + token}
		out, err := cmd.CombinedOutput()
		if want := "soak|kv.yaml|" + path + "|" + token + "|"; string(out) != want || cmd.ProcessState.ExitCode() != 1 {
			t.Errorf("%s: got %q, %v; want %q and rift's exit code", name, out, err, want)
		}
	}
}
