package root

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rift/cmd/internal/command"
	"rift/internal/base/cli/terminal"
)

// A section is a heading in the help, with the names of the commands or flags below it.
type section struct{ title, names string }

// sections are those of `rift help --all`. The main help has only the first mainSections.
var sections = []section{
	{"Find bugs", "init soak run sim"},
	{"Look into a result, or this machine", "replay report doctor"},
	{"Work on a failure", "shrink adopt regress bisect"},
	{"Look things up", "list client plan schema version help"},
	{"Work with results", "serve check merge export convert"},
	{"Set up and clean up", "cleanup agent image completion"},
	{"Test Rift itself", "node bugs bench"},
}

const mainSections = 2

// commonFlags has the flags that most users of a command need, for the commands whose whole help
// does not fit a screen.
var commonFlags = map[string]string{
	"soak":    "time seed nemesis known cluster resume",
	"run":     "workload nemesis time seed cluster",
	"sim":     "workload nemesis time seed seeds",
	"plan":    "nemesis time seed json",
	"replay":  "bin system times",
	"shrink":  "budget failure",
	"init":    "program args port client compose",
	"report":  "format out",
	"adopt":   "as bin mended force",
	"regress": "bin store",
	"serve":   "store listen",
	"doctor":  "cluster json",
}

// flagSections group the other flags of those commands.
var flagSections = []section{
	{"System under test", "system bin set nodes spares upgrade upgrade-from bug"},
	{"Load", "workload workloads concurrency rate clump op-timeout ops run-time"},
	{"Faults", "nemesis plan swarm crash-states keep-quorum pace disk durable-after liveness"},
	{"Guarantees", "consistency-model model-arg"},
	{"Simulation", "engine schedule holds from stop-at debug branches"},
	{"Many runs", "runs seed seeds tries jobs part keep-going give-up base"},
	{"Other machines", "cluster hosts namespace context image trust"},
	{"Results", "name store keep keep-all disk-budget"},
	{"Repeating a run", "build rest"},
}

// allFlag asks for the whole help: every command, or all about one command.
const allFlag = "all"

// arrangeHelp makes the help begin with the commands and flags that most users need.
func arrangeHelp(root *cobra.Command) {
	defaultUsage, defaultHelp := root.UsageFunc(), root.HelpFunc()
	root.InitDefaultHelpCmd()
	all := root.PersistentFlags().Bool(allFlag, false, "show the whole help")
	_ = root.PersistentFlags().MarkHidden(allFlag) // the flag exists
	root.PersistentPreRunE = func(c *cobra.Command, _ []string) error {
		if *all && c.Name() != "help" {
			return pflag.ErrHelp
		}
		return command.ChooseStore(c)
	}
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c.Parent() == root && commonFlags[c.Name()] != "" && !*all {
			writeBriefly(c.OutOrStdout(), c)
		} else {
			defaultHelp(c, args)
		}
	})
	root.SetUsageFunc(func(c *cobra.Command) error {
		var b strings.Builder
		switch {
		case c == root:
			writeCommands(&b, root, *all)
		case c.Parent() == root && commonFlags[c.Name()] != "":
			writeFlags(&b, c)
		default:
			return defaultUsage(c)
		}
		_, err := fmt.Fprint(c.OutOrStderr(), b.String())
		return err
	})
}

func writeCommands(b *strings.Builder, root *cobra.Command, all bool) {
	fmt.Fprintf(b, "Examples:\n%s\n", root.Example)
	shown := sections
	if !all {
		shown = sections[:mainSections]
	}
	for _, s := range shown {
		fmt.Fprintf(b, "\n%s:\n", s.title)
		for name := range strings.FieldsSeq(s.names) {
			if c, _, err := root.Find([]string{name}); err == nil && c != root {
				fmt.Fprintf(b, "  %-11s %s\n", name, c.Short)
			}
		}
	}
	fmt.Fprintf(b, "\n'rift help COMMAND' describes a command, and 'rift help --%s' lists the others.\n", allFlag)
}

// writeBriefly writes the help of a command that fits a screen: the first paragraph, the first
// examples and the common flags.
func writeBriefly(w io.Writer, c *cobra.Command) {
	const examples = 3
	about, _, _ := strings.Cut(c.Long, "\n\n")
	lines := strings.Split(c.Example, "\n")
	c.Example = strings.Join(lines[:min(examples, len(lines))], "\n")
	common := &pflag.FlagSet{}
	for name := range strings.FieldsSeq(commonFlags[c.Name()]) {
		common.AddFlag(c.Flags().Lookup(name))
	}
	fmt.Fprintf(w, "%s\n\nExamples:\n%s\n\nCommon flags:\n%s\n'rift help %s --%s' has the details and all flags.\n",
		about, c.Example, common.FlagUsages(), c.Name(), allFlag)
}

func writeFlags(b *strings.Builder, c *cobra.Command) {
	fmt.Fprintf(b, "Usage:\n  %s\n\nExamples:\n%s\n", c.UseLine(), c.Example)
	left := []*pflag.Flag{}
	for _, set := range []*pflag.FlagSet{c.LocalFlags(), c.InheritedFlags()} {
		set.VisitAll(func(f *pflag.Flag) { left = append(left, f) })
	}
	write := func(title string, flags []*pflag.Flag) {
		set := &pflag.FlagSet{}
		for _, f := range flags {
			set.AddFlag(f)
		}
		if set.HasAvailableFlags() {
			fmt.Fprintf(b, "\n%s:\n%s", title, set.FlagUsages())
		}
	}
	for _, s := range append([]section{{"Common flags", commonFlags[c.Name()]}}, flagSections...) {
		var flags []*pflag.Flag
		for name := range strings.FieldsSeq(s.names) {
			if at := slices.IndexFunc(left, func(f *pflag.Flag) bool { return f.Name == name }); at >= 0 {
				flags = append(flags, left[at])
				left = slices.Delete(left, at, at+1)
			}
		}
		write(s.title, flags)
	}
	write("Other flags", left)
}

// fitHelp makes help fit the width of a terminal: paragraphs are refilled, and examples are wrapped
// so that they can still be pasted.
func fitHelp(root *cobra.Command) {
	defaultHelp := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() == "stringToString" && f.DefValue == "[]" {
				f.DefValue = "" // pflag would print "(default [])" for an empty map
			}
		})
		out := c.OutOrStdout()
		if terminal.Columns(out) == 0 {
			defaultHelp(c, args)
			return
		}
		var help strings.Builder
		c.Long = terminal.Unwrap(c.Long)
		c.SetOut(&help)
		defaultHelp(c, args)
		c.SetOut(out)

		before, after, found := strings.Cut(help.String(), "\n"+c.Example+"\n")
		if !found || c.Example == "" {
			fmt.Fprint(out, help.String())
			return
		}
		fmt.Fprintln(out, before)
		for line := range strings.SplitSeq(c.Example, "\n") {
			_ = terminal.PrintCommand(out, "  ", strings.TrimSpace(line)) // help cannot return errors
		}
		fmt.Fprint(out, after)
	})
}
