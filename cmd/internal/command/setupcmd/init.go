package setupcmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/setup/starter"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// initFlags are the flags of rift init.
type initFlags struct {
	sources  map[string]*string // by field name in the system file
	args     string
	plan     starter.Plan
	run, yes bool
	agents   bool
}

func (a app) initCommand() *cobra.Command {
	o := initFlags{sources: make(map[string]*string)}
	c := &cobra.Command{
		Use:   "init [DIR]",
		Short: "Create starter files for testing your own store",
		Long: `Creates the files that Rift needs to test your store: a system file, a client
template (unless Rift has a client for the store's protocol), and optionally a
GitHub Actions workflow. If DIR has a system file already, --workflow adds only
the workflow for that.

It looks in DIR for a Docker Compose file, a Go program, a Dockerfile or an
executable. On a terminal, it prompts for anything else that it needs. It never
overwrites a file.

--agents writes only RIFT.md, which tells a coding agent how to test your store.`,
		Example: `  rift init
  rift init --program ./kv --args '-id $NAME -listen $IP:8080 -data $DATA' --client python
  rift init --compose docker-compose.yml --run
  rift init --agents`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage.Errorf("expected at most one directory, but got %d arguments", len(args))
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			dir := "."
			if len(args) > 0 {
				dir = filepath.Clean(args[0])
			}
			return a.init(c, o, dir)
		},
	}
	f := c.Flags()
	for field, doc := range map[string]string{
		"program": "program that each node runs", "image": "container image that each node runs",
		"dockerfile": "Dockerfile, or its directory, to build the node image from",
		"debian":     "Debian packages to build the node image from",
		"compose":    "Docker Compose file that defines the store",
	} {
		o.sources[field] = f.String(field, "", doc)
	}
	f.StringVar(&o.args, "args", "", "node arguments; $NAME, $IP, $DATA, $PEERS and $FIRST are expanded")
	f.StringVar(&o.plan.Name, "name", "", "name of the system and its file (default: the name of the program or directory)")
	f.StringVar(&o.plan.Service, "service", "", "Compose service that clients connect to")
	f.StringVar(&o.plan.Client, "client", "", "client protocol or language: "+strings.Join(starter.Clients(), ", "))
	f.IntVar(&o.plan.Port, "port", 0, "TCP port on which a node serves clients")
	f.BoolVar(&o.plan.Workflow, "workflow", false, "create a GitHub Actions workflow (default: true if DIR has .github)")
	f.BoolVar(&o.agents, "agents", false, "create only "+starter.AgentsFile+", with instructions for coding agents")
	f.BoolVar(&o.run, "run", false, "run the first test immediately")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not prompt; use only the flags and what is found in DIR")
	return c
}

// init writes the starter files, and then prints or runs the next steps.
func (a app) init(c *cobra.Command, o initFlags, dir string) error {
	plan, err := o.complete(c, dir)
	if err != nil {
		return err
	}
	if o.agents {
		return a.initAgents(c, dir)
	}
	if o.plan.Workflow && !slices.ContainsFunc(starter.Sources, c.Flags().Changed) {
		if files, err := starter.Existing(dir, o.plan.Name); err != nil || files != nil {
			return cmp.Or(err, a.writeFiles(dir, files, ""))
		}
	}
	if err := starter.Absent(dir, plan.Name+".yaml"); err != nil {
		return err
	}
	if !o.yes && terminal.Is(os.Stdin) {
		q := starter.Questions{In: bufio.NewReader(os.Stdin), Out: a.Out, Dir: dir, Given: c.Flags().Changed}
		if err := q.Ask(&plan); err != nil {
			return err
		}
	}
	if err := plan.Check(); err != nil {
		return err
	}
	files, err := plan.Files()
	if err != nil {
		return err
	}
	choice := ""
	if o.yes || !terminal.Is(os.Stdin) {
		choice = plan.Choice(dir) + "\n"
	}
	if err := a.writeFiles(dir, files, choice); err != nil {
		return err
	}
	if args := plan.Application(dir); args != nil {
		fmt.Fprintln(a.Out, "\nTo test the application instead, with its own requests and your invariants (see docs/guides/application.md):")
		if err := terminal.PrintCommand(a.Out, "  ", shell.Rift(args...)); err != nil {
			return err
		}
	}
	system := filepath.Join(dir, files[0].Path)
	if o.run {
		return a.firstRun(c.Context(), plan, dir, system)
	}
	fmt.Fprintln(a.Out, "\nNext:")
	next := lists.Map(plan.Builds(), func(line string) string { return within(dir, line) })
	for _, line := range append(next, shell.Rift("client", system, "--check"), shell.Rift("run", system)) {
		if err := terminal.PrintCommand(a.Out, "  ", line); err != nil {
			return err
		}
	}
	return nil
}

// initAgents writes only the instructions for coding agents, who then write the other files.
func (a app) initAgents(c *cobra.Command, dir string) error {
	for _, name := range slices.Concat(starter.Sources, []string{"args", "name", "service", "client", "port", "workflow", "run"}) {
		if c.Flags().Changed(name) {
			return usage.Errorf("--agents and --%s cannot be used together", name)
		}
	}
	files, err := starter.Agents(dir)
	if err != nil {
		return err
	}
	return a.writeFiles(dir, files, "")
}

// writeFiles creates some starter files, and lists them after an introduction.
func (a app) writeFiles(dir string, files []starter.File, introduction string) error {
	if err := starter.Write(dir, files); err != nil {
		return err
	}
	fmt.Fprint(a.Out, introduction)
	for _, f := range files {
		fmt.Fprintf(a.Out, "%s: %s\n", filepath.Join(dir, f.Path), f.Doc)
	}
	return nil
}

// complete returns the plan detected in dir, overridden by the flags.
func (o initFlags) complete(c *cobra.Command, dir string) (starter.Plan, error) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return starter.Plan{}, usage.Errorf("invalid DIR %s: must be an existing directory", dir)
	}
	plan := starter.Look(dir)
	var given []string
	for _, field := range starter.Sources {
		if c.Flags().Changed(field) {
			given = append(given, "--"+field)
			plan.Choose(dir, field, *o.sources[field])
		}
	}
	if len(given) > 1 {
		return plan, usage.Errorf("%s cannot be used together", strings.Join(given, " and "))
	}
	changed := c.Flags().Changed
	if changed("service") {
		if err := plan.ChooseService(dir, o.plan.Service); err != nil {
			return plan, err
		}
	} else if !changed("client") && !changed("port") {
		plan.PreferOwnService(dir)
	}
	if changed("args") {
		plan.Run, plan.First = strings.Fields(o.args), nil
	}
	if changed("name") {
		plan.Name = o.plan.Name
	}
	if changed("client") {
		plan.Speak(o.plan.Client)
	}
	if changed("port") {
		plan.Port = o.plan.Port
	}
	if changed("workflow") {
		plan.Workflow = o.plan.Workflow
	}
	return plan, nil
}

// firstRun builds the programs that the starter files refer to, and runs the first test.
func (a app) firstRun(ctx context.Context, plan starter.Plan, dir, system string) error {
	for _, line := range plan.Builds() {
		a.echo(within(dir, line))
		words := strings.Fields(line)
		build := exec.CommandContext(ctx, words[0], words[1:]...)
		build.Dir, build.Stdout, build.Stderr = dir, terminal.Unfolded(a.Out), terminal.Unfolded(a.Err)
		if err := build.Run(); err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
	}
	a.echo(shell.Rift("run", system))
	a.Exit = a.Run(ctx, []string{"run", system})
	return nil
}

// echo prints a command that is about to run.
func (a app) echo(line string) {
	fmt.Fprintln(a.Out)
	_ = terminal.PrintCommand(a.Out, "$ ", line) // the command runs regardless
}

// within returns a shell command that runs line in dir.
func within(dir, line string) string {
	if dir == "." {
		return line
	}
	return "(cd " + shell.Quote(dir) + " && " + line + ")"
}

func (a app) schemaCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "schema",
		Short: "Print the JSON schema for system files",
		Long: `Prints the JSON schema for system files. Editors that use the YAML language
server will complete and validate a system file that starts with this line:

  # yaml-language-server: $schema=system.schema.json`,
		Example: "  rift schema > system.schema.json",
		Args:    command.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			schema, err := systemfile.Schema()
			if err != nil {
				return err
			}
			_, err = a.Stream().Write(schema)
			return err
		},
	}
}
