package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"rift/harness/sim/native"
	"rift/internal/search/trial/judge"
	"rift/reports"
	"rift/reports/store"
)

// openTape makes a job record its tape, and opens that in the simulation's memory. The tape may
// have secrets, and few runs need it, so it is not copied.
func (u *unchecked) openTape(j *native.Job) {
	keep := j.Keep
	j.Taped = true
	j.Keep = func(from string, out native.Outcome) (err error) {
		if u.tapeFile != nil { // of an earlier attempt
			u.tapeFile.Close()
		}
		path := filepath.Join(from, native.TapeFile)
		u.tapeFile, err = os.Open(path)
		return errors.Join(err, os.Remove(path), keep(from, out))
	}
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
