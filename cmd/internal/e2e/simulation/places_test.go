package simulation

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/cmd/internal/program/emulator"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/base/cli/shell"
)

// The scripts that restrict rift as containers do: they cover a part of /proc, or forbid user
// namespaces.
const (
	coveredProc  = `mount --rbind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && exec "$@"`
	noNamespaces = `echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --bounding-set=-all "$@"`
)

// restricted runs rift after a script, without Docker, and returns its exit code and its output.
func restricted(t *testing.T, script string, args ...string) (int, string) {
	t.Helper()
	unshare := []string{"-Urm", "sh", "-c", script, "sh"}
	need.KernelAllows(t, "unshare", append(unshare, "/bin/true")...)
	cmd := exec.CommandContext(t.Context(), "unshare", slices.Concat(unshare, []string{built.Program(t, "rift")}, args)...)
	cmd.Env = append(os.Environ(), "DOCKER_HOST=unix://"+filepath.Join(t.TempDir(), "none.sock"))
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestAFailureReplaysInRestrictedPlaces(t *testing.T) {
	t.Parallel()
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, "at 300ms power one loss=all for 20ms\n",
		e2e.CrashStore(t, "log", "sync-first"), "-w", "durability", "--time", "500ms", "--rate", "50", "-c", "1")
	replay := func(t *testing.T, script string) (emulated bool) {
		code, out := restricted(t, script, "replay", dir, "--store", t.TempDir())
		if code != e2e.ExitInvalid || !strings.Contains(out, "byte-identical") {
			t.Errorf("exit code %d:\n%s", code, out)
		}
		return strings.Contains(out, "QEMU")
	}
	t.Run("a container's proc", func(t *testing.T) {
		if replay(t, coveredProc) {
			t.Error("it was emulated")
		}
	})
	t.Run("a read-only run", func(t *testing.T) {
		replay(t, "mount --bind -o ro "+shell.Quote(dir)+" "+shell.Quote(dir)+` && exec "$@"`)
	})
	t.Run("no namespaces", func(t *testing.T) {
		need.Full(t)
		_, missing := emulator.Find()
		if need.Machine(t, missing); !replay(t, noNamespaces) {
			t.Error("it does not say that it was emulated")
		}
	})
}

func TestASoakThatCannotRunSaysWhatWouldHelp(t *testing.T) {
	t.Parallel()
	withoutQEMU := strings.Replace(noNamespaces, `"$@"`, `env PATH=/nowhere "$@"`, 1)
	code, out := restricted(t, withoutQEMU, "soak", e2e.TutorialStore(t), "--runs", "1", "--store", t.TempDir())
	if code != e2e.ExitFailed || !strings.Contains(out, "allow user namespaces") || !strings.Contains(out, "install QEMU") ||
		strings.Contains(out, "as root") || strings.Contains(out, "running on real nodes") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestASeedGivesTheSameRunInACloneAndWhenInstalled(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	clone, installed := built.Program(t, "rift"), filepath.Join(t.TempDir(), "rift")
	if out, err := exec.CommandContext(t.Context(), "cp", clone, installed).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var histories []string
	for _, rift := range []string{clone, installed} {
		store := t.TempDir()
		out, _ := exec.CommandContext(t.Context(), rift, "sim", "--engine", "native", "--nodes", "1", "--time", "2s", "--seed", "2", "--date", "2030-06-15", "--store", store).CombinedOutput()
		recorded, err := os.ReadFile(filepath.Join(store, "latest", history.HistoryFile))
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		histories = append(histories, string(recorded))
	}
	if histories[0] != histories[1] || histories[0] == "" {
		t.Error("the histories differ, or are empty")
	}
}
