package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"rift/internal/base/atomicfile"
	"rift/internal/base/sched"
)

// readyPause is how often a starting node is asked whether it is ready.
const readyPause = 50 * time.Millisecond

// A launch is a node that was started, with its process.
type launch struct {
	replica
	command *exec.Cmd
	process *process
	logged  int64 // size of the log before the start
}

// nodeCommand is the first argument that makes rift a node.
const nodeCommand = "node"

// start starts the node in a new session, so that it outlives this program and its terminal, and
// does not receive Ctrl-C.
func (r replica) start(program string, flags []string) (*launch, error) {
	if err := atomicfile.MkdirAll(r.dir, 0o755); err != nil {
		return nil, fmt.Errorf("create the node's directory: %w", err)
	}
	log, err := os.OpenFile(r.logFile(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	defer log.Close()
	info, err := log.Stat()
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	var args []string
	if filepath.Base(program) == riftName {
		args = []string{nodeCommand}
	}
	if r.gateway {
		args = append(append(args, gatewayCommand, "-id", r.alias, "-haddr", r.http), flags...)
	} else {
		args = append(args, "-id", r.alias, "-haddr", r.http, "-raddr", r.rpc)
		args = append(append(args, flags...), r.data())
	}
	l := &launch{replica: r, logged: info.Size(), command: exec.Command(program, args...)}
	l.command.Dir = r.dir
	l.command.Stdout, l.command.Stderr = log, log
	l.command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := l.command.Start(); err != nil {
		return nil, err
	}
	if l.process, err = openProcess(l.command.Process.Pid); err == nil {
		err = writePID(r.pidFile(), l.process.pid)
	}
	if err != nil {
		_ = l.command.Process.Kill()
		_ = l.command.Wait()
		return nil, err
	}
	return l, nil
}

// await calls ready until it succeeds, or the node exits. The error has the reason, and a line of
// the log.
func (l *launch) await(ctx context.Context, ready func() error) error {
	defer l.process.close()
	reason := errors.New("the node has not been probed yet")
	for {
		if l.process.ended() {
			_ = l.command.Wait() // the result is in ProcessState
			_ = os.Remove(l.pidFile())
			return fmt.Errorf("%s: the node exited (%s)%s", l.alias, l.command.ProcessState, l.logExcerpt())
		}
		err := ready()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			when := "in time"
			if errors.Is(ctx.Err(), context.Canceled) {
				when = "when start was interrupted"
			}
			return fmt.Errorf("%s: not ready %s, but process %d is still running: %w%s", l.alias, when, l.process.pid, reason, l.logExcerpt())
		}
		reason = err
		sched.Sleep(ctx, readyPause)
	}
}

// logLines match the lines of a log that may explain a failure, the most telling ones first.
var logLines = []*regexp.Regexp{
	regexp.MustCompile(`^(?:panic|fatal error|node): `), // why the node exited
	regexp.MustCompile(`level=ERROR|"level":"ERROR"|"could not join yet"`),
	regexp.MustCompile(`level=WARN|"level":"WARN"`),
	regexp.MustCompile(`\S`),
}

const (
	maxLog  = 4 << 20 // max bytes of a log to search for errors
	maxLine = 500     // max bytes of a log line to show
)

// logExcerpt returns the most telling line that the node has logged since its start. Of several
// such lines, it returns the last.
func (l *launch) logExcerpt() string {
	f, err := os.Open(l.logFile())
	if err != nil {
		return ""
	}
	defer f.Close()
	before, err := io.ReadAll(io.LimitReader(f, l.logged)) // to count the lines
	if err != nil {
		return ""
	}
	since, err := io.ReadAll(io.LimitReader(f, maxLog))
	if err != nil {
		return ""
	}
	first := strings.Count(string(before), "\n") + 1
	lines := strings.Split(string(since), "\n")
	for _, pattern := range logLines {
		for i, line := range slices.Backward(lines) {
			if pattern.MatchString(line) {
				return fmt.Sprintf("\n  %s:%d: %s", l.logFile(), first+i, line[:min(len(line), maxLine)])
			}
		}
	}
	return fmt.Sprintf("\n  %s has no new lines", l.logFile())
}

// checkAddresses returns an error if the node could not listen at one of its addresses. The error
// has the name of the field, which the one in the node's log would not have.
func (r replica) checkAddresses() error {
	for _, a := range []struct{ field, address string }{{"http_address", r.http}, {"rpc_address", r.rpc}} {
		if a.address == "" { // a gateway has only one
			continue
		}
		listener, err := net.Listen("tcp", a.address)
		if err != nil {
			return fmt.Errorf("%s: %s: %w", r.alias, a.field, err)
		}
		listener.Close()
	}
	return nil
}
