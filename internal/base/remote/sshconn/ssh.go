package sshconn

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"rift/internal/base/remote"
)

//go:embed start.sh
var startScript string

// startCommand returns the script as one command for a login shell.
func startCommand() string {
	lines := slices.DeleteFunc(strings.Split(startScript, "\n"), func(line string) bool {
		return line == "" || line[0] == '#'
	})
	return "sh -c '" + strings.Join(lines, "; ") + "'"
}

// session is a running ssh command.
type session struct {
	remote.Pipes
	cmd    *exec.Cmd
	stderr bytes.Buffer
	closed sync.Once
}

// dialSSH starts an agent on a machine.
func dialSSH(ctx context.Context, name string) (_ io.ReadWriteCloser, addr netip.Addr, err error) {
	s, err := startSSH(name)
	if err != nil {
		return nil, addr, err
	}
	defer context.AfterFunc(ctx, func() { s.Close() })()
	if addr, err = s.startAgent(); err != nil {
		return nil, addr, cmp.Or(ctx.Err(), s.explain(err))
	}
	return s, addr, nil
}

func startSSH(name string) (*session, error) {
	args := []string{"-T", "-a", "-x", "-oBatchMode=yes", "-oClearAllForwardings=yes", "-oRemoteCommand=none", "-oServerAliveInterval=5"}
	if config := os.Getenv(configVariable); config != "" {
		args = append(args, "-F", config)
	}
	stdin, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	in, stdout, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, out.Close())
	}
	defer stdout.Close()
	s := &session{Pipes: remote.Pipes{In: in, Out: out}, cmd: exec.Command("ssh", append(args, "--", name, startCommand())...)}
	s.cmd.Stdin, s.cmd.Stdout, s.cmd.Stderr = stdin, stdout, &s.stderr
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // after Ctrl-C, the harness still heals
	s.cmd.WaitDelay = time.Second                           // a ControlMaster may keep stderr open
	if err := s.cmd.Start(); err != nil {
		return nil, errors.Join(err, s.Pipes.Close())
	}
	return s, nil
}

// startAgent is the other side of start.sh.
func (s *session) startAgent() (addr netip.Addr, err error) {
	lines := bufio.NewScanner(s.In) // it cannot read too far: the agent does not speak first
	_ = s.In.SetReadDeadline(time.Now().Add(connectTime))
	greeting, err := scanTo(lines, "rift-machine ")
	if err != nil {
		return addr, err
	}
	_ = s.In.SetReadDeadline(time.Time{})
	var system, processor, address, installed string
	if _, err := fmt.Sscan(greeting, &system, &processor, &address, &installed); err != nil {
		return addr, fmt.Errorf("read the greeting %q: %w", greeting, err)
	}
	arch := cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[processor], processor)
	if theirs, ours := strings.ToLower(system)+"/"+arch, runtime.GOOS+"/"+runtime.GOARCH; theirs != ours {
		return addr, fmt.Errorf("the machine is %s, but this rift is built for %s", theirs, ours)
	}
	if err := s.sendProgram(installed); err != nil {
		return addr, fmt.Errorf("copy rift: %w", err)
	}
	addr, _ = netip.ParseAddr(address) // reported later if it is needed
	_, err = scanTo(lines, "rift-ready")
	return addr, err
}

// scanTo returns the rest of the next line with a marker. A login may print other text before it.
func scanTo(lines *bufio.Scanner, marker string) (string, error) {
	for lines.Scan() {
		if _, rest, ok := strings.Cut(lines.Text(), marker); ok {
			return rest, nil
		}
	}
	if errors.Is(lines.Err(), os.ErrDeadlineExceeded) {
		return "", fmt.Errorf("ssh got no response within %v", connectTime)
	}
	return "", cmp.Or(lines.Err(), errors.New("ssh exited"))
}

// self is this program, even if its file has been replaced.
const self = "/proc/self/exe"

// ownSum returns the SHA-256 of this program; empty if it cannot be read.
var ownSum = sync.OnceValue(func() string {
	b, err := os.ReadFile(self)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(b))
})

// sendProgram sends this program, unless the machine has one installed with the same SHA-256.
func (s *session) sendProgram(installed string) error {
	if installed != "-" && installed == ownSum() {
		_, err := fmt.Fprintln(s.Out, 0)
		return err
	}
	f, err := os.Open(self)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	_, err = io.Copy(s.Out, io.MultiReader(strings.NewReader(fmt.Sprintln(info.Size())), f))
	return err
}

// Close waits briefly for ssh to exit, which it does once the script has removed the agent.
func (s *session) Close() error {
	const patience = 5 * time.Second
	s.closed.Do(func() {
		s.Pipes.Close()
		defer time.AfterFunc(patience, func() { _ = s.cmd.Process.Kill() }).Stop()
		_ = s.cmd.Wait() // the agent has reported its errors itself
	})
	return nil
}

// explain closes the session, and adds the output of ssh and the machine to an error.
func (s *session) explain(err error) error {
	s.Close()
	if printed := strings.Join(strings.Fields(s.stderr.String()), " "); printed != "" {
		return fmt.Errorf("%w: %s", err, printed)
	}
	return err
}
