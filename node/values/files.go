package values

import (
	"os"
	"path/filepath"
	"strconv"
)

// fileBytes is the length from which a record gets a file of its own. The engine copies a record
// several times on its way to the disk, which then costs more than creating a file.
const fileBytes = 32 << 10

// files is a disk with one file for each record, in the folder that it names.
type files string

func (f files) path(number uint64) string {
	return filepath.Join(string(f), strconv.FormatUint(number, 10)+".value")
}

func (f files) set(number uint64, b []byte) error { return os.WriteFile(f.path(number), b, 0o600) }
func (f files) get(number uint64) ([]byte, error) { return os.ReadFile(f.path(number)) }
func (f files) remove(number uint64, _ int) error { return os.Remove(f.path(number)) }
func (files) close() error                        { return nil }
