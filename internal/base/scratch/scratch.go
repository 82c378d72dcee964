// Package scratch creates temporary directories that do not pile up if their process is killed.
//
// A process holds a lock on each of its directories, and removes those that nobody holds when it
// creates its first.
package scratch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const prefix = "rift-scratch-"

// grace is how long a new directory may be without its lock.
const grace = time.Minute

var (
	swept sync.Once

	mu    sync.Mutex
	locks []*os.File
)

// Dir creates a directory that only this user may enter. The caller should remove it.
func Dir() (string, error) {
	swept.Do(sweep)
	dir, err := os.MkdirTemp("", prefix)
	if err != nil {
		return "", err
	}
	mu.Lock()
	defer mu.Unlock()
	locks = slices.DeleteFunc(locks, releaseIfRemoved)
	if f, ok := lock(dir); ok { // on a file system without locks, sweep removes nothing
		locks = append(locks, f)
	}
	return dir, nil
}

func lock(dir string) (*os.File, bool) {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, false
	}
	if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		f.Close()
		return nil, false
	}
	return f, true
}

func releaseIfRemoved(f *os.File) bool {
	_, err := os.Lstat(f.Name())
	if err != nil {
		f.Close()
	}
	return err != nil
}

// sweep removes this user's directories whose processes have exited.
func sweep() {
	entries, _ := os.ReadDir(os.TempDir()) // the next process tries again
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), prefix) {
			continue
		}
		info, err := entry.Info()
		if err != nil || time.Since(info.ModTime()) < grace || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
			continue
		}
		if f, ok := lock(filepath.Join(os.TempDir(), entry.Name())); ok {
			_ = os.RemoveAll(f.Name()) // likewise
			f.Close()
		}
	}
}
