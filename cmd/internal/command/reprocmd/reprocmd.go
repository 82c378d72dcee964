// Package reprocmd implements the commands that reproduce a failure: replay, shrink and adopt.
package reprocmd

import (
	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
)

type app struct{ *command.App }

// Commands returns this package's commands, in the order in which help lists them.
func Commands(shared *command.App) []*cobra.Command {
	a := app{shared}
	return []*cobra.Command{a.replayCommand(), a.shrinkCommand(), a.adoptCommand(), a.regressCommand()}
}

// repeatFlags are the flags of the commands that rerun a recorded run.
type repeatFlags struct {
	program, store string
	trust          bool
}

func (r *repeatFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&r.program, "bin", "", "node program to use instead of the one that the run tested")
	c.Flags().BoolVar(&r.trust, "trust", false, "run the programs of a copied or unpacked run without asking")
	command.StoreFlag(c, &r.store)
}
