package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"rift/harness/history"
)

// A build is a rift program that is measured.
type build struct {
	program string
	label   string // its file name
	// dir holds its results. The name has the program's hash, so no other program's are reused.
	dir string
}

func newBuild(program string) (build, error) {
	content, err := os.ReadFile(program)
	label := filepath.Base(program)
	return build{program, label, filepath.Join(*dir, fmt.Sprintf("%s-%.6x", label, sha256.Sum256(content)))}, err
}

var punctuation = regexp.MustCompile(`[^\w.]+`)

// soakDir returns the results directory of a soak. Its result is beside it.
func (b build) soakDir(flags string, seed int) string {
	name := punctuation.ReplaceAllString(flags, "-")
	return filepath.Join(b.dir, fmt.Sprintf("%s-%.3x", name[max(0, len(name)-50):], sha256.Sum256([]byte(flags))), fmt.Sprint("seed-", seed))
}

// load returns the saved result of a soak, which is zero if it has not begun.
func (b build) load(flags string, seed int) (r result) {
	if text, err := os.ReadFile(b.soakDir(flags, seed) + ".json"); err == nil {
		_ = json.Unmarshal(text, &r) // save writes it atomically
	}
	return r
}

func (b build) save(flags string, seed int, r result) error {
	path := b.soakDir(flags, seed) + ".json"
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return history.WriteJSON(path, r)
}
