package nodes

import (
	"fmt"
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

// unpacked returns a system's program, from `make systems` or from the machine.
func unpacked(t *testing.T, system, program string) string {
	t.Helper()
	e2e.NeedCluster(t)
	path := filepath.Join(e2e.Repository, "bin", "systems", system, "usr", "bin", program)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	path, err := exec.LookPath(program)
	need.Systems(t, err)
	return path
}

// onePlan writes a one-line plan and returns its path.
func onePlan(t *testing.T, line string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "one.plan")
	if err := os.WriteFile(path, []byte(line+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// powerOnce runs a test with one power failure of all nodes, and returns the exit code and the
// report. On a busy machine too few operations may succeed afterwards, which makes the verdict
// unknown.
func powerOnce(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	store := t.TempDir()
	code, _, errOut := e2e.Rift(t, append([]string{
		"run", "--workload", "set", "--rate", "300", "--seed", "1", "--store", store,
		"--plan", onePlan(t, "at 1s power all loss=all for 300ms"),
	}, args...)...)
	_, out, _ = e2e.Rift(t, "report", filepath.Join(store, "latest"))
	if !regexp.MustCompile(`(?m)^  power +1 +1$`).MatchString(out) {
		t.Fatalf("no power failed; exit %d\n%s\n%s", code, out, errOut)
	}
	return code, out
}

// TestAnUnmodifiedEtcdKeepsWhatItAcknowledged runs in containers that hold only etcd and its
// libraries.
func TestAnUnmodifiedEtcdKeepsWhatItAcknowledged(t *testing.T) {
	need.Full(t)
	bin := unpacked(t, "etcd", "etcd")
	code, out := powerOnce(t, "--system", "etcd", "--bin", bin, "--nodes", "3", "--cluster", "docker", "--time", "5s")
	if code == e2e.ExitInvalid || !strings.Contains(out, "✓ set: All ") || !strings.Contains(out, "etcd: 3.") {
		t.Errorf("exit %d\n%s", code, out)
	}
}

// TestAnUnmodifiedRedisLosesWhatItDidNotSync expects Redis to lose everything if it never syncs,
// and nothing if it syncs every write.
func TestAnUnmodifiedRedisLosesWhatItDidNotSync(t *testing.T) {
	need.Full(t)
	bin := unpacked(t, "redis", "redis-server")
	for option, want := range map[string]string{"no": "✗ set: ", "always": "✓ set: All "} {
		code, out := powerOnce(t, "--system", "redis", "--bin", bin, "--nodes", "1", "--cluster", "local", "--time", "3s", "--set", "appendfsync="+option)
		if (code == e2e.ExitInvalid) != (option == "no") || !strings.Contains(out, want) || !strings.Contains(out, "redis: 7.") {
			t.Errorf("appendfsync %s: exit %d, no %q\n%s", option, code, want, out)
		}
	}
}

// TestEtcdsClientPassesItsChecks tries each function of the client against real servers.
func TestEtcdsClientPassesItsChecks(t *testing.T) {
	bin, err := filepath.Abs(unpacked(t, "etcd", "etcd"))
	if err != nil {
		t.Fatal(err)
	}
	checkEtcdClient(t, fmt.Sprintf(`program: %q
run: [--data-dir, $DATA/etcd, --listen-client-urls, "http://$IP:2379", --advertise-client-urls, "http://$IP:2379"]`, bin))
}

func TestEtcdsClientPassesItsChecksOnTheReferenceNode(t *testing.T) {
	e2e.NeedCluster(t)
	checkEtcdClient(t, `program: rift
run: [node, -id, $NAME, -haddr, "$IP:2379", -raddr, "$IP:2380", $DATA]
init: [$PROGRAM, node, init, "$IP:2379"]`)
}

func TestAPlantedBugIsFoundThroughEtcdsAPI(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	code, out, errOut := e2e.Rift(t, "run", "--system", "node-etcd", "--bug", "watch-gap", "--nemesis", "none", "--nodes", "1",
		"--time", "2s", "--op-timeout", "3s", "--concurrency", "10", "--rate", "200", "--seed", "1", "--cluster", "local", "--store", t.TempDir())
	if code != e2e.ExitInvalid || !strings.Contains(out, "✗ revisions: ") {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}

func TestAPlantedBugIsFoundThroughTheGoClient(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	code, out, errOut := e2e.Rift(t, "run", "node-go", "--bug", "watch-gap", "--nemesis", "none", "--nodes", "1",
		"--time", "2s", "--op-timeout", "3s", "--concurrency", "10", "--rate", "200", "--seed", "1", "--cluster", "local", "--store", t.TempDir())
	if code != e2e.ExitInvalid || !strings.Contains(out, "✗ revisions: ") {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}

// These checks have no planted bug of their own, so they are shown on those of other workloads.
func TestPlantedBugsAreFoundByFurtherChecks(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	simulated := []string{"sim", "--nodes", "3", "--concurrency", "9", "--rate", "150", "--time", "6s"}
	for check, args := range map[string][]string{
		"replica-reads": slices.Concat(simulated, []string{"--bug", "fractured-read"}),
		"kafka":         slices.Concat(simulated, []string{"--bug", "double-apply"}),
		"scenarios":     {"run", "--bug", "dirty-abort", "--nemesis", "none", "--nodes", "1", "--time", "1s", "--op-timeout", "5s", "--cluster", "local"},
	} {
		code, out, errOut := e2e.Rift(t, append(args, "--workload", check, "--seed", "1", "--store", t.TempDir())...)
		if code != e2e.ExitInvalid || !strings.Contains(out, "✗ "+check+": ") {
			t.Errorf("%s: exit %d\n%s\n%s", check, code, out, errOut)
		}
	}
}

func TestTheGoClientKeepsItsGuaranteesThroughAKill(t *testing.T) {
	e2e.NeedCluster(t)
	need.Full(t)
	plan := filepath.Join(t.TempDir(), "kill.plan")
	if err := os.WriteFile(plan, []byte("at 1s kill leader for 1s\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, workload := range []string{"register", "lock", "watch"} {
		code, out, errOut := e2e.Rift(t, "run", "node-go", "-w", workload, "--plan", plan, "--set", "sessions=yes", "--set", "auth=yes", "--nodes", "3",
			"--time", "5s", "--op-timeout", "3s", "--rate", "100", "--seed", "1", "--cluster", "local", "--store", t.TempDir())
		if code != e2e.ExitValid {
			t.Errorf("%s: exit %d\n%s\n%s", workload, code, out, errOut)
		}
	}
}

// The verdict may be unknown, since a busy machine gets through few scenarios in the main phase.
// But each has to succeed at the end.
func TestScenariosHoldOnEveryDeployment(t *testing.T) {
	e2e.NeedCluster(t)
	need.Full(t)
	for _, args := range [][]string{
		{"node", "--nodes", "2", "--set", "tls=yes,encryption=yes,audit=yes"},
		{"node-gateway", "--set", "replicas=1,gateways=1"},
		{"sharded", "--set", "replicas=1,gateways=1"},
	} {
		_, out, errOut := e2e.Rift(t, slices.Concat([]string{"run"}, args, []string{
			"-w", "scenarios", "--time", "1s", "--concurrency", "2", "--seed", "1", "--cluster", "local", "--store", t.TempDir(),
		})...)
		if !strings.Contains(out, "✓ scenarios: ") || !strings.Contains(out, "✓ final-reads: ") {
			t.Errorf("%s:\n%s\n%s", args, out, errOut)
		}
	}
}

func TestAFuzzyBackupIsFound(t *testing.T) {
	e2e.NeedCluster(t)
	need.Full(t)
	for bug, want := range map[string]string{"": "✓ backup: ", "fuzzy-backup": "✗ backup: "} {
		_, out, errOut := e2e.Rift(t, "run", "-w", "backup", "--bug="+bug, "--set", "auth=yes,restore=via-etcd", "--nemesis", "none", "--nodes", "1",
			"--time", "3s", "--op-timeout", "3s", "--concurrency", "4", "--rate", "200", "--seed", "1", "--cluster", "local", "--store", t.TempDir())
		if !strings.Contains(out, want) {
			t.Errorf("with the bug %q, want %q:\n%s\n%s", bug, want, out, errOut)
		}
	}
}

// checkEtcdClient checks the etcd client against one node, defined by lines of a system file.
func checkEtcdClient(t *testing.T, lines string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(file, []byte(lines+"\nnodes: 1\netcd: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errOut := e2e.Rift(t, "client", file, "--check", "--cluster", "local", "--op-timeout", "9s")
	if code != 0 || !strings.Contains(out, "✓ the winner of an election") {
		t.Errorf("exit %d\n%s\n%s", code, out, errOut)
	}
}
