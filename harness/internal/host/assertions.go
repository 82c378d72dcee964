package host

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"rift/harness/history"
)

// Assertions are the files into which the nodes' programs write what they assert. The SDKs of
// Antithesis truncate the file whenever a program starts, so it is kept before each start.
type Assertions struct{ Options }

// assertionsVariable names the file to a program, as Antithesis' SDKs expect it.
const assertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

// assertionsFile is the file's name.
const assertionsFile = "sdk.jsonl"

// Folder is where a node's file is on this machine. Not in its data directory, which faults damage
// and wipe.
func (a Assertions) Folder(node string) string { return filepath.Join(a.Data, node+".assertions") }

// Env returns the variable for a program that sees the node's folder at this path.
func (Assertions) Env(folder string) string {
	return assertionsVariable + "=" + filepath.Join(folder, assertionsFile)
}

// Make makes the folder of a node, in which any user may write.
func (a Assertions) Make(node string) error {
	folder := a.Folder(node)
	err := os.MkdirAll(folder, 0o777)
	if err == nil {
		err = os.Chmod(folder, 0o777) // whatever the umask is
	}
	if err != nil {
		return fmt.Errorf("make the folder for the assertions of %s: %w", node, err)
	}
	return nil
}

// Keep moves what a node that is down has written to the end of its file in the run's folder.
func (a Assertions) Keep(node string) error {
	path := filepath.Join(a.Folder(node), assertionsFile)
	from, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("keep the assertions of %s: %w", node, err)
	}
	defer from.Close()
	if err := appendTo(filepath.Join(a.Dir, history.AssertionsDir, node+".jsonl"), from); err != nil {
		return fmt.Errorf("keep the assertions of %s: %w", node, err)
	}
	return os.Remove(path)
}

// appendTo adds lines to a file. The last one may be cut off, as the program may have been killed.
func appendTo(path string, lines io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, lines)
	_, ended := to.WriteString("\n")
	return errors.Join(err, ended, to.Close())
}
