package command

import (
	"fmt"

	"github.com/spf13/cobra"

	"rift/internal/base/cli/terminal"
	"rift/internal/history/resultsdir"
)

// StoreFlag adds --store to c.
func StoreFlag(c *cobra.Command, store *string) {
	c.Flags().StringVar(store, "store", resultsdir.Usual, "results directory")
}

// ChooseStore keeps the default of --store away from a user's own directory of that name. If Rift
// must use one that may be the user's, it prints a note.
func ChooseStore(c *cobra.Command) error {
	f := c.Flags().Lookup("store")
	if f == nil || f.Changed {
		return nil
	}
	dir, usual := resultsdir.Default(), resultsdir.Examine(resultsdir.Usual)
	note := func(format string, args ...any) {
		fmt.Fprintf(c.ErrOrStderr(), "note: %s; choose another directory with --store\n", terminal.Escape(fmt.Sprintf(format, args...)))
	}
	switch {
	case dir != resultsdir.Usual:
		note("results are in %s/, because %s is not Rift's", dir, usual.Foreign)
	case usual.Foreign != "":
		note("results are in %s/ with the earlier ones, although %s is not Rift's", dir, usual.Foreign)
	case !usual.Results && Has(dir, ""):
		note("results are in the existing directory %s/, which a command under test does not see", dir)
	}
	return f.Value.Set(dir)
}
