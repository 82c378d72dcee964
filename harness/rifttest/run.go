package rifttest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"
)

const (
	uncached    = ".uncached" // a file in the directory for results; see newResults
	exitInvalid = 1           // rift has found a violation
)

// resultsRoot returns the directory for results, beside the test. It is not the user's own store.
func resultsRoot() string {
	entries, err := os.ReadDir("store")
	if _, unmarked := os.Stat(filepath.Join("store", uncached)); unmarked != nil && (len(entries) > 0 || err != nil && !os.IsNotExist(err)) {
		return "rift-store"
	}
	return "store"
}

// unsafe matches what needs quotes in a shell.
var unsafe = regexp.MustCompile(`[^\w./-]`)

// run runs rift with a new results directory, and reports the findings in those of its
// subdirectories that match a pattern.
func run(t testing.TB, pattern string, args []string) (found []Finding) {
	t.Helper()
	dir, err := newResults(t.Name())
	if err != nil {
		t.Fatalf("create a results directory: %v", err)
	}
	var out bytes.Buffer
	cmd := command(t, append(args, "--store", dir)...)
	if cmd.Stdout = &out; testing.Verbose() {
		cmd.Stdout = io.MultiWriter(&out, os.Stderr)
	}
	cmd.Stderr = cmd.Stdout
	failed := cmd.Run()
	results, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is valid
	for _, result := range results {
		more, err := findings(t, result)
		if err != nil && failed == nil {
			failed = err
		}
		found = append(found, more...)
	}
	switch {
	case failed == nil && len(found) == 0:
		_ = os.RemoveAll(dir) // it does no harm
	case failed == nil:
		t.Logf("only known findings, in %s", dir)
	case cmd.ProcessState.ExitCode() == exitInvalid && len(found) > 0:
		for _, f := range found {
			t.Error(f)
		}
	default:
		t.Errorf("rift %s: %v\n%s", args[0], failed, &out)
	}
	return found
}

// newResults creates a results directory for a test.
func newResults(test string) (string, error) {
	store := resultsRoot()
	// Go cannot see the files that rift reads, so its cache would pass a store that has changed. It
	// caches no test that has opened a file which is this new.
	marker, future := filepath.Join(store, uncached), time.Now().Add(24*time.Hour)
	if err := errors.Join(os.MkdirAll(store, 0o755), os.WriteFile(marker, nil, 0o644), os.Chtimes(marker, future, future)); err != nil {
		return "", err
	}
	return os.MkdirTemp(store, strings.ReplaceAll(unsafe.ReplaceAllString(test, "_"), "/", "_")+"-")
}

// findings returns the findings of a run or a soak.
func findings(t testing.TB, dir string) ([]Finding, error) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program(t), "report", dir, "--format", "findings")
	out, failed := cmd.Output() // its exit code is the verdict
	var list struct{ Findings []Finding }
	if err := json.Unmarshal(out, &list); err != nil {
		return nil, errors.Join(failed, err)
	}
	for i := range list.Findings {
		f := &list.Findings[i]
		if f.Dir, err = filepath.Abs(f.Dir); err != nil {
			return nil, err
		}
		f.Replay = quote(cmd.Path) + " replay " + quote(f.Dir)
	}
	return list.Findings, nil
}

func quote(word string) string {
	if !unsafe.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// command returns a rift command that is interrupted shortly before go test's -timeout, so that it
// reports what it has found and leaves nothing running.
func command(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	const cleanupTime = 30 * time.Second
	ctx := context.Background()
	if test, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if deadline, ok := test.Deadline(); ok {
			left := time.Until(deadline)
			limited, cancel := context.WithTimeout(ctx, left-min(left/2, cleanupTime))
			t.Cleanup(cancel)
			ctx = limited
		}
	}
	cmd := exec.CommandContext(ctx, program(t), args...)
	cmd.Cancel = func() error {
		t.Error("interrupting rift, because the test is about to time out; raise -timeout")
		return cmd.Process.Signal(os.Interrupt)
	}
	return cmd
}

// program returns the path of rift.
func program(t testing.TB) string {
	t.Helper()
	if _, source, _, _ := runtime.Caller(0); filepath.IsAbs(source) { // not with -trimpath
		if built, err := exec.LookPath(filepath.Join(filepath.Dir(source), "..", "..", "bin", "rift")); err == nil {
			return built
		}
	}
	path, err := exec.LookPath("rift")
	if err != nil {
		t.Fatalf("%v; run `make rift` in Rift's checkout, or add the directory with rift to the PATH", err)
	}
	return path
}
