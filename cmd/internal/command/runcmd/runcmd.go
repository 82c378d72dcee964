// Package runcmd implements the commands that plan and run tests: run, sim, soak, merge, plan and
// list.
package runcmd

import (
	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
)

type app struct{ *command.App }

// Commands returns this package's commands, in the order in which help lists them.
func Commands(shared *command.App) []*cobra.Command {
	a := app{shared}
	return []*cobra.Command{a.runCommand(), a.simCommand(), a.soakCommand(), a.mergeCommand(), a.planCommand(), a.listCommand(), a.workerCommand()}
}
