package runcmd

import (
	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/internal/base/cli/usage"
	"rift/internal/search/soak/merge"
)

func (a app) mergeCommand() *cobra.Command {
	o := merge.Options{Out: a.Out, Progress: a.Err}
	c := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Combine a soak or simulation that was split across machines",
		Long: `Finds the output of 'rift soak --part' or 'rift sim --part' in the given
directories, copies the runs into one results directory, and prints a combined
summary with the failures grouped. It lists missing, unfinished and duplicate
parts, and rejects parts that ran with different flags or versions of Rift. The
parts are not modified, so a merge can be repeated.

Exit codes:
  0   all parts finished, no run failed, and together they have tested enough
  1   a run failed, even if other parts are missing
  2   a part is missing or unfinished, the parts have tested different builds of
      the store, or evidence is missing; the verdict says which
  64  the parts do not belong together`,
		Example: `  rift merge store
  rift merge downloads --name night --store merged`,
		RunE: func(c *cobra.Command, dirs []string) error {
			if o.Folders = dirs; len(dirs) == 0 {
				return usage.Errorf("missing DIR: expected one or more directories that contain parts, such as store")
			}
			verdict, err := merge.Run(c.Context(), o)
			a.Conclude(verdict)
			return err
		},
	}
	c.Flags().StringVar(&o.Name, "name", "", "name of the soak or search to merge, if there are several")
	command.StoreFlag(c, &o.Store)
	return c
}
