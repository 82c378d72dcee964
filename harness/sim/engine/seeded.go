package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"rift/harness/sim/internal/scheduler"
)

// buildSeeded runs go build for WebAssembly with a changed scheduler, whose overlay it writes into
// dir. The first argument may add an overlay of its own. The command's output goes to out.
func buildSeeded(out io.Writer, dir string, args []string) error {
	env, err := exec.Command("go", "env", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return fmt.Errorf("find Go's sources: %w", err)
	}
	root, cache, _ := strings.Cut(strings.TrimSpace(string(env)), "\n")
	build := exec.Command("go")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	// A downloaded toolchain is in the module cache, whose files an overlay may not replace. So it
	// is used through a link. The go in the PATH would switch back to it, and reset GOROOT.
	if below, err := filepath.Rel(cache, root); err == nil && filepath.IsLocal(below) {
		if root, err = link(root, dir); err != nil {
			return fmt.Errorf("link to the downloaded toolchain: %w", err)
		}
		build.Path = filepath.Join(root, "bin", "go")
		build.Env = append(build.Env, "GOROOT="+root, "GOTOOLCHAIN=local")
	}
	overlay, err := scheduler.WriteOverlay(root, dir)
	if own, ok := strings.CutPrefix(args[0], "-overlay="); ok && err == nil {
		args, err = args[1:], addOverlay(overlay, own)
	}
	if err != nil {
		return err
	}
	// With a commit stamp in the program, each commit would give a seed another history.
	build.Args = append([]string{build.Path, "build", "-buildvcs=false", "-overlay=" + overlay}, args...)
	build.Stdout, build.Stderr = out, out
	if err := build.Run(); err != nil {
		return fmt.Errorf("build with the seeded scheduler: %w", err)
	}
	return nil
}

// addOverlay adds the replacements in one overlay file to another.
func addOverlay(to, from string) error {
	var all struct{ Replace map[string]string }
	for _, path := range []string{to, from} {
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, &all)
		}
		if err != nil {
			return fmt.Errorf("read the overlay %s: %w", path, err)
		}
	}
	text, _ := json.Marshal(all) // of strings, which never fails
	return os.WriteFile(to, text, 0o644)
}

// link makes a symbolic link to a toolchain in dir, and returns its absolute path.
func link(root, dir string) (string, error) {
	path, err := filepath.Abs(filepath.Join(dir, "_goroot")) // patterns of packages skip this name
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	if err := os.RemoveAll(path); err != nil {
		return "", err
	}
	return path, os.Symlink(root, path)
}
