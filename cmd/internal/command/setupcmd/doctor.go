package setupcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/setup/doctor"
	"rift/harness"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/remote/sidecar"
	"rift/internal/search/trial/runspec"
)

func (a app) doctorCommand() *cobra.Command {
	var cluster string
	var asJSON bool
	c := &cobra.Command{
		Use:   "doctor [FILE]",
		Short: "Check which faults work on this machine",
		Long: `Checks the machine for the features that faults need. It then injects each kind
of fault into a small temporary cluster, verifies that it took effect, heals it,
and verifies that it is gone. The nodes are echo servers, or reference nodes for
faults that need a real store. Everything is removed afterwards.

It lists what works, and then each thing that does not, with its remedy. It
exits with 1 if one of those is not optional. Docker is optional if the local
cluster works, and the other way round, unless --cluster names one.

With a system file, it starts that system and checks its client instead, like
'rift client FILE --check'.`,
		Example: "  rift doctor\n  rift doctor --cluster local --json\n  rift doctor --cluster ssh --hosts a,b,c\n  rift doctor kv.yaml",
		Args:    command.OptionalSystem,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				return a.examineSystem(c, args[0], cluster)
			}
			if err := usage.OneOf("--cluster", cluster, doctor.Clusters); err != nil {
				return err
			}
			return a.examineMachine(c.Context(), cluster, asJSON)
		},
	}
	c.Flags().StringVar(&cluster, "cluster", "all", "where to try the faults: docker, local, all (both) or ssh")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return c
}

// examineMachine prints what works as it is found, and what does not at the end.
func (a app) examineMachine(ctx context.Context, cluster string, asJSON bool) error {
	d := &doctor.Doctor{Runner: a.Runner("", ""), Command: a.Reexec(), Show: a.showAvailable}
	if asJSON {
		out := json.NewEncoder(terminal.Unfolded(a.Out))
		d.Show, d.Runner.Out = func(f doctor.Finding) error { return out.Encode(f) }, a.Err
	}
	findings, err := d.Examine(ctx, cluster)
	if !asJSON {
		if err == nil {
			fmt.Fprintf(a.Out, "\n%s\n", findings.Summary())
		}
		err = errors.Join(err, findings.PrintProblems(a.Out))
	}
	if a.Exit = findings.Exit(); errors.Is(err, doctor.ErrReported) {
		a.Exit, err = command.ExitFailed, nil
	}
	return err
}

// examineSystem starts the nodes of a system file and checks its client.
func (a app) examineSystem(c *cobra.Command, file, cluster string) error {
	if !runspec.IsSystemFile(file) {
		return usage.Errorf("invalid argument %q: must be a system file, such as kv.yaml", file)
	}
	if err := command.CheckSystem(file); err != nil {
		return err
	}
	if cluster == "all" {
		cluster = "auto"
	}
	o := clientFlags{cluster: cluster, check: true}
	o.test.System, o.test.OpTimeout = file, clientTimeout
	return a.clientOfNodes(c, o)
}

func (a app) showAvailable(f doctor.Finding) error {
	if !f.Available {
		return nil
	}
	_, err := fmt.Fprintln(a.Out, shell.Advice(f.String()))
	return err
}

func (a app) sweepCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "cleanup",
		Aliases: []string{"sweep"},
		Short:   "Clean up after runs that crashed or were killed",
		Long: `Removes the mounts, containers, networks, namespaces, firewall tables, processes
and data left behind by rift processes that have died. It touches nothing else,
and is safe while other tests are running. Every run also does this at its start.`,
		Example: "  rift cleanup",
		Args:    command.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			removed, err := harness.Sweep(c.Context())
			for _, r := range removed {
				fmt.Fprintln(a.Out, "removed", r)
			}
			if err != nil {
				return err
			}
			if !sidecar.Inside() { // leftovers of a rift in a container are only visible there
				exit, done, err := a.Reexec().NextToNodes(c.Context())
				if done || err != nil && !errors.Is(err, harness.ErrNoAgent) {
					a.Exit = exit
					return err
				}
			}
			if len(removed) == 0 {
				fmt.Fprintln(a.Out, "nothing to clean up")
			}
			return nil
		},
	}
}
