package fix

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"rift/harness/history"
)

// recordFile is the file in a run directory that holds its [Record].
const recordFile = "fix.json"

// A Record is what the latest test of a fix has found out about a run.
type Record struct {
	// Result is that of the new build. The fields after it describe that build.
	Result Result `json:"result,omitzero"`
	// SystemFile is its system file, unless that was the run's own.
	SystemFile string `json:"system_file,omitempty"`
	// Exec is its command, if it is one.
	Exec *history.Exec `json:"exec,omitempty"`
}

// ReadRecord returns the record in a run directory. Most runs have none, and it is then zero.
func ReadRecord(dir string) (r Record) {
	if b, err := os.ReadFile(filepath.Join(dir, recordFile)); err != nil || json.Unmarshal(b, &r) != nil {
		return Record{}
	}
	return r
}

// save writes the record of a test. own is the new build's run with the same seed, or nil.
func (c *Comparison) save(t *test, result Result, own *history.Run) {
	r := Record{Result: result}
	if c.New.SystemFile != c.Run.Test.SystemFile {
		r.SystemFile, _ = filepath.Abs(c.New.SystemFile) // it has just been read
	}
	if own != nil {
		r.Exec = own.Test.Exec
	}
	if err := history.WriteJSON(filepath.Join(c.Run.Dir, recordFile), r); err != nil { // nothing depends on it
		fmt.Fprintf(t.Pool.Err, "rift: warning: cannot save the result: %v\n", err)
	}
}
