//go:build linux

package lossyfs

import (
	"bytes"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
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

// runFiltered runs a script under the file system's seccomp filter, with $0 as the path of "file".
func runFiltered(t *testing.T, f *FS, script string) string {
	t.Helper()
	var out []byte
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		err := f.FilterCalls()
		if err == nil {
			out, err = exec.Command("sh", "-c", script, f.at("file")).Output()
		}
		done <- err
	}()
	checkError(t, script, <-done, nil)
	return string(out)
}

func TestSyncfsPersistsOnlyItsFileSystem(t *testing.T) {
	for target, want := range map[string]string{`"$0"`: "kept\n", "/proc": ""} {
		f := mount(t, Options{})
		runFiltered(t, f, `echo kept >"$0" && sync -f `+target)
		failPower(t, f)
		if got, _ := os.ReadFile(f.at("file")); string(got) != want {
			t.Errorf("after a sync of %s, the file has %q, want %q", target, got, want)
		}
	}
}

// TestCountedSyncsPersistWhatCameBefore has a process that is already running, as in a container.
func TestCountedSyncsPersistWhatCameBefore(t *testing.T) {
	for script, want := range map[string]string{
		`echo kept >"$0"; sync -f "$0"`:                   "kept\n",
		`echo kept >"$0"; sync -f "$0"; echo lost >>"$0"`: "kept\n",
		`sync -f "${0%/*}"; echo lost >"$0"`:              "",
		`echo lost >"$0"`:                                 "",
	} {
		f := mount(t, Options{})
		cmd := exec.Command("sh", "-c", "read -r line; "+script, f.at("file"))
		input, _ := cmd.StdinPipe() // it fails only after the start
		checkError(t, "start", cmd.Start(), nil)
		err := f.CountSyncs(cmd.Process.Pid)
		input.Close()
		checkError(t, script, cmd.Wait(), nil)
		need.Kernel(t, err)
		failPower(t, f)
		if got, _ := os.ReadFile(f.at("file")); string(got) != want {
			t.Errorf("after %s, the file has %q, want %q", script, got, want)
		}
	}
}

func TestAnEvictionShowsWhatAFailedFsyncHasDropped(t *testing.T) {
	f := mount(t, Options{})
	file := file(t, f, "file", bytes.Repeat([]byte("o"), 2*pageSize))
	_, err := file.WriteAt([]byte("nn"), pageSize-1)
	checkError(t, "write", err, nil)
	armOnly(t, f, Faults{FsyncError: Chance{Nth: 1}})
	checkError(t, "fsync", file.Sync(), unix.EIO)
	for _, step := range []struct{ evict, want string }{
		{"true", "nn"},
		{`dd if="$0" iflag=nocache bs=4096 skip=1 count=0`, "no"},
		{`dd if="$0" iflag=nocache count=0`, "oo"},
	} {
		if got := runFiltered(t, f, step.evict+` && tail -c +4096 "$0" | head -c 2`); got != step.want {
			t.Errorf("after %s, the file has %q, want %q", step.evict, got, step.want)
		}
	}
}
