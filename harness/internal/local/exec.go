//go:build linux

package local

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"rift/harness/internal/bridge"
	"rift/harness/internal/host"
	"rift/nemesis/netspace"
	"rift/nemesis/vdso"
)

var _ host.Executor = (*Hosts)(nil)

// Exec carries out a command in the network namespace of a running node, as its user.
func (l *Hosts) Exec(ctx context.Context, node string, command, env []string) ([]byte, error) {
	l.mu.Lock()
	n, err := l.node(node)
	if err == nil && !n.process.runs() {
		err = fmt.Errorf("%s does not run", node)
	}
	l.mu.Unlock()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = filepath.Dir(n.Data)
	cmd.Env = slices.Concat([]string{"PATH=" + os.Getenv("PATH")}, n.launch.Env, env)
	var printed bytes.Buffer
	cmd.Stdout, cmd.Stderr = &printed, &printed
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: credential(n.owner)}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	if err := netspace.Inside(netspace.Path(bridge.Namespace(l.tag, node)), cmd.Start); err != nil {
		return nil, err
	}
	_ = vdso.AwaitEnd(cmd.Process.Pid) // the clock fault may stop it, which Wait takes for its end
	if err := cmd.Wait(); err != nil {
		return printed.Bytes(), host.Output(err, printed.Bytes())
	}
	return printed.Bytes(), nil
}
