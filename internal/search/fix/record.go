package fix

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// RecordFile is the file in a run directory that holds its [Record].
const RecordFile = "fix.json"

// A Record is what the tests of fixes have found out about a run.
type Record struct {
	Version string      `json:"version"` // of Rift
	Old     Measurement `json:"old,omitzero"`
	// Result is that of the latest new build. The fields after it describe that build.
	Result Result `json:"result,omitzero"`
	// SystemFile is its system file, unless that was the run's own.
	SystemFile string `json:"system_file,omitempty"`
	// Exec is its command, if it is one.
	Exec *history.Exec `json:"exec,omitempty"`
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
	r.Result, r.SystemFile = result, ""
	if c.New.SystemFile != c.Run.Test.SystemFile {
		r.SystemFile, _ = filepath.Abs(c.New.SystemFile) // it has just been read
	}
	if own != nil {
		r.Exec = own.Test.Exec
	}
}

// save writes the record. Nothing depends on that, so a failure is only a warning.
func (r *Record) save(warnings io.Writer, run *history.Run) {
	if err := history.WriteJSON(filepath.Join(run.Dir, RecordFile), r); err != nil {
		fmt.Fprintf(warnings, "rift: warning: cannot save the measurement: %v\n", err)
	}
}

// MeasureOld is like [Measure], with as many tries as the test of a fix would give the old build.
// It returns what [Confirm] has measured instead, if that has been enough.
func MeasureOld(ctx context.Context, p *trial.Pool, run *history.Run, s Subject, old *trial.Build) (Measurement, error) {
	enough := func(rate tally.Tally) bool { return rate.Failed >= simulatedProof }
	if m := recordOf(run).Old; enough(m.Rate) {
		return m, nil
	}
	return Measure(ctx, p, run, s, old, s.Limits().Tries/giveUpShare, enough)
}
