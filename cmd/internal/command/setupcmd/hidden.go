package setupcmd

import (
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"rift/cmd/internal/program/reexec"
	"rift/cmd/internal/setup/echo"
	"rift/harness"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/usage"
)

// enclosedCommand runs in newly created namespaces. It sets them up, and then runs the rift command
// given as its arguments, if any.
func (a app) enclosedCommand() *cobra.Command {
	enclosure := harness.Enclosure{User: true}
	c := &cobra.Command{
		Use:     reexec.EnclosedCommand + " [COMMAND...]",
		Short:   "Run a command in new namespaces",
		Hidden:  true,
		Example: "  rift " + reexec.EnclosedCommand + " run",
		RunE: func(c *cobra.Command, args []string) (err error) {
			inner := a.Reexec()
			inner.Args = args
			a.Exit, err = inner.RunEnclosed(c.Context(), enclosure)
			return err
		},
	}
	c.Flags().BoolVar(&enclosure.Processes, "processes", false, "the namespaces include a PID namespace")
	c.Flags().SetInterspersed(false) // later flags belong to the inner command
	return c
}

func (a app) echoCommand() *cobra.Command {
	return &cobra.Command{
		Use:     echo.Command + " PORT [DIR]",
		Short:   "Run an echo server that also keeps writing to DIR",
		Hidden:  true,
		Example: "  rift " + echo.Command + " 7000",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 && len(args) != 2 {
				return usage.Errorf("invalid arguments %q: expected a port and an optional directory", args)
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			g, ctx := errgroup.WithContext(c.Context())
			if len(args) == 2 {
				g.Go(func() error { return echo.KeepWriting(ctx, args[1]) })
			}
			g.Go(func() error { return echo.Serve(ctx, args[0]) })
			return g.Wait()
		},
	}
}

// podCommand is the entry point of the pods that Rift creates.
func (a app) podCommand() *cobra.Command {
	return &cobra.Command{
		Use:     harness.PodCommand,
		Short:   "Run as the first process of one of Rift's pods",
		Hidden:  true,
		Example: "  rift " + harness.PodCommand + " launch",
		RunE: func(c *cobra.Command, args []string) error {
			defer interrupt.Allow(c.Context(), interrupt.CleanupTime)()
			return harness.RunPod(c.Context(), args)
		},
	}
}
