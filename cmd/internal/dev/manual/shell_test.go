package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/need"
)

const (
	// patience is how long a command may take to finish.
	patience = 10 * time.Minute
	// stopTime is how long a command may take to exit after SIGTERM, on a busy machine.
	stopTime = 20 * time.Second
)

// A shell is a reader's terminal, in a scratch directory that has a clone's docs and bin. Exported
// and assigned variables last from one command to the next.
type shell struct {
	dir    string
	logs   string // a directory for the commands' output
	env    []string
	prefix []string // the command that starts bash
}

func newShell(t *testing.T) *shell {
	sh := &shell{dir: t.TempDir(), logs: t.TempDir()}
	sh.env = append(os.Environ(),
		"PATH="+filepath.Join(sh.dir, "bin")+":"+os.Getenv("PATH"),
		"DESTDIR="+t.TempDir(), // for make install
		"MAKEFLAGS=",           // those of make test, such as BIN=DIR, are not the reader's
	)
	docs, err := filepath.Abs(filepath.Join(repository, "docs"))
	must(t, err)
	must(t, os.CopyFS(filepath.Join(sh.dir, "docs"), os.DirFS(docs)))
	must(t, os.Symlink(built.Dir(t), filepath.Join(sh.dir, "bin")))
	return sh
}

// clone adds the sources to the directory, and gives it its own copy of the build, so that make
// leaves the repository alone. It does nothing the second time.
func (sh *shell) clone(t *testing.T) {
	root, err := filepath.Abs(repository)
	must(t, err)
	sh.env = append(sh.env, "REPOSITORY="+root)
	sh.run(t, `[ -L bin ] || exit 0
		# Other tests write ignored files meanwhile.
		git -C "$REPOSITORY" ls-files -coz --exclude-standard ':!docs' | tar -C "$REPOSITORY" -c --ignore-failed-read --null -T - | tar -x
		built=$(readlink bin) && rm bin && cp -a "$built/." bin`)
}

// isolate moves the shell into a network namespace with only a loopback interface. There, the
// ports in the manual are free, and lead to no server but the page's own.
func (sh *shell) isolate(t *testing.T) {
	need.Root(t, "creating a network namespace")
	holder := sh.start(t, `exec unshare --net sh -c 'ip link set lo up && echo $$ && exec sleep infinity'`)
	if !holder.await(t, func() bool { return strings.HasSuffix(holder.output(t), "\n") }) {
		t.Fatalf("create a network namespace: %s", holder.output(t))
	}
	sh.prefix = []string{"nsenter", "--net", "--target", strings.TrimSpace(holder.output(t))}
}

// A process is a command that a shell has started.
type process struct {
	command string
	cmd     *exec.Cmd
	log     string
	exited  chan struct{}
}

// start starts a command. If it is still running at the end of the test, it is stopped.
func (sh *shell) start(t *testing.T, command string) *process {
	log, err := os.CreateTemp(sh.logs, "")
	must(t, err)
	defer log.Close()
	// With a trap for SIGTERM, bash waits for the command and passes its exit code on.
	script := "set -a -o pipefail; trap : TERM; trap 'env -0 >\"$0.env\"' EXIT\n" + command
	args := append(append([]string{}, sh.prefix...), "bash", "-c", script, log.Name())
	p := &process{command, exec.Command(args[0], args[1:]...), log.Name(), make(chan struct{})}
	p.cmd.Dir, p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = sh.dir, sh.env, log, log
	p.cmd.Stdin = strings.NewReader("the password that the reader types\n")
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, p.cmd.Start())
	go func() {
		_ = p.cmd.Wait() // the exit code is in ProcessState
		close(p.exited)
	}()
	t.Cleanup(func() { p.stop(t) })
	return p
}

// wait waits for a command to exit, keeps its variables, and returns its exit code.
func (sh *shell) wait(t *testing.T, p *process) int {
	p.await(t, func() bool { return false })
	if env, err := os.ReadFile(p.log + ".env"); err == nil {
		sh.env = strings.Split(strings.TrimSuffix(string(env), "\x00"), "\x00")
	}
	return p.cmd.ProcessState.ExitCode()
}

// run runs a script that must succeed, and returns its output.
func (sh *shell) run(t *testing.T, script string) string {
	t.Helper()
	p := sh.start(t, "set -e\n"+script)
	if exit := sh.wait(t, p); exit != 0 {
		t.Fatalf("%s\nexit code %d:\n%s", script, exit, p.output(t))
	}
	return p.output(t)
}

func (p *process) output(t *testing.T) string { return read(t, p.log) }

// await waits until done returns true, and reports whether that was before the command exited.
func (p *process) await(t *testing.T, done func() bool) bool {
	t.Helper()
	timeout := time.After(patience)
	for !done() {
		select {
		case <-p.exited:
			return false
		case <-timeout:
			t.Fatalf("%s\nis stuck after %s:\n%s", p.command, patience, p.output(t))
		case <-time.After(100 * time.Millisecond):
		}
	}
	return true
}

// stop sends SIGTERM to a command that is still running, and fails the test unless it exits soon.
func (p *process) stop(t *testing.T) {
	t.Helper()
	select {
	case <-p.exited:
		return
	default:
	}
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGTERM) // it may just have exited
	select {
	case <-p.exited:
	case <-time.After(stopTime):
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
		<-p.exited
		t.Errorf("%s\nstill runs %s after SIGTERM:\n%s", p.command, stopTime, p.output(t))
	}
}
