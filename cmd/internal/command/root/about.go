package root

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/program/docsgen"
	"rift/internal/base/build"
	"rift/internal/base/cli/usage"
)

func versionCommand(a *command.App) *cobra.Command {
	asJSON := false
	c := &cobra.Command{
		Use:   "version",
		Short: "Print rift's version", Example: "  rift version\n  rift version --json",
		Args: command.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if asJSON {
				return json.NewEncoder(a.Stream()).Encode(build.Read())
			}
			_, err := fmt.Fprintln(a.Out, "rift", build.Read())
			return err
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print the release, commit, date, Go version and platform as JSON")
	return c
}

func docsCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "docs DIR",
		Short:   "Regenerate the generated parts of docs/",
		Hidden:  true,
		Example: "  rift docs docs",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return usage.Errorf("expected one argument, the docs directory, but got %d", len(args))
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error { return Docs(args[0]).Write() },
	}
}

// Docs returns the generator for the documentation in dir. Its examples run in this process.
func Docs(dir string) docsgen.Docs {
	var commands []string
	for _, s := range sections[:mainSections+1] {
		commands = append(commands, strings.Fields(s.names)...)
	}
	return docsgen.Docs{Dir: dir, Commands: commands, Run: func(args ...string) (exit int, out string, err error) {
		var stdout, stderr bytes.Buffer
		exit = Run(context.Background(), args, &stdout, &stderr)
		if stderr.Len() > 0 {
			err = errors.New(stderr.String())
		}
		return exit, stdout.String(), err
	}}
}
