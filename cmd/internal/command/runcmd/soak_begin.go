package runcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"rift/internal/base/cli/usage"
	"rift/reports"
)

// `rift soak --resume --name NAME` begins a soak of the reference node if NAME is unused. But a
// soak of another system may have been killed before it could save its flags. So each named soak
// creates its directory first, and one of the reference node marks it until its record is saved.

// referenceMark is the name of that mark.
const referenceMark = ".reference-node"

// reserveName creates the directory of a named soak that is about to begin. If it does not begin,
// call release.
func reserveName(dir string, reference bool) (release func(), err error) {
	var created []string // the innermost first
	for d := dir; ; d = filepath.Dir(d) {
		if _, err := os.Lstat(d); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		created = append(created, d)
	}
	mark := filepath.Join(dir, referenceMark)
	release = func() {
		if len(created) > 0 {
			_ = os.Remove(mark) // it may not exist
		}
		for _, d := range created {
			_ = os.Remove(d) // unless it has files by now
		}
		unmarkIfSaved(dir)
	}
	if err = os.MkdirAll(dir, 0o755); err == nil && reference {
		err = os.WriteFile(mark, nil, 0o644)
	} else if err == nil {
		err = os.RemoveAll(mark)
	}
	if err != nil {
		return nil, fmt.Errorf("create the soak's directory: %w", err)
	}
	return release, nil
}

// unmarkIfSaved removes the mark from a directory that has a record.
func unmarkIfSaved(dir string) {
	if _, err := os.Lstat(filepath.Join(dir, reports.SoakFile)); err == nil {
		_ = os.Remove(filepath.Join(dir, referenceMark)) // most have none
	}
}

// beginInstead announces a soak of the reference node in a directory that has none to resume. It
// returns an error if another soak may have been stopped there.
func (a app) beginInstead(dir string) error {
	_, unused := os.Lstat(dir)
	if _, unmarked := os.Lstat(filepath.Join(dir, referenceMark)); unused == nil && unmarked != nil {
		return usage.Errorf("cannot resume %s: it was stopped before it began; repeat the command that started it, or remove the directory", dir)
	}
	fmt.Fprintf(a.Err, "rift: note: %s has no soak to resume, so this begins one of the reference node\n", dir)
	return nil
}
