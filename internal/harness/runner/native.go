package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/terminal"
	"rift/internal/harness/runspec"
	"rift/nemesis"
)

// GuestWord is the first argument with which rift is the harness inside a simulation of unmodified
// programs. It then calls [Guest].
const GuestWord = "simulated-harness"

// Guest runs the test that the simulation has given to this process.
func Guest(ctx context.Context) {
	err := runGuest(ctx)
	if err != nil && !errors.Is(err, harness.ErrInterrupted) && !errors.Is(err, harness.ErrNotHealed) {
		native.Fail(err) // otherwise the phases record why the run stopped
	}
}

func runGuest(ctx context.Context) error {
	var g runspec.Guest
	if err := readJSON(native.InputFile, &g); err != nil {
		return err
	}
	s, err := g.Spec()
	if err != nil {
		return err
	}
	if g.Creates {
		return native.SaveDisk(ctx, func(n harness.Node) (harness.Launch, error) { return s.System.Launch(n, []harness.Node{n}, s.Test) })
	}
	return harness.Run(ctx, harness.Spec{
		Test: s.Test, Plan: g.Plan, Main: s.Main(), Final: s.Final(), System: s.System, Hosts: native.Hosts(),
		Tag: "sim", Dir: native.RunDir, Log: slog.New(slog.DiscardHandler), Known: s.Test.KnownPoints,
	})
}

func readJSON(path string, v any) error {
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// Where the harness has Rift's own programs, and its working directory.
const (
	guestBin  = "/rift/bin"
	guestWork = "/rift/work"
)

// inherited lists the environment variables that the harness and its clients get. Any other might
// make a run differ from its replay.
var inherited = []string{"PATH", "HOME", "PYTHONPATH", "VIRTUAL_ENV", "NODE_PATH", "CLASSPATH", "JAVA_HOME", "GEM_PATH", "LD_LIBRARY_PATH"}

func guestEnv() (env []string) {
	for _, name := range inherited {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// job returns the job that runs a test in a directory, and where that has the system's files. The
// system's images must have been provided.
func (r Runner) job(ctx context.Context, s runspec.Spec, dir string) (j native.Job, _ history.GuestPaths, err error) {
	self, err := os.Executable()
	if err != nil {
		return j, history.GuestPaths{}, fmt.Errorf("find the rift executable: %w", err)
	}
	g, placed, err := s.Guest()
	if err != nil {
		return j, placed.Paths, err
	}
	j = native.Job{
		Test: g.Test, Dir: dir, Harness: []string{filepath.Join(guestBin, filepath.Base(self)), GuestWord}, WorkDir: guestWork,
		// Without collections, the harness's own threads have little to do.
		Env:     slices.Concat(s.Origin.Env, []string{"TZ=UTC", "GOGC=off", "GOMEMLIMIT=1GiB"}),
		Binds:   append(placed.Binds, native.Bind{From: filepath.Dir(self), To: guestBin}),
		Earlier: s.Origin.FilesAt(placed.Paths), Features: s.Origin.Features,
		Images: make(map[string]native.Image), Functions: nemesis.Functions(g.Plan.Faults),
	}
	if built, err := filepath.Abs("bin"); err == nil && g.File == nil && isDir(built) { // built-in systems look there too
		j.Binds = append(j.Binds, native.Bind{From: built, To: filepath.Join(guestWork, "bin")})
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = filepath.Join(os.TempDir(), fmt.Sprint("rift-", os.Geteuid()))
	}
	j.Cache = filepath.Join(cache, "rift", "instructions")
	for _, digest := range slices.Sorted(maps.Values(g.Images)) {
		if j.Images[digest], err = native.Unpack(ctx, digest, filepath.Join(cache, "rift", "images"), r.Err); err != nil {
			return j, placed.Paths, err
		}
	}
	if creation, ok := g.Creation(); ok {
		if j.Disk, err = r.createdDisk(ctx, j, creation, filepath.Join(cache, "rift", "disks")); err != nil {
			return j, placed.Paths, err
		}
	}
	j.Input, err = json.Marshal(g)
	return j, placed.Paths, err
}

// createdDisk returns the disk that a job's node starts with, or "" if creating it has failed. The
// run then starts with an empty disk, and reports that failure itself.
func (r Runner) createdDisk(ctx context.Context, j native.Job, creation runspec.Guest, disks string) (disk string, err error) {
	j.Test = creation.Test
	if j.Input, err = json.Marshal(creation); err == nil {
		disk, err = native.SavedDisk(ctx, j, disks, r.Err)
	}
	if err != nil {
		return "", fmt.Errorf("create the node's data: %w", err)
	}
	return disk, nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// provideImages obtains the images of a system. They are built as for Docker.
func (r Runner) provideImages(ctx context.Context, s harness.System) error {
	return r.provideFor(ctx, s, "docker")
}

// simulateNative runs a test on unmodified programs, and records it in dir. If adjust is not nil,
// it may change what the job records.
func (r Runner) simulateNative(ctx context.Context, s runspec.Spec, dir string, adjust func(*native.Job)) (out native.Outcome, err error) {
	if s.Origin.Env == nil {
		s.Origin.Env = guestEnv()
	}
	_, secrets, err := takeSecrets(&s)
	if err != nil {
		return out, err
	}
	j, paths, err := r.job(ctx, s, dir)
	if err != nil {
		return out, err
	}
	if adjust != nil {
		adjust(&j)
	}
	if err := runspec.Write(dir, s.Test, s.Plan()); err != nil {
		return out, err
	}
	var simulated time.Duration
	live := terminal.NewLive(r.Progress, terminal.PlainEvery, func() string {
		return fmt.Sprintf("simulated %s; the main phase takes %s", simulated.Round(time.Second), time.Duration(s.Test.Time))
	})
	defer interrupt.Allow(ctx, interrupt.SaveTime)() // the simulation saves the run as it exits
	j.Secret = secrets != nil
	out, failed := native.Run(ctx, j, func(now time.Duration) { live.Change(func() { simulated = now }) }, r.Err)
	live.End()
	if secrets != nil {
		failed, err = secrets.Error(failed), redact(dir, secrets)
	}
	var recorded history.Test
	if err = errors.Join(err, readJSON(filepath.Join(dir, history.TestFile), &recorded)); err == nil {
		err = errors.Join(
			history.WriteJSON(filepath.Join(dir, history.TestFile), runspec.WithIdentity(recorded, s.Test)),
			history.WriteJSON(filepath.Join(dir, history.SimulationFile), history.Simulation{
				Depends: out.Depends, Env: s.Origin.Env, Paths: &paths, Refused: out.Refused,
				Features: out.Features, Processors: out.Processors, Coverage: out.Coverage, Gaps: out.Gaps,
				Work: history.Duration(out.Work),
			}))
	}
	return out, errors.Join(native.Relocate(failed, dir), err)
}
