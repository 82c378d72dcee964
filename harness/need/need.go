// Package need lets a test declare what it needs from the machine:
//
//	func TestPartition(t *testing.T) {
//		need.Root(t, "creating a namespace")
//		nft := need.Program(t, "nft")
//		...
//	}
//
// A test whose needs are not met is skipped. Since go test hides skips, `make test` lists them at
// the end. If the environment requires the missing feature, as CI does, the test fails instead.
// Tests use this package rather than calling Skip.
package need

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Setting these environment variables to 1 turns a skip into a failure.
const (
	// Docker, root, and anything else that can be installed or granted
	requireMachine = "RIFT_REQUIRE_DOCKER"
	requireSystems = "RIFT_REQUIRE_SYSTEMS" // what `make systems` gets
)

// listed names the file to which skipped tests are appended, one per line. `make test` uses a new
// file each time. Only skipping tests read the variable, so go test never serves a skip from its
// cache.
const listed = "RIFT_SKIPPED"

// Machine skips the test if err is not nil. Use it for features that can be installed or granted.
// With RIFT_REQUIRE_DOCKER=1 the test fails instead.
func Machine(t testing.TB, err error) {
	t.Helper()
	check(t, err, requireMachine)
}

// Systems skips the test if err is not nil. Use it for the systems that `make systems` downloads.
// With RIFT_REQUIRE_SYSTEMS=1 the test fails instead.
func Systems(t testing.TB, err error) {
	t.Helper()
	check(t, err, requireSystems)
}

// Histories returns $RIFT_HISTORIES, a directory of recorded histories with known verdicts. They
// are not part of the project, so the test is silently skipped if the variable is unset.
func Histories(t testing.TB) string {
	t.Helper()
	const variable = "RIFT_HISTORIES"
	dir := os.Getenv(variable)
	Asked(t, dir != "", "recorded histories, in the directory that "+variable+" names")
	if _, err := os.Stat(dir); err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return dir
}

// Kernel skips the test if err is not nil. Use it for kernel build options, which cannot be
// installed. The skip is listed, but never becomes a failure.
func Kernel(t testing.TB, err error) {
	t.Helper()
	check(t, err, "")
}

// KernelAllows is like [Kernel] for a command that must succeed.
func KernelAllows(t testing.TB, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		Kernel(t, fmt.Errorf("`%s`: %w: %s", cmd, err, strings.Join(strings.Fields(string(out)), " ")))
	}
}

// Kubernetes skips the test unless it runs under `make kubernetes-test`, whose cluster takes
// minutes to build.
func Kubernetes(t testing.TB) {
	t.Helper()
	if os.Getenv("RIFT_KUBE_TEST") != "1" {
		check(t, errors.New("needs Kubernetes: run `make kubernetes-test`"), "")
	}
}

// Root skips the test unless it runs as root. what names the step that needs root.
func Root(t testing.TB, what string) {
	t.Helper()
	if os.Geteuid() != 0 {
		Machine(t, errors.New(what+" needs root"))
	}
}

// Program returns the path of an installed program, or skips the test.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	Machine(t, err)
	return path
}

// FUSE skips the test unless it can mount FUSE file systems, as nemesis/lossyfs does.
func FUSE(t testing.TB) {
	t.Helper()
	Root(t, "mounting")
	if err := unix.Access("/dev/fuse", unix.R_OK|unix.W_OK); err != nil {
		Machine(t, fmt.Errorf("/dev/fuse: %w", err))
	}
}

// Asked silently skips an opt-in test unless asked is true. how explains how to opt in.
func Asked(t testing.TB, asked bool, how string) {
	t.Helper()
	if !asked {
		t.Skip("not requested: ", how)
	}
}

func check(t testing.TB, err error, require string) {
	t.Helper()
	if err == nil {
		return
	}
	if require != "" && os.Getenv(require) == "1" {
		t.Fatalf("%s=1, but %v", require, err)
	}
	if path := os.Getenv(listed); path != "" {
		if err := list(path, fmt.Sprintf("%s: %v\n", t.Name(), err)); err != nil {
			t.Fatal("list a skipped test: ", err)
		}
	}
	t.Skip("NOT TESTED: ", err)
}

func list(path, line string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line)
	return errors.Join(err, f.Close())
}

// fullVariable, set to 1, asks for all tests at full length, as `make test-all` does.
const fullVariable = "RIFT_FULL"

// Rounds returns how many of its n rounds a randomized or stress test should run: all with
// RIFT_FULL=1, otherwise a fifth, rounded up.
func Rounds(n int) int {
	if os.Getenv(fullVariable) == "1" {
		return n
	}
	return (n + 4) / 5
}

// Full skips a slow test unless RIFT_FULL=1.
func Full(t testing.TB) {
	t.Helper()
	Asked(t, os.Getenv(fullVariable) == "1", fullVariable+"=1")
}

// releasedVariable names a directory to use instead of testdata/released in this package.
const releasedVariable = "RIFT_RELEASED"

// Released returns the samples of all released versions that match pattern.
func Released(t testing.TB, pattern string) []string {
	t.Helper()
	dir := os.Getenv(releasedVariable)
	if dir == "" {
		dir = filepath.Join(Module(t), "harness", "need", "testdata", "released")
	}
	files, err := filepath.Glob(filepath.Join(dir, "*", pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("no version in %s has a file %s: %v", dir, pattern, err)
	}
	return files
}

// Module returns the root of the module that contains the working directory.
func Module(t testing.TB) string {
	t.Helper()
	file, err := exec.CommandContext(t.Context(), "go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatalf("find the module: %v", err)
	}
	return filepath.Dir(string(file))
}

// Unpack unpacks an archive into a temporary directory, and returns its path.
func Unpack(t testing.TB, archive string) string {
	t.Helper()
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "tar", "-xzf", archive, "-C", dir).CombinedOutput()
	if err != nil {
		t.Fatalf("unpack %s: %v\n%s", archive, err, out)
	}
	return dir
}
