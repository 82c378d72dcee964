// Package historyfile opens the histories named on the command line: files in several formats,
// directories of Jepsen's store, and standard input.
package historyfile

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/harness/history/foreign"
	"rift/internal/base/cli/usage"
	"rift/internal/base/textfile"
)

// standardInput is the path that means standard input.
const standardInput = "-"

// Source is a history file, with the options for reading it.
type Source struct {
	Path       string // "-": standard input
	Format     string // empty: detected from the start of the file
	FormatFlag string // the flag that sets Format, for error messages
	foreign.Options
}

// jepsenFiles are the history files in a directory of Jepsen's store, most detailed first.
var jepsenFiles = []string{"history.edn", "history.txt", "jepsen.log"}

// inFolder returns the history file in a directory of Jepsen's store, if there is one.
func inFolder(dir string) (path string, ok bool) {
	for _, name := range jepsenFiles {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return path, true
		}
	}
	return "", false
}

// read opens the file, determines its format, and calls use. It adds the path to errors. Input that
// exceeds a limit is a usage error.
func (s Source) read(use func(*bufio.Reader, foreign.Format) error) (err error) {
	opened := os.Stdin
	if s.Path != standardInput {
		path := s.Path
		if inside, ok := inFolder(path); ok {
			path = inside
		}
		if opened, err = os.Open(path); err != nil {
			return usage.Wrap(err)
		}
	}
	defer opened.Close()
	in, err := foreign.Open(opened)
	var f foreign.Format
	if err == nil {
		f, err = s.format(in)
	}
	switch {
	case usage.Is(err):
		return err
	case err != nil:
		return usage.Errorf("read %s: %w", s.Path, err)
	}
	switch err := use(in, f); {
	case errors.Is(err, textfile.ErrTooLarge):
		return usage.Errorf("read %s: %w", s.Path, err)
	case err != nil:
		return fmt.Errorf("read %s: %w", s.Path, err)
	}
	return nil
}

// format returns the requested format, or else detects it.
func (s Source) format(in *bufio.Reader) (foreign.Format, error) {
	if s.Format == "" {
		return foreign.Detect(in)
	}
	return usage.Find(s.FormatFlag, s.Format, foreign.Formats, func(f foreign.Format) string { return f.Name })
}

// Load reads the whole history.
func (s Source) Load() (got foreign.Loaded, err error) {
	err = s.read(func(in *bufio.Reader, f foreign.Format) (err error) {
		if got, err = f.Load(in, s.Options); err == nil {
			startAtZero(got.History)
		}
		return err
	})
	return got, err
}

// maxStart is the latest first timestamp that is taken as relative to the start of the test. Later
// ones count from 1970, or from the machine's boot.
const maxStart = time.Hour

// startAtZero shifts absolute timestamps so that the history starts at 0.
func startAtZero(h history.History) {
	if len(h) == 0 || h[0].Time < maxStart {
		return
	}
	start := h[0].Time
	for i := range h {
		h[i].Time -= start
	}
}

// RunFolder reports whether path is a run directory or the history file in one, and returns the
// directory.
func RunFolder(path string) (dir string, ok bool) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		_, err := os.Stat(filepath.Join(path, history.HistoryFile))
		_, jepsens := inFolder(path)
		return path, err == nil || !jepsens
	}
	dir = filepath.Dir(path)
	_, err := os.Stat(filepath.Join(dir, history.TestFile))
	return dir, filepath.Base(path) == history.HistoryFile && !errors.Is(err, fs.ErrNotExist)
}
