package runner

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/terminal"
	"rift/internal/history/masked"
	"rift/internal/search/trial/runspec"
)

// ProvideImages obtains the images of a system. They are built as for Docker.
func (r Runner) ProvideImages(ctx context.Context, s harness.System) error {
	return r.provideFor(ctx, s, "docker")
}

// simulateNative runs a test on unmodified programs, and records it in dir. If adjust is not nil,
// it may change what the job records.
func (r Runner) simulateNative(ctx context.Context, s runspec.Spec, dir string, adjust func(*native.Job)) (out native.Outcome, err error) {
	if s.Origin.Env == nil {
		s.Origin.Env = guestEnv()
	}
	if _, err := takeSecrets(&s); err != nil {
		return out, err
	}
	j, paths, err := r.job(ctx, s, dir)
	if err != nil {
		return out, err
	}
	j.Keep = func(from string, out native.Outcome) error { return keepMasked(s, out.Files, from, dir) }
	if adjust != nil {
		adjust(&j)
	}
	before := secretsOf(s, nil)
	if err := runspec.Write(dir, masked.Test(s.Test, before.redactor()), s.Plan()); err != nil {
		return out, err
	}
	var simulated time.Duration
	live := terminal.NewLive(r.Progress, terminal.PlainEvery, func() string {
		if s.Test.Exec != nil {
			return fmt.Sprintf("simulated %s", simulated.Round(time.Millisecond))
		}
		return fmt.Sprintf("simulated %s so far; the run is its set-up, %s of load, and the final checks", simulated.Round(time.Second), time.Duration(s.Test.Time))
	})
	defer interrupt.Allow(ctx, interrupt.SaveTime)() // the simulation saves the run as it exits
	j.Secret, j.Brief, j.UsualWork = s.Test.Exec == nil && before.given, s.Test.Brief, r.UsualWork
	out, failed := r.runJob(ctx, j, func(now time.Duration) {
		if live.Change(func() { simulated = now }); r.OnSimulated != nil {
			r.OnSimulated(now)
		}
	})
	live.End()
	if failed != nil {
		failed = withDateAdvice(secretsOf(s, out.Files).redactor().Error(failed), s.Test)
	}
	dropHashes(out)
	var recorded history.Test
	if err = readJSON(filepath.Join(dir, history.TestFile), &recorded); err == nil {
		err = errors.Join(
			history.WriteJSON(filepath.Join(dir, history.TestFile), runspec.WithIdentity(runspec.WithLoad(recorded, s.Test), s.Test)),
			history.WriteJSON(filepath.Join(dir, history.SimulationFile), history.Simulation{
				Depends: out.Depends, Env: s.Origin.Env, Paths: &paths, Refused: out.Refused, RefusedWith: out.RefusedWith,
				Features: out.Features, Processors: out.Processors, Coverage: out.Coverage, Gaps: out.Gaps,
				Work: history.Duration(out.Work), SetUpWork: history.Duration(out.SetUpWork), SharedWork: history.Duration(out.SharedWork),
				RareCode: out.RareCode, Readings: len(out.Readings), ChildFailed: out.ChildFailed, ChildLogged: out.ChildLogged,
				CrashState: out.CrashState, KnownState: out.KnownState, Losses: out.Losses,
			}))
	}
	return out, errors.Join(native.Relocate(failed, dir), err)
}

// outOfDate matches what TLS libraries and license checks report if the date does not suit them.
var outOfDate = regexp.MustCompile(`(?i)(cert|x509|tls|ssl|licen[cs]e).*(expired|not yet valid|not valid (yet|before|after)|verify failed)|(expired|bad) certificate`)

// withDateAdvice adds advice to the error of a run, if the lines that it quotes from a node or a
// client suggest that the simulated date is the cause.
func withDateAdvice(failed error, t history.Test) error {
	if t.Exec != nil || !outOfDate.MatchString(failed.Error()) {
		return failed
	}
	return fmt.Errorf("%w\nThe simulation begins on %s. If a certificate or a license is not valid then, pass a date at which it is, such as `--date %s`. To keep that date, add `date: %[3]s` to the system file",
		failed, t.SimulatedStart().Format(time.DateOnly), time.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly))
}

// runJob runs a job, from a snapshot if there is one.
func (r Runner) runJob(ctx context.Context, j native.Job, progress func(time.Duration)) (native.Outcome, error) {
	if r.Snapshots == nil {
		return native.Run(ctx, j, progress, r.Err)
	}
	return r.Snapshots.Run(ctx, j, r.HasSiblings, progress, r.Err)
}
