package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/reports"
	"rift/reports/store"
)

// simulateTaped runs a test on unmodified programs, and fills the world's tape if it has one.
func (r Runner) simulateTaped(ctx context.Context, s runspec.Spec, world sim.Spec) (native.Outcome, error) {
	if world.Tape == nil {
		return r.simulateNative(ctx, s, world.Dir, nil)
	}
	path := filepath.Join(world.Dir, native.TapeFile)
	defer os.Remove(path)
	out, err := r.simulateNative(ctx, s, world.Dir, func(j *native.Job) { j.Taped = true })
	if unread := world.Tape.Load(path); err == nil && unread != nil && !errors.Is(unread, fs.ErrNotExist) {
		err = fmt.Errorf("read the run's messages: %w", unread)
	}
	return out, err
}

// saveExcerpt keeps the messages, file calls and log lines around a run's violations, and adds
// them to its reports.
func (u unchecked) saveExcerpt(checked judge.Outcome) error {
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
