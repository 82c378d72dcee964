package riftcmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// The action's scripts run here with programs that only print how they were called.
func TestTheActionLeavesTheJobsUserAndToolchainAlone(t *testing.T) {
	const path = ".github/actions/soak"
	var action struct {
		Runs struct{ Steps []struct{ Uses, Run string } }
	}
	if err := yaml.Unmarshal([]byte(e2e.Read(t, filepath.Join(repository, path, "action.yml"))), &action); err != nil {
		t.Fatal(err)
	}
	// The action reads every file of its checkout, and a soak may be changing those of this one.
	checkout := t.TempDir()
	source := filepath.Join(checkout, path)
	if err := errors.Join(os.MkdirAll(source, 0o700), os.WriteFile(filepath.Join(checkout, "go.mod"), []byte("go 1.26.0\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, script := range map[string]string{
		"curl": "", "tar": "", "dpkg": "", "store": "", "sysctl": "echo 1", "sudo": `echo "sudo $*"; cat`,
		"make": `echo "make with $GOCACHE, root '$GOROOT'"`,
		"rift": `echo "rift $*"; mkdir rift-store/s; touch rift-store/s/soak.md rift-store/s/soak.json`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	for _, step := range action.Runs.Steps {
		if strings.Contains(step.Uses, "setup-") {
			t.Errorf("%s changes the job's later steps", step.Uses)
		}
		// GITHUB_ENV and GITHUB_PATH are not set, so a script that writes to them fails.
		sh := exec.CommandContext(t.Context(), need.Program(t, "bash"), "-eo", "pipefail", "-c", step.Run)
		sh.Dir, sh.Stdout, sh.Stderr, sh.Env = dir, &out, &out, []string{
			"PATH=" + dir + ":/usr/bin:/bin", "RUNNER_TEMP=temp", "GITHUB_ACTION_PATH=" + source, "GITHUB_OUTPUT=" + dir + "/output", "GITHUB_STEP_SUMMARY=summary",
			"GOROOT=/the/jobs", "RESULTS_DIR=rift-store", "SOAK=s", "COMMAND=go test",
		}
		if err := sh.Run(); err != nil {
			t.Fatalf("%s: %v\n%s", step.Run, err, &out)
		}
	}
	e2e.InOrder(t, out.String(), `make with temp/rift-go/cache, root ''`, `sudo apparmor_parser`, `/rift" .* userns`, `dir=rift-store`, `\nrift soak .* -- go test`)
}
