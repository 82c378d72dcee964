// Package benchcmd implements the commands that run the reference node and measure Rift against it:
// node, bugs and bench.
package benchcmd

import (
	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/nodecmd"
	"rift/node"
)

type app struct{ *command.App }

// Commands returns this package's commands, in the order in which help lists them.
func Commands(shared *command.App) []*cobra.Command {
	a := app{shared}
	return []*cobra.Command{a.nodeCommand(), a.bugsCommand(), a.benchCommand()}
}

// nodeCommand exists mainly for help and completion: riftcmd.Main starts the node before it builds
// the command tree.
func (a app) nodeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   nodecmd.Word + " [FLAGS] DATA_DIR",
		Short: "Run a reference node; see 'rift node -help'",
		Long: `Runs one node of Rift's replicated key-value store, which is the default system
under test. 'rift node -help' lists its flags, and docs/node/README.md describes
its API.`,
		Example: `  rift node -id n1 -haddr 127.0.0.1:8001 -raddr 127.0.0.1:9001 -join 127.0.0.1:8002 data/n1
  rift node -id n2 -haddr 127.0.0.1:8002 -raddr 127.0.0.1:9002 -join 127.0.0.1:8001 data/n2
  rift node init 127.0.0.1:8001`,
		DisableFlagParsing: true,
		RunE: func(c *cobra.Command, args []string) error {
			a.Exit = nodecmd.Run(c.Context(), node.LocalHost(), args, a.Out, a.Err)
			return nil
		},
	}
}
