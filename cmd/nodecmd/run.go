// Package nodecmd implements the node command, which runs one reference node. `node ...` and
// `rift node ...` both call it.
package nodecmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"rift/node"
)

// Run runs a node, or the subcommand that args name, until ctx ends or the node fails. It returns
// the exit code: 0, or 1 after printing an error.
func Run(ctx context.Context, host node.Host, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 {
		if args[0] == "gateway" {
			return gatewayTool(ctx, stderr).runTool(host, args, stdout, stderr)
		}
		if args[0] == "init" {
			return initTool(ctx).runTool(host, args, stdout, stderr)
		}
		if t, ok := tools[args[0]]; ok {
			return t().runTool(host, args, stdout, stderr)
		}
	}
	c, err := parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(stdout, withCommandName(help()))
		return 0
	case err != nil:
		fmt.Fprintf(stderr, "node: %s\nRun '%s -help' for the flags.\n", strings.ReplaceAll(err.Error(), "\n", "\nnode: "), commandName())
		return 1
	case c.version:
		fmt.Fprintln(stdout, "node", c.config.Version)
		return 0
	}
	before := runtime.NumGoroutine()
	logger := c.logger(stderr)
	n, err := node.Start(c.config, host, logger)
	if err != nil {
		fmt.Fprintf(stderr, "node: %v\n", err)
		return 1
	}
	code, event := 0, "stop"
	select {
	case <-ctx.Done():
	case err := <-n.Failed():
		fmt.Fprintf(stderr, "node: %v\n", err)
		code, event = 1, "fail" // Raft may leave goroutines behind if its log has failed
	}
	if err := n.Shutdown(); err != nil {
		logger.Warn("did not stop cleanly", "error", err)
	}
	if c.config.Trace {
		logger.Info("trace", "node", c.config.ID, "event", event, "left", leakedGoroutines(before))
	}
	return code
}

// leakedGoroutines returns how many more goroutines there are than before the node started, after
// giving them a moment to exit. It counts polls, not time, since the process may be paused.
func leakedGoroutines(before int) int {
	const polls = 200
	every := time.NewTicker(10 * time.Millisecond)
	defer every.Stop()
	for i := 0; i < polls && runtime.NumGoroutine() > before; i++ {
		<-every.C
	}
	return max(0, runtime.NumGoroutine()-before)
}

// version returns the module version and the commit that the binary was built from.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	v := info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 && !strings.Contains(v, s.Value[:12]) {
			v += " " + s.Value[:12]
		}
	}
	return v
}
