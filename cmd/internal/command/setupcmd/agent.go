package setupcmd

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/harness"
	"rift/internal/base/atomicfile"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/container/selfimage"
	"rift/internal/base/remote"
	"rift/internal/base/remote/sidecar"
)

// enterArgument makes the agent exec the command that it was sent.
const enterArgument = "enter"

// agentFlags are the flags of rift agent.
type agentFlags struct {
	listen, tls string
	wait        time.Duration
}

func (a app) agentCommand() *cobra.Command {
	var o agentFlags
	c := &cobra.Command{
		Use:   harness.AgentCommand,
		Short: "Run nodes and faults on this machine for a remote rift",
		Long: fmt.Sprintf(`Serves a remote rift over standard input and output, or on a port with mutual
TLS. --cluster ssh starts agents automatically. The agent needs root, so anyone
who can connect to it has root on this machine.

If the connection closes or is silent for %v, the agent heals all faults and
removes everything that it created, within %v.`,
			remote.Silence, remote.HealTime),
		Example: "  rift agent --listen 10.0.0.1:7070 --tls /etc/rift",
		RunE: func(c *cobra.Command, args []string) error {
			defer interrupt.Allow(c.Context(), interrupt.CleanupTime)() // to heal its faults
			switch {
			case slices.Equal(args, []string{sidecar.ServeArgument}):
				return serveWholeCommand()
			case slices.Equal(args, []string{enterArgument}):
				return sidecar.Enter()
			case len(args) > 0:
				return command.NoArgs(c, args)
			case o.listen != "" || o.tls != "":
				return a.servePort(c.Context(), o)
			case terminal.Is(os.Stdin):
				return usage.Errorf("--listen is required when standard input is a terminal")
			}
			conn, err := remote.Stdio()
			if err != nil {
				return err
			}
			return remote.Serve(c.Context(), conn)
		},
	}
	f := c.Flags()
	f.StringVar(&o.listen, "listen", "", "address and port to listen on (default: use standard input and output)")
	f.StringVar(&o.tls, "tls", "", "directory with ca.crt, tls.crt and tls.key, for --listen")
	f.DurationVar(&o.wait, "wait", 2*time.Minute, "with --listen, exit after this long without a connection")
	return c
}

// servePort runs the agent on a TCP port.
func (a app) servePort(ctx context.Context, o agentFlags) error {
	if o.listen == "" || o.tls == "" {
		return usage.Errorf("--listen and --tls must be used together")
	}
	if o.wait <= 0 {
		return usage.Errorf("invalid --wait %v: must be positive", o.wait)
	}
	config, err := remote.LoadTLS(o.tls)
	if err != nil {
		return usage.Errorf("--tls: %w", err)
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", o.listen)
	if err != nil {
		return fmt.Errorf("--listen: %w", err)
	}
	fmt.Fprintln(a.Out, "listening on", l.Addr())
	return remote.ServeTLS(ctx, l, config, o.wait)
}

// serveWholeCommand runs in a container next to the nodes, and executes an entire command for the
// rift that started the container.
func serveWholeCommand() error {
	const place = "/command"
	if err := os.MkdirAll(place, 0o755); err != nil {
		return err
	}
	return sidecar.Serve(remote.Pipes{In: os.Stdin, Out: os.Stdout}, place, func() *exec.Cmd {
		return exec.Command("/proc/self/exe", harness.AgentCommand, enterArgument)
	})
}

func (a app) imageCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "image FILE",
		Short: "Write a container image of rift, for Kubernetes",
		Long: `Writes an image that contains only this program, in 'docker save' format, and
prints its name. --cluster kubernetes uses the image for its agents and for the
reference node. Load it into the cluster, or push it to a registry and pass its
name with --image.`,
		Example: "  rift image rift.tar",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("expected one file to write, but got %d arguments", len(args))
			}
			f, err := atomicfile.Create(args[0])
			if err != nil {
				return err
			}
			name, err := selfimage.Write(f)
			if err := f.Close(err); err != nil {
				return err
			}
			_, err = fmt.Fprintln(a.Out, name)
			return err
		},
	}
}
