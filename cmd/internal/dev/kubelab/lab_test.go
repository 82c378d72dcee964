package kubelab

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "operator" {
		operate()
	}
	os.Exit(e2e.Main(m))
}

// lab is a namespace of the cluster that `make kubernetes-test` has started.
type lab struct {
	*testing.T
	namespace string
}

func newLab(t *testing.T) lab {
	need.Kubernetes(t)
	l := lab{t, fmt.Sprintf("test-%x", time.Now().UnixNano())}
	l.kubectl("create", "namespace", l.namespace)
	t.Cleanup(func() { l.kubectl("delete", "--wait=false", "namespace", l.namespace) })
	return l
}

// cluster calls the script of that name, and returns its output.
func (l lab) cluster(args ...string) string {
	l.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command("./cluster", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		l.Fatalf("%s: %v: %s", cmd, err, &stderr)
	}
	return string(out)
}

func (l lab) kubectl(args ...string) string {
	l.Helper()
	return l.cluster(append([]string{"run", "kubectl", "--namespace", l.namespace}, args...)...)
}

// file writes a temporary file, and returns its path.
func (l lab) file(name, text string) string {
	path := filepath.Join(l.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		l.Fatal(err)
	}
	return path
}

// command returns `rift run` in the namespace.
func (l lab) command(store string, args ...string) *exec.Cmd {
	return exec.Command("./cluster", append([]string{
		"run", built.Program(l, "rift"), "run", "--cluster", "kubernetes", "--namespace", l.namespace,
		"--store", store, "--nodes", "3", "--rate", "40", "--seed", "1",
	}, args...)...)
}

// rift makes a run that must end with an exit code and leave no object. It returns the output.
func (l lab) rift(exit int, store string, args ...string) string {
	l.Helper()
	before := l.objects()
	cmd := l.command(store, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit {
		l.Fatalf("%v, want exit code %d:\n%s", err, exit, out)
	}
	l.await(l.objects, before)
	return string(out)
}

// valid makes a valid run with a plan, of which each fault must be proven to be in and to be out.
func (l lab) valid(plan string, args ...string) *history.Run {
	l.Helper()
	store := l.TempDir()
	l.rift(0, store, append(args, "--plan", l.file("plan.txt", plan))...)
	run, err := history.Load(filepath.Join(store, "latest"))
	if err != nil {
		l.Fatal(err)
	}
	for _, f := range run.Plan.Faults {
		for _, name := range []string{history.StepInject, history.StepHeal} {
			if e := step(run, f.ID, name); !e.Proven {
				l.Errorf("%s: %s is not proven: %s %s", f, name, e.Summary, e.Error)
			}
		}
	}
	for _, e := range run.Evidence {
		l.Logf("%s %s in %s: %s", e.Kind, e.Step, e.Applied.Round(100*time.Microsecond), e.Summary)
	}
	return run
}

func step(run *history.Run, fault int, name string) history.Evidence {
	for _, e := range run.Evidence {
		if e.Fault == fault && e.Step == name {
			return e
		}
	}
	return history.Evidence{}
}

// event returns the first event of a node and a kind whose summary has a text.
func (l lab) event(run *history.Run, node, kind, text string) history.ClusterEvent {
	l.Helper()
	for _, e := range run.Cluster {
		if e.Node == node && e.Kind == kind && strings.Contains(e.Summary, text) {
			return e
		}
	}
	l.Fatalf("no %s of %s with %q among %+v", kind, node, text, run.Cluster)
	return history.ClusterEvent{}
}

// objects lists what a run could leave in the namespace.
func (l lab) objects() string {
	return l.kubectl("get", "--output", "name", "jobs,daemonsets,statefulsets,pods,services,pvc,pdb")
}

// state lists what a run could leave in the namespace and on the machines.
func (l lab) state() string {
	const look = `ls /var/tmp; nft list tables | grep rift; grep /var/tmp/ /proc/mounts; pgrep -ax rift; pgrep -ar T; true`
	state := l.objects()
	for _, machine := range []string{"m1", "m2", "m3"} {
		state += l.cluster("on", machine, "sh", "-c", look)
	}
	return state
}

// await waits until a list is as it was.
func (l lab) await(list func() string, want string) {
	l.Helper()
	for began := time.Now(); ; time.Sleep(2 * time.Second) {
		got := list()
		if got == want {
			return
		}
		if time.Since(began) > 3*time.Minute {
			l.Fatalf("the cluster has\n%s\nand had\n%s", got, want)
		}
	}
}
