package runner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"rift/harness/sim/native"
	"rift/internal/search/trial/judge"
	"rift/reports"
	"rift/reports/store"
)

// takeTape takes the tape of unmodified programs out of the run's directory, since it may have
// secrets. Few runs need it, so it is only opened.
func (u *unchecked) takeTape() (err error) {
	path := filepath.Join(u.dir, native.TapeFile)
	if u.tapeFile, err = os.Open(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, os.Remove(path))
}

// saveExcerpt keeps the messages, file calls and log lines around a run's violations, and adds
// them to its reports.
func (u unchecked) saveExcerpt(checked judge.Outcome) error {
	if u.tapeFile != nil {
		if err := u.tape.Load(u.tapeFile); err != nil {
			return fmt.Errorf("read the run's messages: %w", err)
		}
	}
	run := checked.Run
	kept := u.tape.Decode().Around(reports.Moments(run, checked.Report))
	kept.Clean(u.secrets.redactor(), u.secrets.given)
	if err := kept.Save(u.dir); err != nil {
		return fmt.Errorf("save the messages around the violation: %w", err)
	}
	run.Messages, run.DiskCalls, run.Output = kept.Messages, kept.Calls, kept.Output
	if err := reports.Write(u.dir, run, checked.Report); err != nil {
		return err
	}
	return store.WriteSummary(run, checked.Report) // it must not be older than the results
}
