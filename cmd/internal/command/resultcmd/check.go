package resultcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"rift/checker"
	"rift/cmd/internal/check/historyfile"
	"rift/cmd/internal/check/promise"
	"rift/cmd/internal/command"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile/modelarg"
)

func (a app) checkCommand() *cobra.Command {
	var o checkFlags
	c := &cobra.Command{
		Use:   "check DIR|FILE...",
		Short: "Check a recorded run, or a history from any source",
		Long: `Checks runs and histories with the current checkers.

A run directory is checked with the settings in its test.json, and its results
and reports are rewritten. If the history is damaged or truncated, for example
because rift was killed, it is checked up to that point, and the output says
what was dropped.

A FILE is a history in JSON, Jepsen's EDN or Jepsen's log format, detected from
its content. It can also be a directory in Jepsen's store, or - for standard
input. --workload selects the checker (see 'rift list'). No files are written
unless --out is set. docs/reference/histories.md describes the formats.`,
		Example: `  rift check store/latest
  rift check store/register/*
  rift check --consistency-model snapshot-isolation store/list-append/*
  rift check --workload register history.jsonl
  rift check --workload list-append --consistency-model serializable history.edn
  rift check --workload semaphore --model-arg n=3 --out report history.edn
  gunzip < history.gz | rift check --workload set -`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("missing DIR or FILE: expected one or more run directories or histories, such as store/latest")
			}
			if o.out != "" && len(args) > 1 {
				return usage.Errorf("--out works with a single history, but %d were given", len(args))
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			for _, path := range args {
				if err := a.check(c, path, o); err != nil {
					return err
				}
			}
			return nil
		},
	}
	o.add(c)
	return c
}

// fileFlags apply only to history files, not to run directories.
var fileFlags = []string{"format", "independent", "failed-cas-observes", "out"}

// checkFlags are the flags of rift check.
type checkFlags struct {
	workload         string
	modelArgs        map[string]string
	consistencyModel string
	source           historyfile.Source // without the path
	out              string
	json             bool
}

func (o *checkFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVarP(&o.workload, "workload", "w", "", "workload, model or checker to check with (default: from test.json)")
	f.StringToStringVar(&o.modelArgs, "model-arg", nil, "model parameters, as `name=value`: n=3; see 'rift list'")
	f.StringVar(&o.consistencyModel, promise.ConsistencyModel, "",
		"model to check transactions against, such as serializable (default: the run's, or strict-serializable)")
	f.StringVar(&o.source.Format, "format", "", "format of FILE: jsonl, edn or log (default: detected)")
	f.BoolVar(&o.source.Independent, "independent", false, "values are [key value] pairs, as written by jepsen.independent")
	f.BoolVar(&o.source.Observed, "failed-cas-observes", false, "treat a cas that failed without an error as having seen a different value")
	f.StringVar(&o.out, "out", "", "directory to create for FILE's history, results and report")
	f.BoolVar(&o.json, "json", false, "print the results as JSON")
	o.source.FormatFlag = "--format"
}

// promise returns the options that select a history's checker.
func (o checkFlags) promise() promise.Options {
	settings := make(map[string]string)
	maps.Copy(settings, o.modelArgs)
	if o.consistencyModel != "" {
		settings[promise.ConsistencyModel] = o.consistencyModel
	}
	return promise.Options{Promise: o.workload, Settings: settings, Folder: o.out}
}

func (a app) check(c *cobra.Command, path string, o checkFlags) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && path != "-" {
		return usage.Errorf("%s: no such file or directory%s", path, command.SuggestRun(path))
	}
	dir, isRun := historyfile.RunFolder(path)
	if parent := filepath.Dir(path); !isRun && path != "-" && o.workload == "" &&
		command.Has(parent, history.HistoryFile) && command.Has(parent, history.TestFile) {
		return usage.Errorf("%s is part of a run; to check the run, use `%s`", path, shell.Rift("check", parent))
	}
	if !isRun {
		return a.checkFile(c.Context(), path, o)
	}
	for _, name := range fileFlags {
		if c.Flags().Changed(name) {
			return usage.Errorf("--%s only applies to history files, and %s is a run directory", name, dir)
		}
	}
	run, err := command.LoadRun(dir)
	if err != nil {
		return err
	}
	if promise.IsSaved(run) {
		if err := promise.Reload(run, o.promise()); err != nil {
			return err
		}
		return a.checkHistory(c.Context(), run, dir, o.json)
	}
	w, err := runspec.FindWorkload(cmp.Or(o.workload, run.Test.Workload))
	if err != nil {
		return err
	}
	if err := modelarg.Check(w, o.modelArgs); err != nil {
		return usage.Errorf("--model-arg: %w", err)
	}
	run.Test.Model = modelarg.Select(w, run.Test.Model, o.modelArgs)
	if o.consistencyModel != "" {
		if run.Test.Promises, err = runspec.FindLevel(o.consistencyModel, w); err != nil {
			return err
		}
	}
	judged, err := judge.Write(c.Context(), run, w, false)
	if err != nil {
		return err
	}
	return a.printOutcome(judged, dir, o.json)
}

// checkFile checks a history file.
func (a app) checkFile(ctx context.Context, path string, o checkFlags) error {
	o.source.Path = path
	run, err := promise.Load(o.source, o.promise())
	if err != nil {
		return err
	}
	if !o.json {
		fmt.Fprintf(a.Out, "%s (%s)\n", path, promise.Format(run))
	}
	return a.checkHistory(ctx, run, path, o.json)
}

// checkHistory checks a history that Rift did not record.
func (a app) checkHistory(ctx context.Context, run *history.Run, path string, asJSON bool) error {
	judged, err := promise.Judge(ctx, run)
	if err != nil {
		return err
	}
	return a.printOutcome(judged, path, asJSON)
}

// printOutcome prints the outcome of checking path, and sets the exit code.
func (a app) printOutcome(judged judge.Outcome, path string, asJSON bool) error {
	a.Conclude(judged.Report.Verdict)
	if !asJSON {
		return judged.Print(a.Out)
	}
	out := json.NewEncoder(terminal.EscapeControls(terminal.Unfolded(a.Out)))
	out.SetIndent("", "  ")
	return out.Encode(struct {
		Judged string `json:"judged"` // the directory or file that was checked
		checker.Report
	}{path, judged.Report})
}
