package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

// TestTheChangesFit holds the changes against the version of wazero that go.mod names.
func TestTheChangesFit(t *testing.T) {
	from, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		t.Fatal(err)
	}
	to := t.TempDir()
	if err := patch(strings.TrimSpace(string(from)), to); err != nil {
		t.Fatal(err)
	}
	for _, c := range changes {
		if b, err := os.ReadFile(filepath.Join(to, c.file)); err != nil || strings.Count(string(b), c.new) != 1 {
			t.Errorf("%s: not changed: %v", c.file, err)
		}
	}
}

// TestMissingModuleIsDownloaded begins without any module, as on a new machine.
func TestMissingModuleIsDownloaded(t *testing.T) {
	need.Full(t)
	cache, err := exec.Command("go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	empty := t.TempDir()
	t.Setenv("GOMODCACHE", empty)
	t.Setenv("GOPROXY", "file://"+filepath.Join(strings.TrimSpace(string(cache)), "cache", "download"))
	t.Setenv("GOFLAGS", "-modcacherw") // so that TempDir can be removed
	dir, err := download()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil || !strings.HasPrefix(dir, empty) {
		t.Errorf("downloaded into %q, not below %q: %v", dir, empty, err)
	}
}

func TestAnotherVersionIsRefused(t *testing.T) {
	from := t.TempDir()
	for _, c := range changes[1:] {
		if err := update(filepath.Join(from, c.file), []byte(c.old)); err != nil {
			t.Fatal(err)
		}
	}
	if err := patch(from, t.TempDir()); !errors.Is(err, errOther) || !strings.Contains(err.Error(), changes[0].file) {
		t.Errorf("%v", err)
	}
}
