package command

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"rift/harness"
	"rift/harness/system"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
)

// NoArgs rejects all positional arguments.
func NoArgs(_ *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage.Errorf("unexpected argument %q: this command takes only flags", args[0])
	}
	return nil
}

// OneRun accepts exactly one argument, which must be a run directory.
func OneRun(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return usage.Errorf("expected one run directory, such as store/latest, but got %d arguments", len(args))
	}
	return CheckRunDir(args[0])
}

// OptionalSystem accepts at most one argument: the system under test, in the same form as --system.
func OptionalSystem(_ *cobra.Command, args []string) error {
	if len(args) > 1 {
		return usage.Errorf("too many arguments %q: expected at most one system, such as kv.yaml", args)
	}
	return nil
}

// TakeSystem sets *name to the command's argument, if there is one, and checks it with
// [CheckSystem].
func TakeSystem(c *cobra.Command, name *string) error {
	given := *name
	if args := c.Flags().Args(); len(args) > 0 {
		if c.Flags().Changed("system") && given != args[0] {
			return usage.Errorf("--system %s conflicts with the argument %s: use only one of them", given, args[0])
		}
		given = args[0]
	}
	if needsPackage(c, given) {
		fmt.Fprintf(c.ErrOrStderr(), "rift: note: %s is not installed, so its nodes run Debian's package in Docker\n", given)
		given += ".yaml"
	}
	if given != *name || c.Flags().NArg() > 0 {
		if err := c.Flags().Set("system", given); err != nil { // so that a soak records it
			return err
		}
	}
	*name = given
	return CheckSystem(given)
}

// needsPackage reports whether a built-in system lacks its program, and can run from an image.
func needsPackage(c *cobra.Command, name string) bool {
	cluster, _ := c.Flags().GetString("cluster") // empty for a command without the flag
	return (cluster == "auto" || cluster == "docker") && !c.Flags().Changed("bin") &&
		!Has(".", name+".yaml") && system.Absent(name)
}

// CheckSystem returns an error if name is a system file that does not exist, or one that exists but
// was given without its extension.
func CheckSystem(name string) error {
	if runspec.IsSystemFile(name) {
		if systemfile.Missing(name) {
			return usage.Errorf("system file %s does not exist%s; `rift init` creates one", name, suggestSibling(name))
		}
		return nil // other errors are reported when the file is read
	}
	known := slices.ContainsFunc(system.All, func(make func(string) harness.System) bool { return make("").Name() == name })
	if file := name + ".yaml"; !known && !systemfile.IsReady(name) && Has(".", file) {
		return usage.Errorf("unknown system %q (did you mean %s?)", name, file)
	}
	return nil
}
