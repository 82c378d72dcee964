package runcmd

import (
	"bytes"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"rift/harness/history"
	"rift/internal/search/trial"
)

// workerCommand runs the trials of the command that has started this process.
func (a app) workerCommand() *cobra.Command {
	var cluster string
	c := &cobra.Command{
		Use:     trial.WorkerCommand + " [FILE]",
		Short:   "Run trials for another rift process",
		Hidden:  true,
		Example: "  rift " + trial.WorkerCommand,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return trial.Serve(c.Context(), os.Stdin, os.Stdout, a.Runner(history.Simulated, ""))
			}
			again := a.Reexec()
			again.Out, again.Output = a.Err, os.Stdout // that is only for responses
			exit, done, err := again.Do(c.Context(), cluster)
			if a.Exit = exit; err != nil {
				return trial.Refuse(os.Stdout, err)
			} else if done {
				return nil
			}
			request, err := os.ReadFile(args[0])
			if err := errors.Join(err, os.Remove(args[0])); err != nil {
				return trial.Refuse(os.Stdout, err)
			}
			return trial.Serve(c.Context(), bytes.NewReader(request), os.Stdout, a.Runner(cluster, ""))
		},
	}
	c.Flags().StringVar(&cluster, "cluster", "auto", "where to run the nodes of the trial in FILE")
	return c
}
