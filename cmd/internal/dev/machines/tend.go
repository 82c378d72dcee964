//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// manyBystanders is enough processes to use the PIDs that containers get in the engine's PID
// namespace.
const manyBystanders = 1500

// troubleFile is the file that lists signals to bystanders.
const troubleFile = "bystanders.txt"

// watch is a command that runs next to bystanders: processes that it must not touch.
type watch struct {
	Command    []string
	User       *syscall.Credential
	Bystanders int
	Root       string // the command's root directory; empty for the machine's
}

// tendApart runs a command in a new PID namespace.
func tendApart(w watch) (exit int, err error) {
	cmd, err := tendCommand(w)
	if err != nil {
		return 0, err
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	err = cmd.Run()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok && ended.Exited() {
		return ended.ExitCode(), nil
	}
	return 0, err
}

func tendCommand(w watch) (*exec.Cmd, error) {
	text, err := json.Marshal(w)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self, stageTend, string(text))
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNS}
	return cmd, nil
}

// tend is the first process of a PID namespace, whose /proc it mounts.
func tend(args []string) (exit int, err error) {
	w, err := readArgument[watch](args)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(mount("", "/proc", "", unix.MS_PRIVATE), mount("proc", "/proc", "proc", 0)); err != nil {
		return 0, err
	}
	return w.run()
}

// run runs the command, and returns its exit code. It also reaps orphans. It records each bystander
// that is stopped, continued or killed meanwhile, which the kernel reports to their parent.
func (w watch) run() (exit int, err error) {
	bystanders := make(map[int]bool)
	for range w.Bystanders {
		p, err := start([]string{"sleep", "infinity"}, nil, "")
		if err != nil {
			return 0, err
		}
		bystanders[p] = true
	}
	command, err := start(w.Command, w.User, w.Root)
	if err != nil {
		return 0, err
	}
	var trouble []string
	for ended := false; !ended || len(bystanders) > 0; {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, unix.WUNTRACED|unix.WCONTINUED, nil)
		over := status.Exited() || status.Signaled()
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return 0, fmt.Errorf("wait for processes: %w", err)
		case bystanders[pid]:
			if !ended || over && status.Signal() != farewell {
				trouble = append(trouble, fmt.Sprintf("process %d %s", pid, became(status)))
			}
			if over {
				delete(bystanders, pid)
			}
		case pid == command && over:
			ended, exit = true, exitCode(status)
			for p := range bystanders {
				_ = unix.Kill(p, farewell) // an error means that it has just ended
				_ = unix.Kill(p, unix.SIGCONT)
			}
		}
	}
	return exit, os.WriteFile(filepath.Join(machineDir, troubleFile), []byte(strings.Join(trouble, "\n")), 0o600)
}

// farewell is the signal that ends the bystanders after the command. If the command has just killed
// a bystander, that ends by the first signal, which shows what the command did.
const farewell = unix.SIGUSR1

// exitCode returns a process's exit code, as a shell does.
func exitCode(s unix.WaitStatus) int {
	if s.Signaled() {
		return 128 + int(s.Signal())
	}
	return s.ExitStatus()
}

func became(s unix.WaitStatus) string {
	switch {
	case s.Stopped():
		return "was stopped"
	case s.Continued():
		return "was continued"
	case s.Signaled():
		return "was ended: " + s.Signal().String()
	}
	return "ended"
}

// start starts a program without waiting for it.
func start(command []string, user *syscall.Credential, root string) (pid int, err error) {
	path, err := exec.LookPath(command[0])
	if err != nil {
		return 0, err
	}
	p, err := os.StartProcess(path, command, &os.ProcAttr{
		Dir: homeDir, Env: environment(user), Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys: &syscall.SysProcAttr{Credential: user, Chroot: root},
	})
	if err != nil {
		return 0, fmt.Errorf("start %s: %w", command[0], err)
	}
	pid = p.Pid // which Release forgets
	return pid, p.Release()
}

// environment returns the environment of a user of the machine, without variables of this program's
// caller.
func environment(user *syscall.Credential) []string {
	name := "root"
	if user != nil {
		name = userName
	}
	var engine []string
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		engine = []string{"DOCKER_HOST=" + host}
	}
	return append(engine,
		"PATH="+os.Getenv("PATH"), "HOME="+homeDir, "TMPDIR="+homeDir, "USER="+name, "LOGNAME="+name,
		"TERM="+os.Getenv("TERM"), "LANG=C.UTF-8",
	)
}
