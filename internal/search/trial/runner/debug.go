package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/base/scratch"
	"rift/internal/debugger"
	"rift/internal/search/trial/runspec"
)

// Debug opens gdb on a node of a replay, where a stop says. args are further arguments for gdb.
// When that exits, Debug lets the replay end, and returns an error if it differs from the run.
func (r Runner) Debug(ctx context.Context, s runspec.Spec, run *history.Run, stop native.Stop, args []string) error {
	gdb, err := exec.LookPath("gdb")
	if err != nil {
		return usage.Errorf("--debug needs gdb, which is not in $PATH; install it, or use --stop-at for core files")
	}
	if stop.Dir, err = scratch.Dir(); err != nil { // only this user may enter it
		return err
	}
	defer os.RemoveAll(stop.Dir)
	stop.ForDebugger = true
	out, libraries, err := r.runUntil(ctx, s, run, stop)
	if err != nil {
		return err
	}
	if out.Debuggee == nil {
		return usage.Errorf("%s is not running at %.6f s; choose another time with --stop-at, or another node with --debug=NODE", stop.Node, out.StoppedAt.Seconds())
	}
	r.Snapshots, r.HasSiblings = new(native.Snapshots), true
	defer r.Snapshots.Close()
	session, err := debugger.Open(ctx, *out.Debuggee, r.Quiet().replayer(s, run, *out.Debuggee))
	if err != nil {
		return err
	}
	defer session.Close()
	fmt.Fprintf(r.Out, "%s stands at %.6f s, and so does the whole cluster; reverse-continue goes back to a breakpoint or a watchpoint\n", stop.Node, session.Time.Seconds())
	core, socket := out.Cores[0], filepath.Join(stop.Dir, "socket")
	cmd := exec.CommandContext(ctx, gdb, slices.Concat([]string{
		"-q", "-iex", "set sysroot " + cmp.Or(core.Root, libraries, "/"),
		"-iex", "set remotetimeout unlimited", // going back may take as long as a replay
		"-ex", "target remote " + socket,
	}, args, []string{core.Program})...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, r.Out, r.Err
	if err := serveGDB(cmd, socket, session); err != nil {
		return err
	}
	fmt.Fprintln(r.Out, "running the replay to its end")
	if err := session.Finish(); err != nil {
		return err
	}
	fmt.Fprintln(r.Out, "the replay was byte-identical to the run")
	return nil
}

// replayer returns the function that replays a run under a debugger.
func (r Runner) replayer(s runspec.Spec, run *history.Run, target debugger.Target) debugger.Replay {
	s.Test.Cluster = history.Simulated
	return func(ctx context.Context, from uint64, ask func(debugger.Pause) debugger.Order) error {
		dir, err := ScratchDir()
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if _, err := r.simulateNative(ctx, s, dir, func(j *native.Job) { j.Debug, j.FromTurn, j.OnPause = &target, from, ask }); err != nil {
			return err
		}
		difference, err := Compare(run, dir)
		if difference != "" {
			return fmt.Errorf("the replay differs from the run at %s", difference)
		}
		return err
	}
}

// serveGDB runs gdb, and serves its one connection to a socket.
func serveGDB(gdb *exec.Cmd, socket string, s *debugger.Session) error {
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return fmt.Errorf("listen for gdb: %w", err)
	}
	defer listener.Close()
	if err := gdb.Start(); err != nil {
		return err
	}
	signal.Ignore(os.Interrupt) // Ctrl-C is for gdb's prompt
	defer signal.Reset(os.Interrupt)
	exited := make(chan error, 1)
	go func() {
		exited <- gdb.Wait()
		listener.Close()
	}()
	conn, err := listener.Accept()
	if err != nil {
		return errors.Join(errors.New("gdb exited before it connected"), <-exited)
	}
	err = debugger.Serve(conn, s)
	conn.Close()
	<-exited // it has printed its own errors
	return err
}
