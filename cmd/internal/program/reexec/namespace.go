package reexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"

	"rift/harness"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/host/remedy"
	"rift/internal/base/host/userns"
	"rift/internal/base/remote/sshconn"
)

// EnclosedCommand is the hidden subcommand that runs in newly created namespaces. It sets them up,
// and then runs the command given as its arguments, if any.
//
//	rift enclosed [--processes] [COMMAND...]
const EnclosedCommand = "enclosed"

type enclosedKey struct{}

// RunEnclosed implements [EnclosedCommand], and returns the exit code.
func (c Command) RunEnclosed(ctx context.Context, e harness.Enclosure) (exit int, err error) {
	if exit, done, err := fromScope(ctx, e); done {
		return exit, err
	}
	if err := e.Furnish(); err != nil || len(c.Args) == 0 {
		return 0, err
	}
	return c.Run(context.WithValue(ctx, enclosedKey{}, true), c.Args), nil
}

// Enclosed reports whether a context is that of a command that [EnclosedCommand] runs.
func Enclosed(ctx context.Context) bool { return ctx.Value(enclosedKey{}) != nil }

// allowNamespaces returns what to do if user namespaces are refused.
func allowNamespaces() string {
	switch r := userns.Remedy(); {
	case r.Text == "" && os.Geteuid() == 0:
		return userns.Unconfine
	case r.Text == "":
		return "run rift as root"
	case os.Geteuid() == 0 || remedy.InContainer(): // root lacks the capabilities too
		return r.String()
	default:
		return r.String() + ", or run rift as root"
	}
}

// inUserNamespace runs the command on a local cluster, as root in a user namespace.
func (c Command) inUserNamespace(ctx context.Context, cluster string) (exit int, done bool, err error) {
	enclosure, err := FindEnclosure(ctx)
	switch {
	case err != nil && cluster == "auto":
		return 0, false, fmt.Errorf("%w: Docker is not responding, and %w; %s", ErrNowhere, err, allowNamespaces())
	case err != nil:
		return 0, false, fmt.Errorf("--cluster %s: %w; %s", cluster, err, allowNamespaces())
	}
	fmt.Fprintln(c.Out, "running the nodes in a user namespace, which needs no privilege")
	cmd, err := enclosedInScope(ctx, enclosure, c.on("local").Args)
	if err == nil {
		exit, err = rerun(ctx, cmd, c.Output)
	}
	return exit, true, err
}

// withRelay runs the command in a user namespace, unless this process may create the network device
// that leads to remote nodes. ssh itself still runs outside, as the user.
func (c Command) withRelay(ctx context.Context) (exit int, done bool, err error) {
	if sshconn.Relayed() || harness.LocalAble() == nil {
		return 0, false, nil
	}
	enclosure, err := FindEnclosure(ctx)
	if err != nil {
		return 0, false, fmt.Errorf("--cluster ssh: %w; %s", err, allowNamespaces())
	}
	cmd, err := enclosed(ctx, enclosure, c.Args)
	if err != nil {
		return 0, false, err
	}
	stop, err := sshconn.Relay(cmd)
	if err != nil {
		return 0, false, err
	}
	defer stop()
	exit, err = rerun(ctx, cmd, c.Output)
	return exit, true, err
}

// FindEnclosure returns the namespaces that this user can create. It omits the PID namespace if
// /proc cannot be mounted, as in some containers.
func FindEnclosure(ctx context.Context) (harness.Enclosure, error) {
	var errs []error
	for _, processes := range []bool{true, false} {
		e := harness.Enclosure{User: true, Processes: processes}
		err := try(ctx, e)
		if err == nil {
			return e, nil
		}
		if len(errs) == 0 || errs[0].Error() != err.Error() {
			errs = append(errs, err)
		}
	}
	return harness.Enclosure{}, fmt.Errorf("network namespaces need root or a user namespace, which could not be created: %w", errors.Join(errs...))
}

// try starts this program in an enclosure, only to see whether setting it up works.
func try(ctx context.Context, e harness.Enclosure) error {
	cmd, err := enclosed(ctx, e, nil)
	if err != nil {
		return err
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err = cmd.Run(); err != nil && stderr.Len() > 0 {
		err = fmt.Errorf("%w: %s", err, strings.TrimSpace(stderr.String()))
	}
	return err
}

// enclosed returns a command that runs this program in an enclosure.
func enclosed(ctx context.Context, e harness.Enclosure, args []string) (*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the rift executable: %w", err)
	}
	cmd := exec.CommandContext(ctx, self, append([]string{EnclosedCommand, fmt.Sprintf("--processes=%t", e.Processes)}, args...)...)
	cmd.SysProcAttr = e.Attributes()
	return cmd, nil
}

// rerun runs cmd and returns its exit code. The first stop signal is forwarded to it, and the
// second kills both processes. Its output goes to this process's, unless output is not nil.
func rerun(ctx context.Context, cmd *exec.Cmd, output io.Writer) (exit int, err error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)() // the child limits its own time
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, cmp.Or(output, io.Writer(os.Stdout)), os.Stderr
	cmd.SysProcAttr.Setpgid = true // so that it does not get terminal signals twice
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	// The parent-death signal fires when the thread that started the child exits.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cmd.Run(); cmd.ProcessState == nil || !cmd.ProcessState.Exited() {
		return 0, fmt.Errorf("run the command in a user namespace: %w", err)
	}
	return cmd.ProcessState.ExitCode(), nil
}
