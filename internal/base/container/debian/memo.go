package debian

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// aptState lists the files and directories that decide what apt-get would install.
var aptState = []string{"/etc/apt", "/var/lib/apt/lists"}

// remembered returns the output of ask, which calls apt-get about some packages. That takes over a
// second, and every run needs it. So the output is kept until apt's lists or settings change.
func remembered(ctx context.Context, packages []string, ask func(context.Context) (string, error)) (string, error) {
	dir, err := archiveFolder()
	if err != nil || os.Getenv("APT_CONFIG") != "" { // its state may be anywhere
		return ask(ctx)
	}
	file := filepath.Join(dir, fmt.Sprintf("closure-%x", fingerprint(packages)))
	if kept, err := os.ReadFile(file); err == nil {
		return string(kept), nil
	}
	printed, err := ask(ctx)
	if err == nil {
		keep(file, printed)
	}
	return printed, err
}

// fingerprint returns a hash of the packages and of apt's state.
func fingerprint(packages []string) []byte {
	h := sha256.New()
	fmt.Fprintln(h, essential, packages)
	program, _ := exec.LookPath("apt-get") // closure has found it
	for _, root := range append([]string{program}, aptState...) {
		_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
				fmt.Fprintln(h, path, info.Size(), info.ModTime().UnixNano())
			}
			return nil // apt-get cannot read it either
		})
	}
	return h.Sum(nil)[:12]
}

// keep writes a file of the cache, which other runs may be reading. A failure only costs time.
func keep(file, text string) {
	part := fmt.Sprintf("%s.%d", file, os.Getpid())
	if os.WriteFile(part, []byte(text), 0o644) != nil || os.Rename(part, file) != nil {
		os.Remove(part)
	}
}
