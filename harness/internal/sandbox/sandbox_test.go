//go:build linux

package sandbox

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

// dirVariable names the test's directory, for the process that creates the sandbox.
const dirVariable = "SANDBOX_TEST_DIR"

// The test mounts a file system, a file and a read-only directory. In a user namespace, overlayfs
// then refuses the directories above them.
func TestMountsOfTheMachineAreProtected(t *testing.T) {
	if dir := os.Getenv(dirVariable); dir != "" {
		changeFiles(t, dir)
		return
	}
	need.Root(t, "mounting")
	need.KernelAllows(t, "unshare", "-rmn", "true")
	const script = `cd "$1"; shift
mkdir 'a, b:c' plain fixed; mount -t tmpfs none 'a, b:c'; mkdir 'a, b:c/inner'; mount -t tmpfs none 'a, b:c/inner'
for f in 'a, b:c/inner/f' plain/f fixed/f source bound; do echo old >"$f"; done
mount --bind source bound; mount --bind -o ro fixed fixed; ln -s plain link
state() { find . -printf '%p %m %s %T@\n'; }
before=$(state); "$@"; [ "$before" = "$(state)" ]`
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, flags := range map[string]string{"root": "-n", "a user namespace": "-rmn"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			cmd := exec.CommandContext(t.Context(), "unshare", "-m", "sh", "-ec", script, "sh", dir,
				"unshare", flags, self, "-test.v", "-test.run=^"+filepath.Dir(t.Name())+"$")
			cmd.Env = append(os.Environ(), dirVariable+"="+dir)
			if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

func changeFiles(t *testing.T, dir string) {
	s, err := New(Spec{Network: "/proc/self/ns/net", Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	const script = `for f in 'a, b:c/inner/f' link/f fixed/f; do echo new >>"$f"; mv "$f" "$f.moved"; cat "$f.moved"; done
echo created >created; cat created bound; (echo new >bound || rm bound || chmod 0 bound || true) 2>/dev/null`
	var out []byte
	err = cmp.Or(s.Mount(nil), s.Do(func() (err error) {
		out, err = exec.Command("sh", "-ec", script).CombinedOutput()
		return err
	}))
	if want := strings.Repeat("old\nnew\n", 3) + "created\nold\n"; err != nil || string(out) != want {
		t.Errorf("got %q, error %v; want %q", out, err, want)
	}
}
