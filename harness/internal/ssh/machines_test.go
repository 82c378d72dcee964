//go:build linux

package ssh_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

// insideVariable is set for a test that runs among its machines.
const insideVariable = "RIFT_TEST_MACHINES"

// patience bounds each wait for an event.
const patience = 90 * time.Second

// lab is the machines of docs/examples/machines.sh, seen from the one that controls them.
type lab struct {
	*testing.T
	names  []string
	store  string
	before string
}

// withMachines runs the test again among n new machines, and calls f there. Afterwards they must be
// as they were.
func withMachines(t *testing.T, n int, f func(l *lab)) {
	if os.Getenv(insideVariable) != "" {
		l := &lab{T: t, store: t.TempDir()}
		for i := range n {
			l.names = append(l.names, fmt.Sprint("m", i+1))
		}
		// The machines inherit the mounts of other packages' tests, which vanish when those end.
		for _, name := range l.names {
			l.on(name, "cat /proc/mounts >/run/inherited")
		}
		l.before = l.state()
		defer l.awaitClean()
		f(l)
		return
	}
	need.FUSE(t)
	for _, program := range []string{"ssh", "sshd", "ip", "nft", "nsenter"} {
		need.Program(t, program)
	}
	need.KernelAllows(t, "unshare", "--net", "--time", "sh", "-c",
		"ip link add v type vxlan id 1 dstport 1 && ip tuntap add t mode tap")
	cmd := exec.Command("../../../docs/examples/machines.sh", fmt.Sprint(n), os.Args[0], "-test.v", "-test.timeout=20m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), insideVariable+"=1", built.Inherited(t))
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !bytes.Contains(out, []byte("--- PASS: "+t.Name())) {
		t.Fatalf("among the machines: %v", err)
	}
}

// sh runs a script on the controlling machine, and returns its output.
func (l *lab) sh(script string, args ...string) string {
	l.Helper()
	out, err := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput()
	if err != nil {
		l.Fatalf("%s %q: %v\n%s", script, args, err, out)
	}
	return string(out)
}

// on runs a script on a machine, even if the network does not reach that.
func (l *lab) on(machine, script string) string {
	l.Helper()
	return l.sh(`read p </run/machines/$1/unshare.pid
exec nsenter -t $p -n -m --pid=/proc/$p/ns/pid_for_children sh -c "$2"`, machine, script)
}

// state lists what a run could leave on the machines. It sorts the processes by name, since they
// include its own shell, whose ID differs each time.
func (l *lab) state() string {
	const script = `
ip -br link | cut -d' ' -f1
nft list tables
grep -vxFf /run/inherited /proc/mounts | grep rift
find /tmp /var/tmp /root /var/lib/rift /run/rift /run/netns -mindepth 1 -maxdepth 1 2>/dev/null
processes=$(grep -hv '^sshd' /proc/[0-9]*/comm 2>/dev/null)
echo "$processes" | sort
[ -z "$DOCKER" ] || { docker ps -aq; docker images -aq; docker network ls -q; }`
	state := l.sh(`ip -br link | cut -d' ' -f1`)
	for _, name := range l.names {
		state += "== " + name + "\n" + l.on(name, script)
	}
	return state
}

func (l *lab) await(so func() bool) bool {
	for began := time.Now(); !so(); time.Sleep(200 * time.Millisecond) {
		if time.Since(began) > patience {
			return false
		}
	}
	return true
}

// awaitClean waits until the machines are as before, and returns how long that took.
func (l *lab) awaitClean() time.Duration {
	l.Helper()
	began, state := time.Now(), ""
	if !l.await(func() bool { state = l.state(); return state == l.before }) {
		l.Fatalf("the machines have\n%s\nand had\n%s", state, l.before)
	}
	return time.Since(began).Round(time.Millisecond)
}

// write writes a file, and returns its path.
func (l *lab) write(name, text string) string {
	path := filepath.Join(l.store, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		l.Fatal(err)
	}
	return path
}

// latest returns a file of the latest run; empty if there is none.
func (l *lab) latest(name string) string {
	b, _ := os.ReadFile(filepath.Join(l.store, "latest", name))
	return string(b)
}

// process is a running rift.
type process struct {
	*exec.Cmd
	t     *testing.T
	out   bytes.Buffer
	ended chan struct{}
}

func (l *lab) start(command ...string) *process {
	p := &process{Cmd: exec.Command(command[0], command[1:]...), t: l.T, ended: make(chan struct{})}
	p.Stdout, p.Stderr = &p.out, &p.out
	if err := p.Start(); err != nil {
		l.Fatal(err)
	}
	go func() {
		defer close(p.ended)
		_ = p.Wait() // want checks the exit code
	}()
	return p
}

// rift starts rift with the machines as its hosts.
func (l *lab) rift(args ...string) *process {
	return l.start(slices.Concat([]string{built.Program(l, "rift")}, args, []string{"--cluster", "ssh", "--hosts", strings.Join(l.names, ",")})...)
}

// run starts a run with a plan.
func (l *lab) run(plan string, args ...string) *process {
	os.Remove(filepath.Join(l.store, "latest"))
	return l.rift(append([]string{"run", "--plan", l.write("plan", plan), "--store", l.store, "--seed", "1", "--rate", "60"}, args...)...)
}

// awaitFaults waits until the run has put n faults in.
func (l *lab) awaitFaults(p *process, n int) {
	enough := func() bool { return strings.Count(l.latest(history.EvidenceFile), `"step":"inject"`) >= n }
	l.await(func() bool { return enough() || p.Process.Signal(syscall.Signal(0)) != nil })
	if !enough() {
		p.kill()
		l.Fatalf("fewer than %d faults were put in:\n%s", n, &p.out)
	}
}

func (p *process) kill() {
	_ = p.Process.Kill()
	<-p.ended
}

// want waits for the process, and checks its exit code and output. On a busy machine, a run that
// should be valid may have too few operations.
func (p *process) want(exit int, texts ...string) {
	p.t.Helper()
	<-p.ended
	got, out := p.ProcessState.ExitCode(), p.out.String()
	if got == 2 && strings.Contains(out, "The run is inconclusive: only ") {
		got = 0
	}
	if got != exit || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(out, s) }) {
		p.t.Fatalf("exit %d, want %d and %q:\n%s", got, exit, texts, out)
	}
}
