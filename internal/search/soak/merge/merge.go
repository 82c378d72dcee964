// Package merge combines the parts of a search or a soak in one results directory. It does not
// change the parts, and can be repeated when more of them arrive. See docs/guides/machines.md.
package merge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger"
	"rift/internal/search/soak/part"
)

// Options say what is merged, and where to.
type Options struct {
	Folders  []string // searched for parts, at any depth
	Name     string   // of the search or soak; empty if there is only one
	Store    string
	Out      io.Writer // for the summary
	Progress io.Writer
}

// merger is a merge in progress.
type merger struct {
	Options
	sources []source // sorted by part
	dir     string   // in the results directory
	account ledger.Merged
}

// Run merges the parts, prints the summary, and returns the overall verdict, which cannot be valid
// while a part is missing or unfinished. Parts that do not belong together are an error.
func Run(ctx context.Context, o Options) (checker.Verdict, error) {
	sources, unreadable, err := find(o.Folders, o.Name)
	if err == nil {
		err = checkMatch(sources)
	}
	if err != nil {
		return checker.Unknown, usage.Wrap(err)
	}
	m := merger{Options: o, sources: sources, dir: filepath.Join(o.Store, sources[0].name), account: account(sources)}
	m.account.Unreadable = len(unreadable)
	for _, err := range unreadable {
		m.account.Notes = append(m.account.Notes, fmt.Sprint("unreadable: ", err))
	}
	if err := m.claim(); err != nil {
		return checker.Unknown, err
	}
	return m.merge(ctx)
}

// contentsFile records the contents of a merged directory.
const contentsFile = "merged.json"

// contents say what was merged.
type contents struct {
	Settings part.Settings `json:"settings"`
	Parts    []int         `json:"parts"` // indexes, sorted
}

// replaces returns an error if writing c would lose part of an earlier merge.
func (c contents) replaces(earlier contents) error {
	was, is := maps.Clone(earlier.Settings), maps.Clone(c.Settings)
	for _, flag := range []string{"--known", "--runs"} { // the parts may have been resumed with others
		delete(was, flag)
		delete(is, flag)
	}
	if diff := was.Diff(is); diff != "" {
		return fmt.Errorf("a merge of different parts (%s)", diff)
	}
	dropped := slices.DeleteFunc(earlier.Parts, func(i int) bool {
		_, found := slices.BinarySearch(c.Parts, i)
		return found
	})
	if len(dropped) > 0 {
		return fmt.Errorf("a merge with part %s, which is not in the given directories", ranges(slices.Compact(dropped)))
	}
	return nil
}

// claim creates the merge's directory, unless it already holds something else.
func (m *merger) claim() error {
	path, now := filepath.Join(m.dir, contentsFile), contents{Settings: m.sources[0].settings}
	for _, s := range m.sources {
		now.Parts = append(now.Parts, s.part.Index)
	}
	var earlier contents
	text, err := os.ReadFile(path)
	switch {
	case err == nil && json.Unmarshal(text, &earlier) == nil:
		if err := now.replaces(earlier); err != nil {
			return usage.Errorf("--store: %s already holds %w; choose another results directory", m.dir, err)
		}
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("--store: %w", err)
	case exists(m.dir, ledger.File) || exists(m.dir, journalFile):
		return usage.Errorf("--store: %s already holds a soak or a search; choose another results directory", m.dir)
	}
	if err := os.MkdirAll(m.dir, 0o755); err != nil {
		return fmt.Errorf("--store: %w", err)
	}
	return history.WriteJSON(path, now)
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
