package native

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/harness/sim/internal/journal"
)

// FirstDifference compares the system calls of the nodes in two run directories. It returns the
// first that differs, in words, or "" if there is none.
func FirstDifference(first, second string) (string, error) { return compare(first, second, false) }

// DifferenceSoFar is like [FirstDifference] for a second run that was stopped early.
func DifferenceSoFar(first, second string) (string, error) { return compare(first, second, true) }

func compare(first, second string, stopped bool) (string, error) {
	var journals []io.Reader
	for _, dir := range []string{first, second} {
		f, err := os.Open(filepath.Join(dir, history.CallsFile))
		if err != nil {
			return "", err
		}
		defer f.Close()
		r, err := gzip.NewReader(f)
		if err != nil {
			return "", fmt.Errorf("%s: %w", f.Name(), err)
		}
		journals = append(journals, r)
	}
	switch d, err := journal.Compare(journals[0], journals[1]); {
	case err != nil || d == nil || d.Shorter && stopped:
		return "", err
	case d.Data:
		return fmt.Sprintf("system call %d: %s moved other bytes the second time", d.Number, d.First), nil
	default:
		return fmt.Sprintf("system call %d: %s, but the second time %s", d.Number, d.First, d.Second), nil
	}
}

// Changed returns, in words, what two runs depended on and saw differently, or "" if nothing.
// Programs and libraries come first. Those with the same name count as one, wherever they are.
func Changed(first, second map[string]string) string {
	const limit = 6
	var code, files []string
	for _, name := range slices.Sorted(maps.Keys(first)) {
		was, list := first[name], &code
		now, used := second[name]
		if isFile := strings.Contains(was, " bytes"); isFile {
			list = &files
		} else if !used {
			now, used = namesake(second, name)
		}
		switch _, err := os.Stat(name); {
		case used && now != was:
			*list = append(*list, fmt.Sprintf("%s (%s, now %s)", name, was, now))
		case !used && errors.Is(err, fs.ErrNotExist) && !strings.HasPrefix(name, "/rift/"):
			*list = append(*list, name+" (now missing)")
		}
	}
	changed := append(code, files...)
	if len(changed) > limit {
		changed = append(changed[:limit], fmt.Sprintf("%d more", len(changed)-limit))
	}
	return strings.Join(changed, ", ")
}

// namesake returns the value of the first path that has the same last element as another.
func namesake(depends map[string]string, of string) (value string, ok bool) {
	for _, name := range slices.Sorted(maps.Keys(depends)) {
		if filepath.Base(name) == filepath.Base(of) {
			return depends[name], true
		}
	}
	return "", false
}
