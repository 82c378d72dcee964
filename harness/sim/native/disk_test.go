//go:build linux && amd64

package native

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	"rift/harness"
	"rift/internal/base/secret"
)

// createScenario saves the disk that a script leaves.
func createScenario(ctx context.Context, args []string) {
	if err := SaveDisk(ctx, func(harness.Node) (harness.Launch, error) {
		return harness.Launch{Program: "/bin/sh", Args: []string{"-c", "cd " + programData + "; " + args[0]}}, nil
	}); err != nil {
		Fail(err)
	}
}

func TestANodeStartsFromASavedDisk(t *testing.T) {
	t.Parallel()
	const script = "mkdir -m 700 db; head -c 9 /dev/urandom >db/id; ln -s db/id link; chmod 750 ."
	disks := t.TempDir()
	saved := func(script, disks string) string {
		return must(SavedDisk(t.Context(), scenario(t, "create", script), disks, nil, io.Discard))
	}
	first, elsewhere := saved(script, disks), saved(script, t.TempDir())
	id := filepath.Join("db", "id")
	if a, b := must(os.ReadFile(filepath.Join(first, id))), must(os.ReadFile(filepath.Join(elsewhere, id))); len(a) != 9 || string(a) != string(b) {
		t.Errorf("the script wrote %q, and the second time %q", a, b)
	}

	j := scenario(t, "command", "root", "/bin/sh", "-c", "cd "+programData+"; stat -c %a . db; wc -c <link; echo more >>link")
	j.Disk = first
	expect(t, j, "750\n700\n9\n")
	if size := must(os.Stat(filepath.Join(first, id))).Size(); size != 9 {
		t.Errorf("the saved file has %d bytes after a run", size)
	}

	if err := os.Remove(filepath.Join(first, id)); err != nil {
		t.Fatal(err)
	}
	again := saved(script, disks)
	if _, err := os.Stat(filepath.Join(again, id)); again != first || err == nil {
		t.Errorf("the script ran again, for %s after %s", again, first)
	}
	if other := saved("touch a", disks); other == first || other == "" {
		t.Errorf("another script has the disk %q", other)
	}
}

func TestAScriptThatFailsSavesNoDisk(t *testing.T) {
	t.Parallel()
	for _, script := range []string{"touch half; exit 1", "touch half; sleep 1000"} {
		if disk, err := SavedDisk(t.Context(), scenario(t, "create", script), t.TempDir(), nil, io.Discard); disk != "" || err != nil {
			t.Errorf("%s: got %q, %v", script, disk, err)
		}
	}
}

func TestADiskWithASecretIsNotSaved(t *testing.T) {
	t.Parallel()
	for script, saved := range map[string]bool{"echo t0ken-9 >conf": false, "echo t0ken-8 >conf": true} {
		disk, err := SavedDisk(t.Context(), scenario(t, "create", script), t.TempDir(), secret.Of("t0ken-9"), io.Discard)
		if saved != (disk != "") || err != nil {
			t.Errorf("%s: got %q, %v", script, disk, err)
		}
	}
}
