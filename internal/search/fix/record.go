package fix

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/search/trial"
)

// RecordFile is the file in a run directory that holds its [Record].
const RecordFile = "fix.json"

// A Record is what the tests of fixes have found out about a run.
type Record struct {
	Version string       `json:"version"` // of Rift
	Old     *Measurement `json:"old,omitempty"`
	// Result is that of the latest new build. The fields after it describe that build.
	Result Result `json:"result,omitzero"`
	// SystemFile is its system file, unless that was the run's own.
	SystemFile string `json:"system_file,omitempty"`
	// Exec is its command, if it is one.
	Exec *history.Exec `json:"exec,omitempty"`
	// Digest identifies its simulated run with the same seed; see digestOf.
	Digest string `json:"digest,omitempty"`
}

// ReadRecord reads the record in a run directory.
func ReadRecord(dir string) (r Record, err error) {
	path := filepath.Join(dir, RecordFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return Record{}, fmt.Errorf("%s: %w", path, err)
	}
	return r, nil
}

// recordOf returns the record of a run, or an empty one unless this version of Rift has written it.
func recordOf(run *history.Run) Record {
	if r, err := ReadRecord(run.Dir); err == nil && r.Version == build.Version() {
		return r
	}
	return Record{Version: build.Version()}
}

// setResult records the result of a comparison. own is the new build's run with the same seed, or
// nil.
func (r *Record) setResult(result Result, c Comparison, own *history.Run) {
	r.Result, r.SystemFile, r.Digest = result, "", ""
	if c.New.SystemFile != c.Run.Test.SystemFile {
		r.SystemFile, _ = filepath.Abs(c.New.SystemFile) // it has just been read
	}
	if own != nil {
		r.Digest, r.Exec = digestOf(own), own.Test.Exec
	}
}

// save writes the record. Nothing depends on that, so a failure is only a warning.
func (r *Record) save(warnings io.Writer, run *history.Run) {
	if err := history.WriteJSON(filepath.Join(run.Dir, RecordFile), r); err != nil {
		fmt.Fprintf(warnings, "rift: warning: cannot save the measurement: %v\n", err)
	}
}

// digestOf returns a string that is equal for two simulated runs if they read the same programs and
// files, wherever those were, and did the same.
func digestOf(run *history.Run) string {
	sum := sha256.New()
	for _, part := range []any{slices.Sorted(maps.Values(run.Simulation.Depends)), run.Test.Options, run.History, run.Points, run.Executions} {
		_ = json.NewEncoder(sum).Encode(part) // all of them have been read from JSON
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Confirmed reports whether a build is the one that [Confirm] has last found to fix a simulated
// run. To see that, it runs same, the build's trial with the run's seed.
func Confirmed(ctx context.Context, p *trial.Pool, run *history.Run, same trial.Trial) (bool, error) {
	record := recordOf(run)
	if record.Result.Outcome != Fixed || run.Test.Engine != history.Native {
		return false, nil
	}
	own, err := p.Run(ctx, same)
	return err == nil && digestOf(own.Run) == record.Digest, err
}
