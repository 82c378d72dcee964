// Package reexec runs a rift command in another process when this one cannot reach the nodes: in a
// container next to them, or as root in a user namespace.
package reexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/remote/sidecar"
)

// ErrNowhere means that this machine can run nodes neither in Docker nor in network namespaces.
var ErrNowhere = errors.New("cannot run nodes on this machine")

// A Command is a rift command line that needs to reach the nodes of a cluster.
type Command struct {
	Args     []string
	Out, Err io.Writer
	// Output, if not nil, gets the other process's standard output, instead of the user.
	Output io.Writer
	// Run runs a command line in this process and returns its exit code.
	Run func(ctx context.Context, args []string) (exit int)
}

// Do runs the command in another process if this one cannot reach the cluster's nodes. It reports
// whether it did, and the exit code. For the cluster auto, it prefers Docker if that responds.
func (c Command) Do(ctx context.Context, cluster string) (exit int, done bool, err error) {
	if sidecar.Inside() || cluster == history.Kubernetes {
		return 0, false, nil
	}
	if cluster == harness.SSH {
		return c.withRelay(ctx)
	}
	unreachable := false // Docker responds, but its containers are unreachable
	if cluster != "local" {
		noEngine, exit, done, err := c.on("docker").nextToNodes(ctx)
		if done || noEngine == nil && err == nil || cluster == "docker" {
			return exit, done, err
		}
		c.mentionEngine(noEngine)
		if err != nil && !errors.Is(err, harness.ErrNoAgent) {
			return 0, false, err
		}
		if unreachable = err != nil; unreachable {
			fmt.Fprintf(c.Err, "rift: not using Docker: %v\n", err)
		}
	}
	if harness.LocalAble() == nil {
		if unreachable { // auto would choose Docker
			exit = c.Run(ctx, c.on("local").Args)
		}
		return exit, unreachable, nil
	}
	return c.inUserNamespace(ctx, cluster)
}

// Nowhere reports whether [Command.Do] would return [ErrNowhere] for the cluster auto.
func Nowhere(ctx context.Context) bool {
	if harness.LocalAble() == nil || HasDocker(ctx) {
		return false
	}
	_, err := FindEnclosure(ctx)
	return err != nil
}

// HasDocker reports whether a container engine responds.
func HasDocker(ctx context.Context) bool {
	engine, err := harness.DockerEngine(ctx)
	if err == nil {
		engine.Close()
	}
	return err == nil
}

// on returns the command with --cluster appended, which overrides any earlier one.
func (c Command) on(cluster string) Command {
	c.Args = slices.Concat(c.Args, []string{"--cluster", cluster})
	return c
}

// NextToNodes runs the command in a container next to the nodes, if a container engine responds but
// this process cannot inject faults into its containers. It reports whether it did, and the exit
// code.
func (c Command) NextToNodes(ctx context.Context) (exit int, done bool, err error) {
	noEngine, exit, done, err := c.nextToNodes(ctx)
	c.mentionEngine(noEngine)
	return exit, done, err
}

// mentionEngine reports why the command does without Docker, if the user has named an engine.
func (c Command) mentionEngine(noEngine error) {
	if errors.Is(noEngine, harness.ErrNamedEngine) {
		fmt.Fprintf(c.Err, "rift: not using Docker: %v\n", noEngine)
	}
}

// columnsVariable passes the width of the user's terminal to a rift in a container.
const columnsVariable = "RIFT_COLUMNS"

// InheritedColumns returns the width of the user's terminal if this process was started by
// [Command.NextToNodes], and otherwise 0. Child processes do not inherit it.
func InheritedColumns() int {
	columns, _ := strconv.Atoi(os.Getenv(columnsVariable)) // 0 if unset
	os.Unsetenv(columnsVariable)
	return columns
}

// nextToNodes is like NextToNodes, but also returns why no engine can be used.
func (c Command) nextToNodes(ctx context.Context) (noEngine error, exit int, done bool, err error) {
	engine, err := harness.DockerEngine(ctx)
	if err != nil {
		return err, 0, false, nil // the caller does without Docker, or retries and reports the error
	}
	defer engine.Close()
	why, err := harness.Apart(ctx, engine)
	if err != nil || why == "" {
		return nil, 0, false, err
	}
	fmt.Fprintf(c.Err, "running in a container next to the nodes, because %s\n", why)
	// Only the inner process knows which lines are commands, so it has to wrap its own output.
	_ = os.Setenv(columnsVariable, strconv.Itoa(terminal.Columns(c.Out))) // the name is valid
	defer os.Unsetenv(columnsVariable)
	exit, err = harness.Beside(ctx, engine, c.Args, sidecar.Side{Output: cmp.Or(c.Output, terminal.Unfolded(c.Out)), Errors: c.Err})
	return nil, exit, err == nil, err
}
