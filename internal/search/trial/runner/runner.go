// Package runner runs tests, on real nodes or in the simulation, and checks the results.
package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/secret"
	"rift/internal/base/usercache"
	"rift/internal/history/masked"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/rerun"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
)

// A Runner runs tests.
type Runner struct {
	Cluster   string            // where nodes run: one of Clusters
	Hosts     []string          // for the ssh cluster
	Namespace history.Namespace // for the kubernetes cluster
	Store     string            // the results directory
	Out       io.Writer         // for steps and results
	Err       io.Writer         // for warnings
	Progress  io.Writer
	Log       *slog.Logger
	// OnStatus, if not nil, is called with each status update of a run on real nodes.
	OnStatus func(harness.Status)
	// OnSimulated, if not nil, is called a few times a second with the time that a simulation of
	// unmodified programs has reached.
	OnSimulated func(time.Duration)
	// Known holds the crash points that earlier runs of the same system have seen and tried.
	Known history.CrashPoints
	// Repeats reports whether a simulation of unmodified programs with some report runs a second
	// time, to check that it repeats. If it is nil, those with a violation do.
	Repeats func(checker.Report) bool
	// Snapshots, if not nil, spares simulations what they share with earlier ones. HasSiblings says
	// that later ones will share something with this one.
	Snapshots   *native.Snapshots
	HasSiblings bool
	UsualWork   time.Duration // see [native.Job]
	Read        *ReadFiles    // for InMemory; it belongs with Snapshots
	// Confirms makes Try repeat a run from boot if it has a violation after a snapshot.
	Confirms bool
	// ConfirmsLater keeps Simulate from repeating a run. The caller then calls Confirm.
	ConfirmsLater bool
	// KeepLatest leaves the results directory's "latest" link where it is.
	KeepLatest bool
	// Expected, unless it is zero, is the build that the command line of an earlier run has named.
	Expected rerun.Build
}

// Quiet returns a copy of r that prints only warnings.
func (r Runner) Quiet() Runner {
	r.Out, r.Progress = io.Discard, io.Discard
	return r
}

// Make runs a test on real nodes and checks it. If the run is interrupted, the history so far is
// checked.
func (r Runner) Make(ctx context.Context, s runspec.Spec) (judge.Outcome, error) {
	if err := harness.CheckStore(r.Store); err != nil {
		return judge.Outcome{}, err
	}
	shown, err := takeSecrets(&s)
	if err != nil {
		return judge.Outcome{}, err
	}
	fmt.Fprintf(r.Out, "seed %d\n", s.Test.Seed)
	r.Sweep(ctx)
	owner, err := harness.Claim()
	if err != nil {
		return judge.Outcome{}, err
	}
	s.Test.Started = time.Now()
	dir, err := history.Create(r.Store, s.Test)
	if err != nil {
		return judge.Outcome{}, errors.Join(err, owner.Release())
	}
	release, err := store.Hold(dir)
	if err != nil {
		return judge.Outcome{}, errors.Join(err, owner.Release())
	}
	secrets := secretsOf(s, nil)
	p := prepared{Spec: s, options: shown, secrets: secrets.forLogs(s)}
	failed := secrets.redactor().Error(r.execute(ctx, p, owner.Tag, dir))
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	release()
	if err := owner.Release(); err != nil {
		r.Log.Warn("could not release the run's tag", "error", err)
	}
	switch {
	case errors.Is(failed, harness.ErrNotHealed):
		fmt.Fprintln(r.Err, "rift:", failed)
		fmt.Fprintln(r.Err, shell.Advice("rift: run `rift cleanup` to remove the remaining faults"))
	case failed != nil && !errors.Is(failed, harness.ErrInterrupted):
		if _, err := os.Stat(dir); err != nil { // the run did not begin
			return judge.Outcome{}, failed
		}
		return judge.Outcome{Dir: dir}, r.reportFailure(ctx, dir, failed)
	}
	// Check the history even after Ctrl-C.
	return r.judge(context.WithoutCancel(ctx), dir, errors.Is(failed, harness.ErrInterrupted))
}

// reportFailure returns the error of a run, after writing its reports if its nodes did not start.
func (r Runner) reportFailure(ctx context.Context, dir string, failed error) error {
	unstarted, err := judge.Unstarted(ctx, dir, failed)
	if unstarted {
		err = errors.Join(err, r.pointLatest(dir))
	}
	if err != nil {
		r.Log.Warn("could not write the run's reports", "error", err)
	}
	return failed
}

// judge checks the run in dir and prints its summary.
func (r Runner) judge(ctx context.Context, dir string, interrupted bool) (judge.Outcome, error) {
	made, err := judge.Folder(ctx, dir, interrupted)
	if err != nil {
		return judge.Outcome{}, err
	}
	return made, made.PrintBriefly(r.Out)
}

// described is a system defined by a system file.
type described interface {
	// Provide pulls or builds the nodes' images.
	Provide(ctx context.Context, cluster string, progress io.Writer) error
	// Warnings lists the parts of the file that are ignored.
	Warnings() []string
}

// provide obtains the images that a system's nodes need.
func (r Runner) provide(ctx context.Context, s harness.System, hosts harness.Hosts) error {
	if err := r.provideFor(ctx, s, hosts.Kind()); err != nil {
		return err
	}
	return r.copyImages(ctx, s, hosts)
}

// provideFor obtains them on this machine, for a kind of cluster.
func (r Runner) provideFor(ctx context.Context, s harness.System, cluster string) error {
	d, ok := s.(described)
	if !ok {
		return nil
	}
	warned := 0
	warn := func() {
		for _, warning := range d.Warnings()[warned:] {
			fmt.Fprintln(r.Err, "rift:", warning)
			warned++
		}
	}
	warn()
	defer warn() // Provide may add warnings
	if err := d.Provide(ctx, cluster, r.Out); err != nil {
		return err
	}
	return r.provideClient(ctx, s)
}

// provideClient unpacks the image in which a system's client runs, if it does.
func (r Runner) provideClient(ctx context.Context, s harness.System) error {
	c, ok := s.(*custom.System)
	if !ok || c.ClientImage() == "" {
		return nil
	}
	image, err := native.Unpack(ctx, c.ClientImage(), usercache.Dir("images"), r.Err)
	c.UseClientImage(process.Image{Dir: image.Dir, Env: image.Environment()})
	return err
}

// copyImages copies a system's images to hosts that have their own container engine.
func (r Runner) copyImages(ctx context.Context, s harness.System, hosts harness.Hosts) error {
	from, has := s.(interface{ Images() map[string]string })
	to, takes := hosts.(interface {
		UseImages(ctx context.Context, images []string) error
	})
	if !has || !takes || len(from.Images()) == 0 {
		return nil
	}
	fmt.Fprintln(r.Progress, "copying images to the machines that lack them")
	return to.UseImages(ctx, slices.Sorted(maps.Values(from.Images())))
}

// prepared is a Spec with the secrets removed from its test.
type prepared struct {
	runspec.Spec
	options map[string]string // for printed commands, with placeholders for secrets
	secrets *secret.Redactor  // masks the files of a run on real nodes
	world   sim.Spec          // has the Program and the Early of a simulation
}

// keepInputs saves the system and the program in dir, and notes the command in the test.
func (r Runner) keepInputs(dir string, s *prepared) error {
	if err := runspec.KeepSystem(dir, s.System, &s.Test); err != nil {
		return err
	}
	if err := runspec.KeepVersions(dir, s.Test); err != nil {
		return err
	}
	r.noteCommand(dir, s)
	return runspec.KeepProgram(dir, s.Program, &s.Test)
}

// execute runs the test under the given tag, and records it in dir.
func (r Runner) execute(ctx context.Context, s prepared, tag, dir string) error {
	hosts, err := r.chooseHosts(ctx, harness.HostsOptions{
		Tag: tag, Dir: dir, Data: filepath.Join(harness.DataRoot(), tag), Log: r.Log, Secrets: s.secrets,
		Disk: harness.DiskOptions{Model: s.Test.Disk, DurableAfter: time.Duration(s.Test.DurableAfter)},
	})
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	s.Test.Cluster, s.Test.Hosts, s.Test.Namespace = hosts.Kind(), r.Hosts, r.Namespace
	plan := s.Plan()
	if err = runspec.RunsOn(s.Test.Workload, s.Test.Cluster); err == nil {
		err = r.provide(ctx, s.System, hosts)
	}
	if err != nil {
		return errors.Join(err, closeHosts(ctx, hosts), os.RemoveAll(dir))
	}
	if err := r.writeDir(dir, &s, plan); err != nil {
		return errors.Join(err, closeHosts(ctx, hosts))
	}
	fmt.Fprintf(r.Out, "workload %q on system %q for %s: %s (%s), %s, %s planned (%s)\n", s.Test.Workload, s.Test.System, time.Duration(s.Test.Time),
		plural.Count(s.Test.Nodes, "node"), s.Test.Cluster, plural.Count(s.Test.Concurrency, "client"),
		plural.Count(len(plan.Faults), "fault"), cmp.Or(strings.Join(runspec.FaultKinds(plan.Faults), ", "), "none"))
	fmt.Fprintf(r.Out, "cleanup tag %s\ndirectory %s\n", tag, dir)
	progress := newProgress(r.Progress)
	defer progress.end()
	observe := func(status harness.Status) {
		progress.show(status)
		if r.OnStatus != nil {
			r.OnStatus(status)
		}
	}
	return harness.Run(ctx, harness.Spec{
		Test: s.Test, Plan: plan, Main: s.Main(), Final: s.Final(), System: s.System, Hosts: hosts, Tag: tag, Dir: dir,
		Log: r.Log, Observe: observe, Known: r.Known, Secrets: s.secrets,
	})
}

// writeDir saves the test and its plan in dir, and points the "latest" link at it.
func (r Runner) writeDir(dir string, s *prepared, plan history.Plan) error {
	if err := r.keepInputs(dir, s); err != nil {
		return err
	}
	if err := runspec.Write(dir, masked.Test(s.Test, s.secrets), plan); err != nil {
		return err
	}
	return r.pointLatest(dir)
}

func (r Runner) pointLatest(dir string) error {
	if r.KeepLatest {
		return nil
	}
	return history.PointLatest(r.Store, dir)
}
