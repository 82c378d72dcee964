// Package riftcmd is the rift command as a library. A program that calls [Main] has all of rift's
// subcommands, and can add its own systems, workloads, faults and checkers:
//
//	func main() {
//		riftcmd.Main(
//			riftcmd.System(newStore),
//			riftcmd.Workload(transfers),
//		)
//	}
//
// Additions work like the built-in ones: flags select them by name, and `rift list` shows them.
// Name the binary rift, because the commands in its reports begin with that name.
// See docs/examples/tickets for a complete program.
package riftcmd

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/resultcmd"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/command/setupcmd"
	"rift/cmd/internal/early"
	"rift/cmd/internal/program/emulator"
	"rift/cmd/internal/program/reexec"
	"rift/cmd/nodecmd"
	"rift/harness"
	"rift/harness/system"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/shell"
	"rift/internal/base/remote/sidecar"
	"rift/internal/gitsync/corenode"
	"rift/internal/objectstore"
	"rift/internal/objectstore/control"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
)

// Main registers the additions, runs the command in os.Args, and exits. It never returns.
//
// Rift re-executes its own binary for nodes, agents and workers, so the program must do nothing
// else before it calls Main.
func Main(additions ...Addition) {
	shell.Started(os.Args[0])
	if len(os.Args) > 1 && os.Args[1] == nodecmd.Word {
		nodecmd.Main(os.Args[2:])
	}
	if len(os.Args) > 1 && os.Args[1] == corenode.Command {
		corenode.Main(os.Args[2:], nodecmd.Main)
	}
	if len(os.Args) > 1 && os.Args[1] == control.Word {
		fmt.Fprintln(os.Stderr, "rift:", objectstore.Main(os.Args[2:]))
		os.Exit(command.ExitFailed)
	}
	if len(os.Args) == 2 && os.Args[1] == emulator.InitWord {
		fmt.Fprintln(os.Stderr, "rift:", emulator.Init())
		os.Exit(command.ExitFailed)
	}
	// When it panics or runs out of memory, the Go runtime exits with 2, which means unknown here.
	// This makes it abort with a signal instead.
	debug.SetTraceback("crash")
	system.NodeWord = nodecmd.Word
	if err := add(additions); err != nil {
		fmt.Fprintln(os.Stderr, "rift:", strings.ReplaceAll(err.Error(), "\n", "\nrift: "))
		os.Exit(command.ExitFailed)
	}
	if len(os.Args) == 2 && os.Args[1] == runner.GuestWord {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		setupcmd.Guest(ctx)
		stop()
		os.Exit(0)
	}
	signal.Ignore(syscall.SIGPIPE) // a closed pipe must not prevent healing
	interrupt.Program{
		Name: "rift", Signals: []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}, Forced: command.ExitFailed, Stopping: announceStop,
	}.Run(func(ctx context.Context) int { return root.Run(ctx, os.Args[1:], command.Stdout(), command.Stderr()) })
}

// announceStop explains why rift does not exit immediately after a signal.
func announceStop(limit time.Duration) {
	if limit <= interrupt.Grace || !hasRun(os.Args[1:]) {
		return
	}
	doing := "saving the results so far"
	if limit >= interrupt.CleanupTime {
		doing = "healing faults and checking the history so far"
	}
	fmt.Fprintf(os.Stderr, "rift: stopping: %s; press Ctrl-C again to exit now\n", doing)
}

// hasRun reports whether this process should announce that a run is stopping. Servers have no run,
// and a re-executed rift leaves that to its parent.
func hasRun(args []string) bool {
	words := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
	quiet := []string{reexec.EnclosedCommand, resultcmd.ServeName, harness.AgentCommand, trial.WorkerCommand}
	return !sidecar.Inside() && !emulator.Inside() && (len(words) == 0 || !slices.Contains(quiet, words[0]))
}

func init() { early.End() }
