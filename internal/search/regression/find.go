package regression

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
)

// systemSuffix ends the name of the directory in which a case keeps a copy of its system.
const systemSuffix = ".system"

// Find returns the paths of the JSON files in a directory, and of the cases in its subdirectories.
// Other files there may be the project's own, so it ignores them.
func Find(dir string) (paths []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && filepath.Ext(name) == systemSuffix:
			return fs.SkipDir
		case e.IsDir() || filepath.Ext(name) != ".json":
			return nil
		}
		path := filepath.Join(dir, name)
		if _, err := Read(path); err == nil || isDamaged(err) || name == e.Name() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths, err
}

// isDamaged reports whether [Read] has failed because the file is not JSON.
func isDamaged(err error) bool {
	_, damaged := errors.AsType[*json.SyntaxError](err)
	return damaged
}

// CasesOf returns the cases that guard a system file against fixed bugs, by their paths, and the
// paths of those that guard other system files. It looks where `rift adopt` puts them, and in a
// directory of that name beside the file.
func CasesOf(systemFile string) (cases map[string]Case, others []string, err error) {
	cases, dirs := make(map[string]Case), []string{userDir}
	if beside := filepath.Join(filepath.Dir(systemFile), userDir); !runspec.SameFile(beside, userDir) {
		dirs = append(dirs, beside)
	}
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			continue
		}
		paths, err := Find(dir)
		if err != nil {
			return nil, nil, usage.Errorf("cannot read the regression cases in %s: %w", dir, err)
		}
		for _, path := range paths {
			switch c, err := Read(path); {
			case isDamaged(err):
				return nil, nil, usage.Errorf("%w; repair it or remove it", err)
			case err != nil || c.Violation != (history.Violation{}): // other JSON may be the project's own
			case runspec.SameFile(c.Test.SystemFile, systemFile):
				cases[path] = c
			case c.Test.SystemFile != "":
				others = append(others, path)
			}
		}
	}
	return cases, others, nil
}
