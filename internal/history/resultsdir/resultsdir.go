// Package resultsdir tells Rift's results directory from a user's directory of the same name.
package resultsdir

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// The names of the default results directory.
const (
	Usual    = "store"
	Fallback = "rift-store" // if Usual is the user's
)

// Default returns the name of a project's results directory. One that has results stays in
// use even if the user adds files, since its link to the latest run would otherwise go stale.
func Default() string {
	if c := Examine(Usual); c.Foreign != "" && !c.Results {
		return Fallback
	}
	return Usual
}

// Contents says what a directory holds. It is zero for one that is empty or missing.
type Contents struct {
	Results bool
	Foreign string // the path of a file or directory that Rift has not written, if there is one
}

var (
	// incidental matches the files of version control, and Rift's temporary ones.
	incidental = regexp.MustCompile(`^(\.(git.*|keep|DS_Store|uncached|probe-.*|request-.*)|lost\+found|latest\..*|bugs\.jsonl)$`)
	// result matches a run directory, and the record of a soak.
	result = regexp.MustCompile(`^(\d{8}T\d{6}[.\d]*--?\d+|soak\.json|ledger\.jsonl)$`)
)

// Examine returns the contents of a directory. A file in its place is foreign.
func Examine(dir string) (c Contents) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return Contents{Foreign: dir}
	}
	entries, _ := os.ReadDir(dir) // writing to it reports the error
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		target, _ := os.Readlink(path) // empty unless it is a link
		inside, err := os.ReadDir(path)
		switch {
		case result.MatchString(filepath.Base(target)), hasResults(path, inside, 1):
			c.Results = true
		case incidental.MatchString(e.Name()), err == nil && len(inside) == 0:
		case c.Foreign == "":
			c.Foreign = path
		}
	}
	return c
}

// hasResults reports whether a directory with some entries has a run or a soak, at most depth
// levels further down. A part of a search has its own results directory inside the main one.
func hasResults(dir string, entries []os.DirEntry, depth int) bool {
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		if found := result.MatchString(e.Name()); found || depth == 0 || !e.IsDir() {
			return found
		}
		path := filepath.Join(dir, e.Name())
		inside, _ := os.ReadDir(path) // one that cannot be read has none
		return hasResults(path, inside, depth-1)
	})
}
