package kubelab

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/careless"
	"rift/harness/history"
)

const chart = "../../../../docs/examples/kubernetes/kv.yaml"

func TestReferenceNodeIsValid(t *testing.T) {
	l := newLab(t)
	defer l.await(l.state, l.state())
	run := l.valid(`
		lane a at 1s kill n1 for 2s
		lane a at 8s pause n2 for 2s
		lane a at 11s partition n3 for 3s
		lane a at 15s delay n1 delay=100ms jitter=10ms for 3s
		lane a at 19s clock n2 skew=bump offset=1m for 2s
		lane a at 22s power n3 for 1s`, "--time", "35s")
	l.event(run, "n1", history.EventRestart, "a fault killed it")
	l.event(run, "n3", history.EventRestart, "a fault killed it")
}

func TestBugsAreFound(t *testing.T) {
	l := newLab(t)
	plan := l.file("plan.txt", "at 1s every 6s partition isolate-leader for 4s")
	for bug, checker := range map[string]string{"stale-read": "linearizable", "lost-ack": "set"} {
		t.Run(bug, func(t *testing.T) {
			l := lab{t, l.namespace}
			if out := l.rift(1, t.TempDir(), "--bug", bug, "--plan", plan, "--time", "18s"); !strings.Contains(out, "✗ "+checker) {
				t.Errorf("%s did not find %s:\n%s", checker, bug, out)
			}
		})
	}
}

func TestPartitionFollowsANewAddress(t *testing.T) {
	l := newLab(t)
	run := l.valid("at 1s partition n1 for 20s\nat 4s delete-pod n1 for 1s", "--time", "24s")
	l.event(run, "n1", history.EventNewAddress, "")
	if e := step(run, 1, history.StepReapply); !e.Proven || e.Measures["silent_links"] != 2 {
		t.Errorf("the new pod was not cut off: %+v", e)
	}
}

func TestProbeTurnsAPauseIntoAKill(t *testing.T) {
	l := newLab(t)
	run := l.valid("at 1s pause n2 for 16s\nat 20s kill n3 for 1s", chart, "--time", "26s")
	l.event(run, "n2", history.EventProbeKill, "liveness")
	l.event(run, "n2", history.EventRestart, "a probe killed it")
	l.event(run, "n3", history.EventRestart, "a fault killed it")
}

func TestEvictionKeepsTheBudget(t *testing.T) {
	l := newLab(t)
	run := l.valid("at 1s evict all for 10s", chart, "--time", "14s")
	if e := step(run, 1, history.StepInject); len(e.Nodes) != 1 {
		t.Errorf("the budget allows one eviction: %s", e.Summary)
	}
}

func TestDrainMovesAPod(t *testing.T) {
	l := newLab(t)
	run := l.valid("at 1s drain n2 for 10s", chart, "--time", "14s")
	if e := step(run, 1, history.StepInject); !strings.Contains(e.Summary, "n2 moved to") {
		t.Errorf("n2 could have moved: %s", e.Summary)
	}
	l.event(run, "n2", history.EventNewPod, "")
}

func TestDrainedNodeWaitsForItsMachine(t *testing.T) {
	run := newLab(t).valid("at 1s drain n3 for 5s", "--time", "10s")
	if e := step(run, 1, history.StepInject); !strings.Contains(e.Summary, "n3 cannot be scheduled") {
		t.Errorf("the data of n3 are on its machine: %s", e.Summary)
	}
}

func TestKubernetesNoticesALostMachine(t *testing.T) {
	l := newLab(t)
	l.event(l.valid("at 1s lose-node n2 for 35s", "--time", "38s"), "n2", history.EventMachineLost, "m2")
}

func TestRefusals(t *testing.T) {
	l := newLab(t)
	system := func(manifest string) string {
		const file = "kubernetes: {manifests: %s, pods: {app: kv}}\nport: 8080\nredis: {}\nsetup-time: 15s"
		return l.file("kv.yaml", fmt.Sprintf(file, l.file("objects.yaml", manifest)))
	}
	const pod = "---\n{apiVersion: v1, kind: Pod, metadata: {name: kv, labels: {app: kv}}, spec: {containers: [{name: a, image: rift}], %s}}"
	l.kubectl("create", "service", "clusterip", "kv", "--tcp", "1")
	for want, args := range map[string][]string{
		`no namespace "absent"`:           {"--namespace", "absent"},
		"cannot pull the agent's image":   {"--image", "localhost/absent:1"},
		"need a lossy disk":               {chart, "--nemesis", "power"},
		"through the agents":              {"--nemesis", "partition:clients"},
		`services "kv" already exists`:    {chart},
		"is cluster-scoped":               {system("{apiVersion: v1, kind: Namespace, metadata: {name: other}}")},
		"uses hostNetwork":                {system(fmt.Sprintf(pod, "hostNetwork: true"))},
		`unknown field "spec.hostNetwrk"`: {system(fmt.Sprintf(pod, "hostNetwrk: true"))},
		"0/3 nodes are available":         {system(fmt.Sprintf(pod, "nodeSelector: {disk: tape}"))},
	} {
		l.refuses(want, args...)
	}
	const claim = "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-kv-a-0}, " +
		"spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
	l.kubectl("create", "--filename", l.file("claim.yaml", claim))
	l.refuses("has volume claim data-kv-a-0", chart)
	l.kubectl("create", "--filename", l.file("pod.yaml", fmt.Sprintf(pod, "nodeSelector: {disk: tape}")))
	l.refuses("faults may only hit pods that the run creates", chart)
	l.kubectl("label", "namespace", l.namespace, "pod-security.kubernetes.io/enforce=baseline")
	l.refuses("must allow the agent's privileged pods")
}

func TestACarelessStoreLeavesTheMachineUnchanged(t *testing.T) {
	const image = "localhost/pause:1"
	l := newLab(t)
	store := careless.New(t, 0)
	file, mounted := store.KubernetesFile(image, false)
	l.refuses("could change the files in "+mounted, file, "--nodes", "1")

	file, _ = store.KubernetesFile(image, true)
	l.rift(0, store.Results, file, "--nodes", "1", "--workload", "durability", "--time", "3s")
	store.CheckTried(false)
	if log := e2e.Read(t, filepath.Join(store.Results, "latest/nodes/n1.log")); !strings.Contains(log, "remove in "+mounted+": Read-only file system") {
		t.Errorf("the store has not reached the machine's directory:\n%s", log)
	}
}

func (l lab) refuses(want string, args ...string) {
	l.Helper()
	if out := l.rift(3, l.TempDir(), args...); !strings.Contains(out, want) {
		l.Errorf("%v: got\n%s\nwant %q", args, out, want)
	}
}

// Kubernetes deletes a run's objects in any order, so a node may restart after its agent has gone.
func TestLateRestartLeavesNothing(t *testing.T) {
	l := newLab(t)
	defer l.await(l.state, l.state())
	cmd := l.command(t.TempDir(), "--nodes", "1", "--time", "1m")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	restarts := func() string {
		return l.kubectl("get", "pods", "--selector", "rift-node", "--output", "jsonpath={..restartCount} {..ready}")
	}
	l.await(restarts, "0 true")
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	job := strings.TrimSpace(l.kubectl("get", "jobs", "--output", "name"))
	l.kubectl("patch", job, "--patch", `{"spec": {"activeDeadlineSeconds": 600}}`)
	defer l.kubectl("delete", job)
	l.kubectl("delete", "--cascade=foreground", "daemonsets", "--all")
	node := strings.TrimSpace(l.cluster("on", "m1", "pgrep", "-x", "rift"))
	l.cluster("on", "m1", "kill", "-KILL", node)
	l.await(restarts, "1 true")
}

// The moments cover the set-up, the faults and the end of a run. RIFT_KILLS is their number.
func TestKilledHarnessLeavesNothing(t *testing.T) {
	l := newLab(t)
	kills, err := strconv.Atoi(cmp.Or(os.Getenv("RIFT_KILLS"), "2"))
	if err != nil {
		t.Fatal(err)
	}
	plan := l.file("plan.txt", "at 0s pause n1 for 10s\nat 0s lose-node n2 for 10s\nat 2s drain n3 for 8s\nat 0s partition n1 for 10s")
	systems, r := []string{"--disk=ext4", chart}, history.Rand(1, "kills")
	before := l.state()
	for i := range kills {
		cmd := l.command(t.TempDir(), systems[i%len(systems)], "--plan", plan, "--time", "10s")
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		moment := time.Duration(r.IntN(22_000)) * time.Millisecond
		time.Sleep(moment)
		_ = cmd.Process.Kill()
		if _ = cmd.Wait(); cmd.ProcessState.ExitCode() > 2 {
			t.Fatalf("the run failed by itself: %s", cmd)
		}
		killed := time.Now()
		l.await(l.state, before)
		t.Logf("killed after %s; as before %s later", moment, time.Since(killed).Round(time.Second))
	}
}
