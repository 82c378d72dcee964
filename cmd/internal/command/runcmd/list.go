package runcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
)

func (a app) listCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list [NAME]",
		Short: "List or describe workloads, faults, systems and bugs",
		Long: `Lists the workloads, faults, systems and planted bugs, and the models that
'rift check' can check a history against.

With NAME, it describes one entry: the functions that a workload needs, what a
fault does and requires, or a system's options. NAME can also be a whole
section, such as faults, or a system file.`,
		Example: "  rift list\n  rift list faults\n  rift list register\n  rift list kv.yaml",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return usage.Errorf("too many arguments %q: expected at most one name, such as register", args)
			}
			return nil
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listAll(a.Out)
			}
			return listOne(a.Out, args[0])
		},
		ValidArgsFunction: listed,
	}
}

// listed completes the argument of rift list.
func listed(_ *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	for _, s := range sections() {
		names = append(names, s.name+"\tthe whole section")
		for _, e := range s.entries {
			names = append(names, e.name+"\t"+e.doc)
		}
	}
	return names, cobra.ShellCompDirectiveDefault
}

// listAll prints one line per entry. On a terminal it shortens the descriptions, and lists brief
// sections by name only.
func listAll(out io.Writer) error {
	columns := terminal.Columns(out)
	for _, s := range sections() {
		fmt.Fprintf(out, "%s  (%s)\n", strings.ToUpper(s.name), s.use)
		if s.brief && columns > 0 {
			fmt.Fprintf(out, "  %s\n\n", strings.Join(s.names(), ", "))
			continue
		}
		t := terminal.Table{Indent: 2}
		room := columns - 5 // without the names
		for _, name := range s.names() {
			room = min(room, columns-5-len(name))
		}
		for _, e := range s.entries {
			if columns > 0 {
				e.doc = terminal.Shorten(e.doc, room)
			}
			t.Rows = append(t.Rows, []string{e.name, e.doc})
		}
		if err := t.Write(out); err != nil {
			return err
		}
		fmt.Fprintln(out)
	}
	_, err := fmt.Fprintln(out, shell.Advice("For details, run `rift list NAME`, or `rift list faults` for a whole section."))
	return err
}

// listOne prints the details of the named section, or of every entry with that name.
func listOne(out io.Writer, name string) error {
	if runspec.IsSystemFile(name) || slices.Contains(runspec.ReadySystems(), name) {
		s, err := runspec.FindSystem(name, "")
		if err != nil {
			return err
		}
		return aboutSystem(s).write(out)
	}
	var names []string
	found := false
	for _, s := range sections() {
		names = append(names, s.name)
		for _, e := range s.entries {
			if s.name != name && e.name != name {
				names = append(names, e.name)
				continue
			}
			if !found || s.name != name {
				fmt.Fprintf(out, "%s  (%s)\n", strings.ToUpper(s.name), s.use)
			}
			found = true
			if err := e.write(out); err != nil {
				return err
			}
		}
	}
	if !found {
		slices.Sort(names)
		return usage.OneOf("name", name, slices.Compact(names))
	}
	return nil
}

// write prints the details of an entry.
func (e entry) write(out io.Writer) error {
	fmt.Fprintf(out, "  %s: %s\n", e.name, e.doc)
	if err := (terminal.Table{Indent: 4, Rows: e.details}).Write(out); err != nil {
		return err
	}
	if err := (terminal.Table{Indent: 4, Rows: e.flags}).Write(out); err != nil {
		return err
	}
	_, err := fmt.Fprintln(out)
	return err
}
