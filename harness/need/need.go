// Package need says what a test needs of the machine that it runs on. A test that lacks it is
// skipped, and `make test` lists it at its end, since go test keeps silent about skipped tests;
// where the environment requires what is missing, as CI does, the test fails. No test calls Skip
// itself.
package need

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// These variables of the environment, set to 1, make a test fail that lacks what it needs.
const (
	// Docker, root, and all else that a machine can be given
	requireMachine = "RIFT_REQUIRE_DOCKER"
	requireSystems = "RIFT_REQUIRE_SYSTEMS" // what `make systems` gets
)

// listed is the variable that names the file to which skipped tests are added, a line each. `make
// test` names a new one each time, so that go test takes no result from its cache that rests on a
// skip: nobody else reads the variable.
const listed = "RIFT_SKIPPED"

// Machine is for what a machine can be given: err is why it lacks it, or nil.
func Machine(t testing.TB, err error) {
	t.Helper()
	check(t, err, requireMachine)
}

// Systems is for the systems under test that `make systems` gets: err is why they are not here, or
// nil.
func Systems(t testing.TB, err error) {
	t.Helper()
	check(t, err, requireSystems)
}

// Histories is the folder of recorded histories with known verdicts that RIFT_HISTORIES names. They
// are no part of the project: a test that is for them is skipped in silence if it names none.
func Histories(t testing.TB) string {
	t.Helper()
	const variable = "RIFT_HISTORIES"
	dir := os.Getenv(variable)
	Asked(t, dir != "", "recorded histories, in a folder that "+variable+" names")
	if _, err := os.Stat(dir); err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return dir
}

// Kernel is for what depends on how this kernel was built, which nobody can install: a test that
// lacks it is listed, and fails nowhere.
func Kernel(t testing.TB, err error) {
	t.Helper()
	check(t, err, "")
}

// KernelAllows is like Kernel for a command that must succeed.
func KernelAllows(t testing.TB, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		Kernel(t, fmt.Errorf("`%s`: %w: %s", cmd, err, strings.Join(strings.Fields(string(out)), " ")))
	}
}

// Kubernetes is for the cluster that `make kubernetes-test` starts. Its programs take minutes to
// build, so any other command only lists such a test.
func Kubernetes(t testing.TB) {
	t.Helper()
	if os.Getenv("RIFT_KUBE_TEST") != "1" {
		check(t, errors.New("it needs Kubernetes: run `make kubernetes-test`"), "")
	}
}

// Root is for what only root may do.
func Root(t testing.TB, what string) {
	t.Helper()
	if os.Geteuid() != 0 {
		Machine(t, errors.New(what+" needs root"))
	}
}

// Program is the path of a program that the machine has.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	Machine(t, err)
	return path
}

// FUSE is for file systems that a program makes, as nemesis/lossyfs does.
func FUSE(t testing.TB) {
	t.Helper()
	Root(t, "mounting")
	if err := unix.Access("/dev/fuse", unix.R_OK|unix.W_OK); err != nil {
		Machine(t, fmt.Errorf("/dev/fuse: %w", err))
	}
}

// Asked is for what is done only on request, and is no test that a machine could lack anything for:
// it is skipped in silence unless it was asked for.
func Asked(t testing.TB, asked bool, how string) {
	t.Helper()
	if !asked {
		t.Skip("not asked for: ", how)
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
