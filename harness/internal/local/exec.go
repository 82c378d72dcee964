//go:build linux

package local

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"syscall"
	"time"

	"rift/harness/internal/host"
	"rift/nemesis/vdso"
)

var _ host.Executor = (*Hosts)(nil)

// Exec runs a command in a running node's sandbox, as the node's user.
func (l *Hosts) Exec(ctx context.Context, node string, command, env []string) ([]byte, error) {
	l.mu.Lock()
	n, err := l.node(node)
	if err == nil && !n.process.runs() {
		err = fmt.Errorf("%s is not running", node)
	}
	l.mu.Unlock()
	if err != nil {
		return nil, err
	}
	var cmd *exec.Cmd
	var printed bytes.Buffer
	err = n.sandbox.Do(func() error { // the program is looked up among the node's files
		cmd = exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Env = slices.Concat([]string{"PATH=" + os.Getenv("PATH")}, n.launch.Env, env)
		cmd.Stdout, cmd.Stderr = &printed, &printed
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: credential(n.owner)}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
		cmd.WaitDelay = time.Second
		return cmd.Start()
	})
	if err != nil {
		return nil, err
	}
	_ = vdso.AwaitEnd(cmd.Process.Pid) // a clock fault may stop it, which Wait mistakes for an exit
	if err := cmd.Wait(); err != nil {
		return printed.Bytes(), host.Output(err, printed.Bytes())
	}
	return printed.Bytes(), nil
}

// ownerOf looks up a user of this machine. An empty name is root.
func ownerOf(name string) (host.Owner, error) {
	if name == "" || name == "root" {
		return host.Owner{}, nil
	}
	u, err := user.Lookup(name)
	if err != nil {
		u, err = user.LookupId(name)
	}
	if err != nil {
		return host.Owner{}, fmt.Errorf("unknown user %s: create it on this machine, or use --cluster docker", name)
	}
	uid, wrongUID := strconv.Atoi(u.Uid)
	gid, wrongGID := strconv.Atoi(u.Gid)
	if wrongUID != nil || wrongGID != nil {
		return host.Owner{}, fmt.Errorf("user %s has non-numeric IDs %q and %q", name, u.Uid, u.Gid)
	}
	return host.Owner{UID: uid, GID: gid}, nil
}

// credential returns what a process of the owner is started with; nil for root.
func credential(o host.Owner) *syscall.Credential {
	if o == (host.Owner{}) {
		return nil
	}
	return &syscall.Credential{Uid: uint32(o.UID), Gid: uint32(o.GID)}
}
