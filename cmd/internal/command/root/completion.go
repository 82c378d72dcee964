package root

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/system"
	"rift/internal/base/lists"
	"rift/internal/history/resultsdir"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports"
	"rift/workloads"
)

// completions maps a flag's name to the values that shells offer for it. A value may be followed by
// a tab and a description.
var completions = map[string]func(c *cobra.Command) []string{
	"workload": workloadNames, "workloads": workloadNames, "system": systemNames, "nemesis": faultNames,
	"bug": bugNames, "only": bugNames, "set": optionNames,
	"format":   formatNames,
	"cluster":  func(*cobra.Command) []string { return runner.Clusters },
	"engine":   func(*cobra.Command) []string { return runspec.Engines },
	"schedule": func(*cobra.Command) []string { return sim.Schedules },
}

// runCommands are the commands whose arguments are run directories.
var runCommands = []string{"check", "report", "export", "replay", "shrink", "bisect", "adopt"}

// completeArguments registers shell completion for all commands below root.
func completeArguments(root *cobra.Command) {
	for _, c := range root.Commands() {
		completeArguments(c)
		for name, values := range completions {
			if c.Flags().Lookup(name) != nil {
				_ = c.RegisterFlagCompletionFunc(name, listOf(values)) // fails only if one is registered already
			}
		}
		if slices.Contains(runCommands, c.Name()) {
			c.ValidArgsFunction = func(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
				return runDirs(c), cobra.ShellCompDirectiveKeepOrder
			}
		}
	}
}

// listOf completes the last element of a comma-separated list, which also covers flags with a
// single value. If nothing matches, the shell offers file names.
func listOf(values func(c *cobra.Command) []string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		before := typed[:strings.LastIndex(typed, ",")+1]
		var offered []string
		for _, value := range values(c) {
			if strings.HasPrefix(before+value, typed) {
				offered = append(offered, before+value)
			}
		}
		return offered, cobra.ShellCompDirectiveDefault
	}
}

func workloadNames(*cobra.Command) []string {
	return lists.Map(workloads.All, func(w workloads.Workload) string { return w.Name + "\t" + w.Doc })
}

func systemNames(*cobra.Command) (names []string) {
	for _, make := range system.All {
		s := make("")
		names = append(names, s.Name()+"\t"+s.Doc())
	}
	return names
}

// faultNames returns each fault kind, alone and with each of its targets.
func faultNames(*cobra.Command) (names []string) {
	for _, k := range nemesis.AllKinds() {
		names = append(names, k.Name+"\t"+k.Doc)
		for _, target := range k.Targets {
			names = append(names, k.Name+":"+target)
		}
	}
	return names
}

func formatNames(*cobra.Command) []string {
	return lists.Map(reports.Formats, func(f reports.Format) string { return f.Name })
}

// valueOf returns the current value of a flag, or none if c does not have that flag.
func valueOf(c *cobra.Command, flag, none string) string {
	if f := c.Flags().Lookup(flag); f != nil {
		return f.Value.String()
	}
	return none
}

func bugNames(c *cobra.Command) (names []string) {
	s, err := runspec.FindSystem(valueOf(c, "system", "node"), "")
	if err != nil {
		return nil
	}
	for _, b := range s.Bugs() {
		names = append(names, b.Name+"\t"+b.Doc)
	}
	return names
}

// optionNames returns name=value for the options of the selected workload and system.
func optionNames(c *cobra.Command) (names []string) {
	w, noWorkload := runspec.FindWorkload(valueOf(c, "workload", ""))
	s, noSystem := runspec.FindSystem(valueOf(c, "system", "node"), "")
	if noWorkload != nil || noSystem != nil {
		return nil
	}
	for _, o := range runspec.OptionsOf(w, s) {
		for _, value := range o.Allowed {
			names = append(names, o.Name+"="+value+"\t"+o.Doc)
		}
		if len(o.Allowed) == 0 {
			names = append(names, o.Name+"="+o.Usual+"\t"+o.Doc)
		}
	}
	return names
}

// runDirs returns the run directories under --store, newest first.
func runDirs(c *cobra.Command) []string {
	store := resultsdir.Default()
	if c.Flags().Changed("store") {
		store = valueOf(c, "store", store)
	}
	tests, _ := filepath.Glob(filepath.Join(store, "*", "*", history.TestFile)) // the pattern is well formed
	dirs := lists.Map(tests, filepath.Dir)
	slices.SortFunc(dirs, func(a, b string) int { return cmp.Compare(filepath.Base(b), filepath.Base(a)) })
	if len(dirs) > 0 {
		dirs = append([]string{filepath.Join(store, "latest")}, dirs...)
	}
	return dirs
}
