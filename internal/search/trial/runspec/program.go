package runspec

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
)

// maxScript is the max size in bytes of a file that is treated as a script.
const maxScript = 256 << 10

// KeepProgram records the --bin program in t and saves it in the run directory. If program is
// empty, it only clears t.Program.
func KeepProgram(dir, program string, t *history.Test) error {
	t.Program = nil
	if program == "" {
		return nil
	}
	path, err := filepath.Abs(program)
	if err != nil {
		return fmt.Errorf("--bin: %w", err)
	}
	sum, err := digestOf(path)
	if err != nil {
		return fmt.Errorf("--bin: %w", err)
	}
	t.Program = &history.Program{Path: path, SHA256: sum}
	if err := keepFile(dir, *t.Program, filepath.Join(dir, history.ProgramFile), nil); err != nil {
		return fmt.Errorf("--bin: %w", err)
	}
	return nil
}

// absolute returns the absolute form of a path. An empty path stays empty.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil && path != "" {
		return abs
	}
	return path
}

// testedProgram returns the program for rerunning a run: the given one, or else an identical copy
// of the one that the run tested. An empty result means the system's default.
func testedProgram(run *history.Run, given string) (string, error) {
	p := run.Test.Program
	if given != "" {
		return given, nil
	}
	if p == nil {
		// Older versions recorded the program only in the command line.
		if _, own, found := strings.Cut(run.Test.Command, " --bin "); found {
			own, _, _ = strings.Cut(own, " --")
			return "", usage.Errorf("%s: the run tested %s, but did not record its checksum; pass the program with --bin", run.Dir, own)
		}
		return "", nil
	}
	why := "no longer exists"
	for _, path := range append([]string{p.Path, filepath.Join(run.Dir, history.ProgramFile)}, copiesOf(run.Dir, *p)...) {
		switch sum, err := digestOf(path); {
		case err == nil && sum == p.SHA256:
			return executable(run.Dir, path), nil
		case err == nil:
			why = "has since changed"
		case !errors.Is(err, fs.ErrNotExist):
			return "", usage.Errorf("%s: the run tested %s: %w; pass the program with --bin", run.Dir, p.Path, err)
		}
	}
	return "", usage.Errorf("%s: the run tested %s (SHA-256 %.12s), which %s; pass that program, or another, with --bin", run.Dir, p.Path, p.SHA256, why)
}
