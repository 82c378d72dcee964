package nodes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/cmd/internal/setup/doctor"
	"rift/harness/built"
	"rift/harness/machine"
	"rift/harness/need"
	"rift/nemesis"
)

// TestTheDoctorTriesEveryFault runs as root on a local cluster. Every fault must be available, and
// nothing may be left behind.
func TestTheDoctorTriesEveryFault(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	out, err := exec.Command(built.Program(t, "rift"), "doctor", "--cluster", "local", "--json").Output()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	var features, kinds []string
	for line := range strings.Lines(string(out)) {
		var f doctor.Finding
		if err := json.Unmarshal([]byte(line), &f); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		switch {
		case !f.Available && !f.Spare, f.Available && f.Saw == "", !f.Available && (f.Why == "" || f.Get == ""):
			t.Errorf("%+v", f)
		case f.Where == "machine":
			features = append(features, f.Name)
		default:
			kinds = append(kinds, f.Name)
			if f.Nodes == "" || f.InjectMS < 0 || f.HealMS < 0 {
				t.Errorf("%s was not tried on nodes: %+v", f.Name, f)
			}
		}
	}
	for _, f := range machine.Features {
		if !slices.Contains(features, f.Name) {
			t.Errorf("the feature %q was not tried", f.Name)
		}
	}
	for _, k := range nemesis.Kinds {
		if !slices.Contains(kinds, k.Name) {
			t.Errorf("the fault %s was not tried", k.Name)
		}
	}
}

// TestTheDoctorNamesEachCauseOnce runs without privileges, user namespaces or Docker.
func TestTheDoctorNamesEachCauseOnce(t *testing.T) {
	t.Parallel()
	need.KernelAllows(t, "unshare", "--user", "--map-root-user", "setpriv", "--bounding-set=-all", "true")
	const withoutQEMU = "PATH=/nowhere"
	cmd := exec.CommandContext(t.Context(), "unshare", "--user", "--map-root-user", "sh", "-c", nowhere, "sh", "env", withoutQEMU, built.Program(t, "rift"), "doctor")
	cmd.Env = append(os.Environ(), "DOCKER_HOST=unix://"+filepath.Join(t.TempDir(), "none.sock"))
	printed, err := cmd.CombinedOutput()
	out := string(printed)
	if cmd.ProcessState.ExitCode() != doctor.ExitMissing || !strings.HasPrefix(out, "✓ machine  kernel") || strings.Count(out, "✗") != 2 ||
		strings.Count(out, "user.max_user_namespaces=") != 1 || strings.Count(out, "Docker does not respond") != 1 {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestTheDoctorOfAUserWithoutDocker checks the local cluster from a user namespace.
func TestTheDoctorOfAUserWithoutDocker(t *testing.T) {
	need.Full(t)
	cmd, home := asNobody(t)
	cmd.Args = []string{cmd.Path, "doctor", "--json"}
	cmd.Env = append(cmd.Env, "DOCKER_HOST=unix://"+filepath.Join(home, "none.sock"))
	out, _ := cmd.Output() // this user has no cgroups
	found := make(map[string]doctor.Finding)
	for line := range strings.Lines(string(out)) {
		var f doctor.Finding
		if err := json.Unmarshal([]byte(line), &f); err != nil || found[f.Name].Name != "" {
			t.Fatalf("this line is invalid, or repeats a name: %s", line)
		}
		if found[f.Name] = f; !f.Available && !f.Spare && f.Where != "machine" && f.Cause == "" {
			t.Errorf("no feature accounts for %+v", f)
		}
	}
	if !found["Docker"].Spare || !found["partition"].Available || found["cpu"].Cause != "cgroups" || found["cgroups"].Get == "" {
		t.Errorf("the findings are\n%s", out)
	}
	nothingOf(t, home)
}
