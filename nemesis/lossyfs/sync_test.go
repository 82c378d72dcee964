//go:build linux

package lossyfs

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
)

func TestSync(t *testing.T) {
	for _, model := range Models {
		f := mount(t, Options{Model: model})
		mkdir(t, f.at("folder"))
		for _, path := range []string{"file", "folder/before"} {
			if err := os.WriteFile(f.at(path), []byte("kept"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Rename(f.at("folder/before"), f.at("folder/file")); err != nil {
			t.Fatal(err)
		}
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(f.at("later"), []byte("lost"), 0o644); err != nil {
			t.Fatal(err)
		}
		failPower(t, f)
		for path, want := range map[string]string{"file": "kept", "folder/file": "kept", "later": ""} {
			if got, _ := os.ReadFile(f.at(path)); string(got) != want {
				t.Errorf("%s: after a power failure, %s is %q, want %q", model, path, got, want)
			}
		}
	}
}

func TestSyncfsPersistsOnlyItsFileSystem(t *testing.T) {
	for target, want := range map[string]string{`"$0"`: "kept\n", "/proc": ""} {
		f, done := mount(t, Options{}), make(chan error)
		go func() {
			runtime.LockOSThread()
			err := f.WatchSyncs()
			if err == nil {
				err = exec.Command("sh", "-c", `echo kept >"$0" && sync -f `+target, f.at("file")).Run()
			}
			done <- err
		}()
		checkError(t, "sync", <-done, nil)
		failPower(t, f)
		if got, _ := os.ReadFile(f.at("file")); string(got) != want {
			t.Errorf("after a sync of %s, the file has %q, want %q", target, got, want)
		}
	}
}
