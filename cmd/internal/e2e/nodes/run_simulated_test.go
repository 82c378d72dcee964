package nodes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// nowhere starts rift where it cannot run nodes: without privileges, user namespaces or Docker.
const nowhere = `echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --bounding-set=-all "$@"`

// runNowhere executes rift run on a machine that cannot run nodes. It returns the output, the exit
// code and the run directories.
func runNowhere(t *testing.T, args ...string) (said string, exit int, runs []string) {
	t.Helper()
	rift := built.Program(t, "rift")
	if out, err := exec.Command("unshare", "--user", "--map-root-user", "setpriv", "--bounding-set=-all", "true").CombinedOutput(); err != nil {
		need.Machine(t, fmt.Errorf("rights can only be taken from a program in a user namespace: %w %s", err, out))
	}
	store := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // of which it needs some seconds
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", slices.Concat([]string{"--user", "--map-root-user", "sh", "-c", nowhere, "sh", rift, "run", "--store", store}, args)...)
	cmd.Env = append(os.Environ(), "DOCKER_HOST=unix://"+filepath.Join(store, "none.sock"))
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if runs, err = filepath.Glob(filepath.Join(store, "*", "*", history.TestFile)); err != nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode(), runs
}

func TestWhereNodesCanRunNowhereTheTestIsSimulated(t *testing.T) {
	need.Full(t)
	said, exit, runs := runNowhere(t, "--nodes", "3", "--time", "5s", "--nemesis", "kill,cpu,partition", "--seed", "1", "--workload", "set", "--name", "laptop", "--rate", "50")
	if exit != e2e.ExitValid || len(runs) != 1 {
		t.Fatalf("exit code %d, runs %q:\n%s", exit, runs, said)
	}
	for _, want := range []string{"using the simulation instead\n", "does not support: cpu\n"} {
		if !strings.Contains(said, want) {
			t.Errorf("it does not say %q:\n%s", want, said)
		}
	}
	made, err := history.Load(filepath.Dir(runs[0]))
	if err != nil {
		t.Fatal(err)
	}
	if again := " -w set --nemesis kill,partition "; !strings.HasPrefix(made.Test.Command, "rift sim node ") || !strings.Contains(made.Test.Command, again) {
		t.Errorf("it is made again by %s; want %s", made.Test.Command, again)
	}
	if test := made.Test; test.Cluster != history.Simulated || test.Seed != 1 || test.Rate != 50 || test.Nodes != 3 || len(made.Evidence) == 0 {
		t.Errorf("the run is %+v, with %d pieces of evidence", test, len(made.Evidence))
	}
}

func TestWhereNodesCanRunNowhereAClusterThatIsAskedForIsNotSimulated(t *testing.T) {
	for cluster, advice := range map[string]string{"docker": "start that engine", "local": "allow user namespaces"} {
		said, exit, runs := runNowhere(t, "--cluster", cluster)
		if exit != e2e.ExitFailed || len(runs) > 0 || !strings.Contains(said, "--cluster "+cluster+": ") || !strings.Contains(said, advice) {
			t.Errorf("%s: exit code %d, runs %q:\n%s", cluster, exit, runs, said)
		}
	}
}
