package host

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"rift/harness/history"
	"rift/internal/base/secret"
)

// Assertions manages the files to which nodes write their assertions. The Antithesis SDKs truncate
// the file when a program starts, so it is saved before each start.
type Assertions struct{ Options }

// AssertionsVariable is where the Antithesis SDKs look for the file's path.
const AssertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// assertionsFile is the file's name.
const assertionsFile = "sdk.jsonl"

// Folder returns the host directory of a node's file. It is outside the data directory, which
// faults damage and wipe.
func (a Assertions) Folder(node string) string { return filepath.Join(a.Data, node+".assertions") }

// Env returns the environment entry for a program that sees that directory at folder.
func (Assertions) Env(folder string) string {
	return AssertionsVariable + "=" + filepath.Join(folder, assertionsFile)
}

// Make creates a node's directory, writable by any user.
func (a Assertions) Make(node string) error {
	folder := a.Folder(node)
	err := os.MkdirAll(folder, 0o777)
	if err == nil {
		err = os.Chmod(folder, 0o777) // regardless of the umask
	}
	if err != nil {
		return fmt.Errorf("create the assertions directory of %s: %w", node, err)
	}
	return nil
}

// SDKDir is where a node in a container, or in the simulation, sees its assertions directory. It
// cannot be below /rift, which may be a program.
const SDKDir = "/rift-assertions"

// An SDKReader is a Hosts that can read the files in a node's assertions directory.
type SDKReader interface {
	// ReadSDK returns the content of those whose names match a pattern.
	ReadSDK(node, pattern string) []byte
}

// ReadSDK implements [SDKReader].
func (a Assertions) ReadSDK(node, pattern string) (all []byte) {
	for _, path := range a.files(node, pattern) {
		content, _ := os.ReadFile(path) // it may have been moved meanwhile
		all = append(all, content...)
	}
	return all
}

// files returns the paths of a node's regular files whose names match a pattern.
func (a Assertions) files(node, pattern string) (paths []string) {
	entries, _ := os.ReadDir(a.Folder(node)) // or it has none
	for _, e := range entries {
		if matches, _ := filepath.Match(pattern, e.Name()); matches && e.Type().IsRegular() {
			paths = append(paths, filepath.Join(a.Folder(node), e.Name()))
		}
	}
	return paths
}

// Keep moves the assertions of a stopped node's processes to the end of its file in the run
// directory.
func (a Assertions) Keep(node string) error {
	for _, path := range a.files(node, "*.jsonl") {
		if err := MoveAssertions(path, a.Dir, node, a.Secrets); err != nil {
			return err
		}
	}
	return nil
}

// MoveAssertions moves a file of assertions, if it exists, to the end of a node's in a run
// directory.
func MoveAssertions(path, dir, node string, secrets *secret.Redactor) error {
	from, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		defer from.Close()
		err = appendTo(filepath.Join(dir, history.AssertionsDir, node+".jsonl"), from, secrets)
	}
	if err != nil {
		return fmt.Errorf("save the assertions of %s: %w", node, err)
	}
	return os.Remove(path)
}

// appendTo adds lines to a file. The last one may be cut off, as the program may have been killed.
func appendTo(path string, lines io.Reader, secrets *secret.Redactor) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return secrets.Copy(path, io.MultiReader(lines, strings.NewReader("\n")))
}
