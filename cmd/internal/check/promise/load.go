package promise

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"rift/cmd/internal/check/historyfile"
	"rift/harness/history"
	"rift/harness/history/foreign"
	"rift/internal/base/atomicfile"
	"rift/internal/base/cli/usage"
)

// Keys of Test.Subject that record how a file was read, so that its directory can be checked again.
const (
	problems    = "problems" // notes from reading it
	unfit       = "unfit"    // why it cannot be checked
	keysHint    = "keys"     // why its values seem to begin with keys
	missingPart = "cut"      // which part of it is missing
	formatName  = "form"     // its format
)

// Format returns the name of the format that a history was loaded from.
func Format(run *history.Run) string { return run.Test.Subject[formatName] }

// Options specify how to check a history.
type Options struct {
	Promise  string
	Settings map[string]string
	Folder   string // the directory to create for a file; empty: none
}

// Load reads a history file as a run with no other data.
func Load(s historyfile.Source, o Options) (*history.Run, error) {
	p, err := Find(o.Promise)
	if err != nil {
		return nil, err
	}
	if _, err := p.checkersFor(o.Settings); err != nil {
		return nil, err
	}
	got, err := s.Load()
	if err != nil {
		return nil, err
	}
	if p.timed && !got.Timed {
		return nil, usage.Errorf("%s: the %s checker needs timestamps, and the history has none", s.Path, p.Name)
	}
	if p.keyed && !s.Independent {
		if split, ok := foreign.SplitKeys(got.History); ok {
			got.History, s.Independent = split, true
		}
	}
	if p.reshape != nil && got.Wrong == "" {
		p.reshape(got)
	}
	run := asRun(s.Path, got)
	run.Test.Workload, run.Test.Options = p.Name, o.Settings
	if !s.Independent && run.Test.Subject[unfit] == "" {
		if example, is := foreign.KeysInValues(run.History); is && !p.transactions {
			run.Test.Subject[keysHint] = fmt.Sprintf("Values such as %s look like the [key value] pairs of jepsen.independent: add --independent.", example)
		}
	}
	if first := o.Settings[firstValue]; first != "" {
		run.History = startWith(run.History, history.Canonical(json.RawMessage(first)))
		run.Test.Subject["first value"] = first
		run.Test.Options = maps.Clone(o.Settings)
		delete(run.Test.Options, firstValue) // the history now contains the initial writes
	} else if hint := p.hintFirstValue(run.History); hint != "" {
		run.Problems = append(run.Problems, hint)
	}
	if o.Folder == "" {
		return run, nil
	}
	return run, save(run, o.Folder)
}

// asRun wraps a loaded history in a run with no other data.
func asRun(path string, got foreign.Loaded) *history.Run {
	subject := map[string]string{"source": path, formatName: got.Format.Name}
	run := &history.Run{History: got.History, Damage: got.Damage}
	run.Test = history.Test{Name: filepath.Base(path), Nemesis: []string{"not known"}, Subject: subject}
	var notes []string
	switch {
	case len(got.History) == 0 && got.Damage.Dropped == 0:
		notes = append(notes, fmt.Sprintf("read as %s (%s)", got.Format.Name, got.Format.Doc))
		subject[unfit] = fmt.Sprintf("Found no operations in %s: the history must be JSON, EDN or a Jepsen log.", path)
	case len(got.History) > 1 && !got.Timed:
		notes = append(notes, "it has no timestamps, so events are assumed to be 1 µs apart")
	}
	if s := got.Damage.String(); s != "" {
		notes = append(notes, s)
	}
	if got.Damage.Dropped > 0 && !got.Damage.Unfinished {
		subject[missingPart] = fmt.Sprintf("Cannot read line %d of %s: %s.", got.Damage.Line, path, got.Damage.Reason)
	}
	if got.Wrong != "" {
		subject[unfit] = fmt.Sprintf("Cannot check the history: %s, %s.", path, got.Wrong)
	}
	if len(notes) > 0 {
		run.Problems = []string{path + ": " + strings.Join(notes, "; ")}
	}
	return run
}

// save writes the history to a new directory, for Reload.
func save(run *history.Run, dir string) error {
	path := filepath.Join(dir, history.HistoryFile)
	if _, err := os.Stat(path); err == nil {
		return usage.Errorf("invalid --out %q: must be a new directory; this one already has a history", dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create the report directory: %w", err)
	}
	run.Dir = dir
	test := run.Test
	if len(run.Problems) > 0 {
		test.Subject = maps.Clone(test.Subject)
		test.Subject[problems] = run.Problems[0]
	}
	if err := history.WriteJSON(filepath.Join(dir, history.TestFile), test); err != nil {
		return err
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return f.Close(history.Write(f, run.History))
}

// IsSaved reports whether a run directory was created from a history file.
func IsSaved(run *history.Run) bool { return run.Test.System == "" && run.Test.Workload != "" }

// Reload prepares a saved history to be checked again. Options that are not set keep their earlier
// values.
func Reload(run *history.Run, o Options) error {
	if o.Promise != "" && o.Promise != run.Test.Workload {
		run.Test.Workload, run.Test.Options = o.Promise, nil
	}
	if o.Settings[firstValue] != "" {
		return usage.Errorf("--model-arg %s does not apply to the directory %s: pass it when you check the original file", firstValue, run.Dir)
	}
	if len(o.Settings) > 0 {
		settings := make(map[string]string)
		maps.Copy(settings, run.Test.Options)
		maps.Copy(settings, o.Settings)
		run.Test.Options = settings
	}
	run.Problems = nil // it never had a plan or evidence
	if s := run.Damage.String(); s != "" {
		run.Problems = append(run.Problems, history.HistoryFile+": "+s)
	}
	if s := run.Test.Subject[problems]; s != "" {
		run.Problems = append(run.Problems, s)
		delete(run.Test.Subject, problems)
	}
	return nil
}
