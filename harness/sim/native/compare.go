package native

import (
	"compress/gzip"
	"fmt"
	"io"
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

// Changed returns, in words, what two runs both depended on and saw differently, or "" if nothing.
func Changed(first, second map[string]string) string {
	const limit = 5
	var changed []string
	for _, name := range slices.Sorted(maps.Keys(first)) {
		if now, ok := second[name]; ok && now != first[name] {
			changed = append(changed, fmt.Sprintf("%s (%s, now %s)", name, first[name], now))
		}
	}
	if len(changed) > limit {
		changed = append(changed[:limit], fmt.Sprintf("%d more", len(changed)-limit))
	}
	return strings.Join(changed, ", ")
}
