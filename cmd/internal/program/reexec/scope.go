package reexec

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"time"

	"rift/harness"
	"rift/internal/base/host/scope"
)

// An ordinary user's nodes get cgroups only in a scope of systemd. That must be entered before the
// namespaces, from which systemd cannot be reached. So there are three processes: the user's, one
// in the scope, and one in the enclosure.

// scopedVariable holds the arguments for the process in the enclosure, and marks the one in the
// scope. On the command line, systemd would expand the dollar signs in them.
const scopedVariable = "RIFT_SCOPED"

// enclosedInScope is like enclosed, but also uses a scope if systemd provides one.
func enclosedInScope(ctx context.Context, e harness.Enclosure, args []string) (*exec.Cmd, error) {
	if !scope.Offered() || !scopeWorks(ctx, e) {
		return enclosed(ctx, e, args)
	}
	return scoped(ctx, e, args)
}

// scopeWorks tries a scope. The exit code of a real command could not be told from systemd's.
func scopeWorks(ctx context.Context, e harness.Enclosure) bool {
	const limit = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	cmd, err := scoped(ctx, e, nil)
	return err == nil && cmd.Run() == nil
}

// scoped returns a command that runs this program in an enclosure in a scope.
func scoped(ctx context.Context, e harness.Enclosure, args []string) (*exec.Cmd, error) {
	outer, err := enclosed(ctx, e, nil)
	if err != nil {
		return nil, err
	}
	line := scope.Command(outer.Args...)
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = append(os.Environ(), scopedVariable+"="+url.Values{"arg": args}.Encode())
	cmd.SysProcAttr = endWithParent()
	return cmd, nil
}

// fromScope starts the enclosure if this is the process in the scope, and reports whether it is.
func fromScope(ctx context.Context, e harness.Enclosure) (exit int, done bool, err error) {
	encoded, is := os.LookupEnv(scopedVariable)
	if !is {
		return 0, false, nil
	}
	os.Unsetenv(scopedVariable)
	values, err := url.ParseQuery(encoded)
	if err != nil {
		return 0, true, fmt.Errorf("invalid %s: %w", scopedVariable, err)
	}
	if err := scope.Enter(); err != nil {
		return 0, true, err
	}
	cmd, err := enclosed(ctx, e, values["arg"])
	if err == nil {
		exit, err = rerun(ctx, cmd, nil)
	}
	return exit, true, err
}
