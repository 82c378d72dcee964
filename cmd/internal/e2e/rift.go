package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"rift/harness/built"
)

// The documented exit codes.
const (
	ExitValid   = 0
	ExitInvalid = 1
	ExitUnknown = 2
	ExitFailed  = 3
	ExitUsage   = 64
)

// Rift runs rift, and returns its exit code, its standard output and its standard error.
func Rift(t *testing.T, args ...string) (code int, out, errOut string) {
	t.Helper()
	return RiftWith(t, nil, args...)
}

// RiftWith is like [Rift], with further environment variables.
func RiftWith(t *testing.T, env []string, args ...string) (code int, out, errOut string) {
	t.Helper()
	var o, e bytes.Buffer
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = &o, &e, append(os.Environ(), env...)
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), o.String(), e.String()
}

// Output runs rift, and returns its exit code and all that it has printed.
func Output(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	return OutputIn(t, "", args...)
}

// OutputIn is like [Output], in another directory.
func OutputIn(t *testing.T, dir string, args ...string) (code int, out string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...)
	cmd.Dir = dir
	printed, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(printed)
}

// Expect runs rift, and requires an exit code and a part of its output, which it returns.
func Expect(t *testing.T, want int, mention string, args ...string) string {
	t.Helper()
	return ExpectIn(t, "", want, mention, args...)
}

// ExpectIn is like [Expect], in another directory.
func ExpectIn(t *testing.T, dir string, want int, mention string, args ...string) string {
	t.Helper()
	code, out := OutputIn(t, dir, args...)
	if code != want || !strings.Contains(out, mention) {
		t.Fatalf("rift %s: exit %d, want %d and %q\n%s", strings.Join(args, " "), code, want, mention, out)
	}
	return out
}

// ExpectUntil is like [ExpectIn], but presses Ctrl-C as soon as rift has printed what it must.
// That spares a test the work that it is not about, such as a soak's shrinking.
func ExpectUntil(t *testing.T, dir string, want int, mention string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...)
	out := &Trigger{On: mention, Then: func() { _ = cmd.Process.Signal(os.Interrupt) }} // it may have ended
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, out
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != want || !strings.Contains(out.String(), mention) {
		t.Fatalf("rift %s: %v, want exit code %d and %q\n%s", strings.Join(args, " "), err, want, mention, out)
	}
	return out.String()
}

// Match is like [Expect], with patterns for the output.
func Match(t *testing.T, want int, args []string, patterns ...string) string {
	t.Helper()
	out := Expect(t, want, "", args...)
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("rift %q: no %s in\n%s", args, pattern, out)
		}
	}
	return out
}

// Details returns what rift report prints for the soak whose summary is in some output.
func Details(t *testing.T, out string) string {
	t.Helper()
	m := regexp.MustCompile(`(?m)^details (.*)/soak.html$`).FindStringSubmatch(out)
	if m == nil {
		t.Fatalf("there is no summary of a soak in\n%s", out)
	}
	return Expect(t, ExitValid, "", "report", m[1])
}

// InOrder checks that some patterns match a text one after another.
func InOrder(t *testing.T, text string, patterns ...string) {
	t.Helper()
	rest := text
	for _, pattern := range patterns {
		at := regexp.MustCompile(pattern).FindStringIndex(rest)
		if at == nil {
			t.Fatalf("%q is missing, or out of order, in\n%s", pattern, text)
		}
		rest = rest[at[1]:]
	}
}
