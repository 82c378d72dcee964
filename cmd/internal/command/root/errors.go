package root

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/emulator"
	"rift/harness/sim/native"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
)

// fail prints the error of command c and returns the exit code for it.
func fail(c *cobra.Command, err error) int {
	if code := printError(c, err); c.Annotations[command.Aborts] == "" {
		return code
	}
	return command.ExitAborted
}

// printError prints the error of command c and returns the usual exit code for it.
func printError(c *cobra.Command, err error) int {
	fmt.Fprintln(c.ErrOrStderr(), "rift:", Explain(err))
	if _, missing := emulator.Find(); errors.Is(err, native.ErrUnavailable) && errors.Is(missing, emulator.ErrMissing) {
		fmt.Fprintln(c.ErrOrStderr(), "rift: or", missing)
	}
	if !usage.Is(err) {
		return command.ExitFailed
	}
	help := "help"
	if c.HasParent() {
		help += strings.TrimPrefix(c.CommandPath(), c.Root().Name())
	}
	fmt.Fprintln(c.ErrOrStderr(), shell.Advice("rift: see `rift "+help+"` and `rift list`"))
	return command.ExitUsage
}

// Explain formats an error for the user. A full disk makes many things fail at once, so in that
// case it keeps only the first such failure, and adds advice.
func Explain(err error) string {
	text := terminal.Escape(shell.Advice(err.Error())) // it may quote a node's log
	for _, full := range []error{syscall.ENOSPC, syscall.EDQUOT} {
		if !errors.Is(err, full) {
			continue
		}
		for line := range strings.SplitSeq(text, "\n") {
			if strings.Contains(line, full.Error()) {
				return line + "\nrift: free some space, or use --store to save runs on another disk"
			}
		}
	}
	return text
}

// otherNames maps flag names that users tend to guess to the real ones.
var otherNames = map[string]string{
	"fault": "nemesis", "faults": "nemesis", "duration": "time", "clients": "concurrency", "bugs": "bug", "program": "bin", "output": "out",
	"port": "listen", "address": "listen", "addr": "listen", "dir": "store", "file": "system",
}

// flagError rewrites an error from the flag parser, and suggests what was probably meant.
func flagError(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	var missing *pflag.ValueRequiredError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &unknown):
		return usage.Wrap(unknownFlag(c, unknown, err))
	case errors.As(err, &missing):
		return usage.Errorf("--%s needs %s", missing.GetFlag().Name, expectedBy(missing.GetFlag()))
	case errors.As(err, &invalid):
		return usage.Errorf("invalid --%s %q: must be %s", invalid.GetFlag().Name, invalid.GetValue(), expectedBy(invalid.GetFlag()))
	}
	return usage.Wrap(err)
}

// unknownFlag adds suggestions to an error about an unknown flag: a flag with a similar name or
// meaning, or another command that has the flag.
func unknownFlag(c *cobra.Command, unknown *pflag.NotExistError, err error) error {
	name := unknown.GetSpecifiedName()
	if len(name) == 1 {
		var all []string
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if strings.HasPrefix(f.Name, name) && !f.Hidden {
				all = append(all, "--"+f.Name)
			}
		})
		if len(all) == 0 {
			return err
		}
		return usage.Errorf("%w; did you mean %s?", err, strings.Join(all, " or "))
	}
	if here := otherNames[name]; here != "" && c.Flags().Lookup(here) != nil {
		return usage.Errorf("%w; did you mean --%s?", err, here)
	}
	err = nearest.Flag(err, c.Flags())
	for _, other := range c.Root().Commands() {
		if !other.Hidden && other.Flags().Lookup(name) != nil {
			return usage.Errorf("%w; --%s is a flag of `rift %s`", err, name, other.Name())
		}
	}
	return err
}

// expectedBy describes the values that a flag accepts.
func expectedBy(f *pflag.Flag) string {
	switch kind := f.Value.Type(); kind {
	case "duration":
		return "a duration such as 90s or 10m"
	case "int", "int64":
		return "an integer"
	case "float64":
		return "a number"
	case "bool":
		return "true or false"
	case "stringToString":
		return "name=value"
	case runspec.Date{}.Type():
		return systemfile.DateSyntax
	case part.Part{}.Type():
		return part.Syntax
	}
	return "a value"
}

// checkDashes rejects a long flag with a single dash, which pflag would parse as a shorthand
// followed by its value.
func checkDashes(root *cobra.Command, args []string) error {
	c, rest, err := root.Find(args)
	if err != nil || c.DisableFlagParsing || c == root {
		return nil // cobra reports the error
	}
	c.InitDefaultHelpFlag()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(c.Flags())
	flags.AddFlagSet(c.InheritedFlags())
	for i := 0; i < len(rest) && rest[i] != "--"; i++ {
		word, _, assigned := strings.Cut(rest[i], "=")
		name := strings.TrimLeft(word, "-")
		f := flags.Lookup(name)
		if len(name) == 1 {
			f = flags.ShorthandLookup(name)
		}
		switch dashes := len(word) - len(name); {
		case f == nil || dashes == 0:
		case dashes == 1 && len(name) > 1:
			return usage.Errorf("invalid flag -%s: long flags need two dashes, as in --%s", name, name)
		case !assigned && f.NoOptDefVal == "":
			i++ // its value
		}
	}
	return nil
}

// suggestCommand returns a suffix for an error about an unknown command.
func suggestCommand(c *cobra.Command, given string) string {
	if info, err := os.Stat(given); err == nil && runspec.IsSystemFile(given) && info.Mode().IsRegular() {
		return " (did you mean `" + shell.Rift("run", given) + "`?)"
	}
	var names []string
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			names = append(names, sub.Name())
		}
	}
	return nearest.Hint(given, names)
}
