package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/usage"
	"rift/internal/history/resultsdir"
	"rift/reports"
)

// CheckRunDir returns a usage error unless dir is a readable run directory. The error explains what
// dir is instead, and suggests the run that was probably meant.
func CheckRunDir(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist) && Has(dir, ""):
		return usage.Errorf("%s is a link to a directory that no longer exists", dir)
	case errors.Is(err, fs.ErrNotExist):
		return usage.Errorf("%s: no such directory%s", dir, SuggestRun(dir))
	case err != nil:
		return usage.Wrap(err)
	case !info.IsDir():
		return usage.Errorf("%s is a file; expected a run directory, such as %s", dir, filepath.Dir(dir))
	case Has(dir, history.HistoryFile), Has(dir, history.ThinnedFile):
		return nil
	case Has(dir, "latest"):
		return usage.Errorf("%s is a results directory; expected a single run, such as %s", dir, filepath.Join(dir, "latest"))
	}
	if runs, _ := filepath.Glob(filepath.Join(dir, "*", history.HistoryFile)); len(runs) > 0 {
		what := "a directory"
		if Has(dir, reports.SoakFile) {
			what = "a soak"
		}
		return usage.Errorf("%s is %s with %s; expected a single run, such as the latest, %s", dir, what, plural.Count(len(runs), "run"), filepath.Dir(runs[len(runs)-1]))
	}
	if Has(dir, history.TestFile) {
		return usage.Errorf("%s has no %s: the run ended before any client started, so there is nothing to check or replay", dir, history.HistoryFile)
	}
	return usage.Errorf("%s is not a run directory: it has no %s", dir, history.HistoryFile)
}

// LoadRun checks dir with [CheckRunDir] and loads the run in it.
func LoadRun(dir string) (*history.Run, error) {
	if err := CheckRunDir(dir); err != nil {
		return nil, err
	}
	run, err := history.Load(dir)
	return run, usage.Wrap(err)
}

// Has reports whether dir has an entry with the given name.
func Has(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

// SuggestRun returns a suffix for an error about a run directory that does not exist. It suggests a
// run of that name in the default results directory, or else a similar name next to dir.
func SuggestRun(dir string) string {
	store := resultsdir.Default()
	if rest, ok := strings.CutPrefix(dir, resultsdir.Usual+"/"); ok && Has(store, rest) {
		return " (did you mean " + filepath.Join(store, rest) + "?)"
	}
	for _, results := range []string{store, resultsdir.Usual} {
		tests, _ := os.ReadDir(results)
		for _, test := range tests {
			if path := filepath.Join(results, test.Name(), filepath.Base(dir)); Has(path, history.HistoryFile) {
				return " (did you mean " + path + "?)"
			}
		}
	}
	if other := suggestSibling(dir); other != "" {
		return other
	}
	here, err := os.Getwd()
	if err != nil || filepath.IsAbs(dir) || Has(here, store) {
		return ""
	}
	return fmt.Sprintf(" in %s; runs are saved under %s/ in the directory where rift was started", here, store)
}

// suggestSibling returns a suffix for an error about a path that does not exist. It suggests a
// similar name for the first missing element of the path, and is empty if none is close.
func suggestSibling(path string) string {
	above := filepath.Dir(path)
	if !Has(above, "") && above != path {
		return suggestSibling(above)
	}
	var names []string
	entries, _ := os.ReadDir(above)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if name := nearest.Name(filepath.Base(path), names); name != "" {
		return " (did you mean " + filepath.Join(above, name) + "?)"
	}
	return ""
}
