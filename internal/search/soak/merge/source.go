package merge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/soak/part"
)

// source is a directory that holds a part of a soak or a search.
type source struct {
	dir, name  string
	part       part.Part
	settings   part.Settings
	unfinished string // its progress; empty if it has finished
	soak       *ledger.Soak
}

// A finder collects sources.
type finder struct {
	sources    []source
	unreadable []error
	seen       map[string]bool // absolute paths, since the given directories may overlap
}

// find returns at least one source, sorted by part, and the errors of what it could not read.
func find(folders []string, name string) (sources []source, unreadable []error, err error) {
	f := finder{seen: make(map[string]bool)}
	for _, folder := range folders {
		root, err := filepath.EvalSymlinks(folder)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: no such directory", folder)
		}
		if err := filepath.WalkDir(root, f.visit); err != nil {
			return nil, nil, err
		}
	}
	if len(f.sources) == 0 {
		none := fmt.Errorf("no parts found in %s; create them with `rift soak --part` or `rift sim --part`", strings.Join(folders, ", "))
		return nil, nil, errors.Join(append(f.unreadable, none)...)
	}
	slices.SortStableFunc(f.sources, func(a, b source) int { return cmp.Compare(a.part.Index, b.part.Index) })
	sources, err = named(f.sources, name)
	return sources, f.unreadable, err
}

func (f *finder) visit(path string, d fs.DirEntry, err error) error {
	var s source
	switch {
	case err != nil:
		if d != nil && d.Name() == "lost+found" {
			return nil
		}
	case d.IsDir():
		abs, err := filepath.Abs(path)
		if f.seen[abs] || exists(path, history.TestFile) && exists(path, history.PlanFile) { // a run
			return fs.SkipDir
		}
		f.seen[abs] = true
		return err
	case d.Name() == journalFile:
		s, err = readSource(filepath.Dir(path), readJournal)
	case d.Name() == ledger.File:
		s, err = readSource(filepath.Dir(path), ledger.Read)
	}
	switch {
	case err != nil:
		f.unreadable = append(f.unreadable, err)
	case s.part.Whole():
	case !filepath.IsLocal(s.name) || s.name != filepath.Base(s.name):
		f.unreadable = append(f.unreadable, fmt.Errorf("%s: invalid name %q: must be a plain directory name", path, s.name))
	default:
		s.settings["parts"] = fmt.Sprint(s.part.Count)
		f.sources = append(f.sources, s)
	}
	return nil
}

// named returns the sources with the given name. If name is empty, all must have the same one.
func named(sources []source, name string) ([]source, error) {
	names := lists.Map(sources, func(s source) string { return s.name })
	slices.Sort(names)
	if names = slices.Compact(names); name == "" && len(names) > 1 {
		return nil, fmt.Errorf("--name is required: found parts of %s", strings.Join(names, ", "))
	}
	name = cmp.Or(name, names[0])
	return slices.DeleteFunc(sources, func(s source) bool { return s.name != name }), usage.OneOf("--name", name, names)
}
