package runspec

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"rift/harness/history"
	"rift/internal/base/secret"
)

// This file saves programs with their runs. A run never has a link to the user's own file, which
// the next build may overwrite. The runs in one directory share a copy instead, as hard links.

// lastCopies has, by a program's SHA-256, the path of the latest copy that this process has saved.
var lastCopies sync.Map

// keepFile saves a program at a path in a run directory, unless it is a script with a secret.
func keepFile(dir string, p history.Program, to string, secrets secret.Set) error {
	info, err := os.Stat(p.Path)
	if err != nil || hasSecret(p.Path, append(secret.InEnvironment().Known.Generated(), secrets...)) {
		return err
	}
	if info.Size() <= maxScript || !linkCopy(dir, p, to) {
		err = copyProgram(p.Path, to, info.Mode().Perm()|0o700)
	}
	lastCopies.Store(p.SHA256, to)
	return err
}

// linkCopy links to the copy of a program that another run has, and reports whether there is one.
func linkCopy(dir string, p history.Program, to string) bool {
	const maxTried = 8
	link := func(from string) bool {
		sum, _ := digestOf(from) // or it is empty
		return sum == p.SHA256 && !SameFile(from, p.Path) && os.Link(from, to) == nil
	}
	if last, ok := lastCopies.Load(p.SHA256); ok && link(last.(string)) {
		return true
	}
	parent := filepath.Dir(dir)
	name, _ := filepath.Rel(dir, to) // it is below that
	entries, _ := os.ReadDir(parent) // then nothing is shared
	runs := slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() })
	slices.Reverse(runs) // their names begin with the time
	return slices.ContainsFunc(runs[:min(len(runs), maxTried)], func(run os.DirEntry) bool { return link(filepath.Join(parent, run.Name(), name)) })
}

func copyProgram(from, to string, mode os.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	if SameFile(from, to) {
		return nil
	}
	_ = os.Remove(to) // other runs may share it
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
