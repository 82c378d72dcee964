package syncnet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/sched"
)

func (s *System) repository() string { return filepath.Join(s.dir, "remote.git") }

// Assist creates the repository and serves it on one Unix socket per node. The server runs in the
// harness, since a killed node must not leave the repository locked.
func (s *System) Assist(dir string, all []harness.Node, _ history.Test) (end func() error, err error) {
	if s.dir, err = filepath.Abs(filepath.Join(dir, "git")); err != nil {
		return nil, err
	}
	if err := s.create(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	end = func() error {
		cancel()
		serving.Wait()
		return os.RemoveAll(s.clones())
	}
	s.nodes, s.settling = nil, new(settling)
	for _, n := range all {
		s.nodes = append(s.nodes, n.Name)
		l, err := net.ListenUnix("unix", &net.UnixAddr{Name: socketOf(n)})
		if err != nil {
			return nil, errors.Join(err, end())
		}
		context.AfterFunc(ctx, func() { l.Close() })
		serving.Go(func() {
			for conn, err := l.AcceptUnix(); err == nil; conn, err = l.AcceptUnix() {
				serving.Go(func() { s.serve(ctx, conn, n) })
			}
		})
	}
	return end, nil
}

func socketOf(n harness.Node) string { return n.Data + ".git" }

// clones returns the directory of the root node's clones.
func (s *System) clones() string { return filepath.Join(s.dir, "clones") }

// create creates a repository with the hooks and an empty commit.
func (s *System) create() error {
	if err := os.MkdirAll(filepath.Join(s.repository(), "hooks"), 0o755); err != nil {
		return err
	}
	for name, script := range hooks {
		if err := os.WriteFile(filepath.Join(s.repository(), "hooks", name), []byte(script), 0o755); err != nil {
			return err
		}
	}
	for _, command := range []string{
		"init --bare --template= --initial-branch=main", "config receive.autoGC false", "config pack.window 0", "fast-import --date-format=now",
	} {
		if _, err := s.git(context.Background(), commitHeader("Begin"), strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

// serve handles a node's connection, subject to the node's faults.
func (s *System) serve(ctx context.Context, conn *net.UnixConn, node harness.Node) {
	defer conn.Close()
	if hasFault(node, away) {
		return
	}
	socket, err := conn.File()
	if err != nil {
		return
	}
	defer socket.Close()
	cmd := s.command(ctx, "daemon", "--inetd", "--log-destination=none", "--export-all", "--enable=receive-pack", "--base-path="+s.dir)
	cmd.Stdin, cmd.Stdout = socket, socket
	if hasFault(node, slow) && sched.Sleep(ctx, slowDelay) {
		cmd.Env = append(cmd.Env, "SLOW=1")
	}
	if hasFault(node, rejects) {
		cmd.Env = append(cmd.Env, "REJECTS=1")
	}
	_ = cmd.Run() // the node logs what went wrong
}

// command returns a git command that ignores the user's configuration. Canceling it also stops its
// children.
func (s *System) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Env = s.repository(), []string{"PATH=" + os.Getenv("PATH")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd
}

// commitHeader starts a commit by the root node, for git fast-import.
func commitHeader(message string) string {
	return fmt.Sprintf("commit refs/heads/main\ncommitter root <> now\ndata %d\n%s\n", len(message), message)
}

// git runs a command in the repository. Clients do not use package gitrepo, which is under test.
func (s *System) git(ctx context.Context, input string, args ...string) (string, error) {
	cmd := s.command(ctx, append([]string{"--git-dir=."}, args...)...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
