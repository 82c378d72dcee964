package runner

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/base/secret"
	"rift/internal/base/usercache"
	"rift/internal/history/exchange"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Where the harness has Rift's own programs, and its working directory.
const (
	guestBin  = "/rift/bin"
	guestWork = "/rift/work"
)

// inherited lists the environment variables that the harness and its clients get. Any other might
// differ between a run and its replay.
var inherited = []string{"PATH", "HOME", "PYTHONPATH", "VIRTUAL_ENV", "NODE_PATH", "CLASSPATH", "JAVA_HOME", "GEM_PATH", "LD_LIBRARY_PATH"}

// harnessEnv has the harness's own variables. Without collections, its threads have little to do.
var harnessEnv = []string{"TZ=UTC", "GOGC=off", "GOMEMLIMIT=1GiB"}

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
	if s.Test.Exec != nil {
		return execJob(s, dir), history.GuestPaths{}, nil
	}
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
		Env:     slices.Concat(s.Origin.Env, harnessEnv),
		Binds:   append(placed.Binds, native.Bind{From: filepath.Dir(self), To: guestBin}),
		Earlier: s.Origin.FilesAt(placed.Paths), Features: s.Origin.Features,
		Images: make(map[string]native.Image), Functions: nemesis.Functions(g.Plan.Faults),
		RareTraps: nemesis.WaitsForRareCode(g.Plan.Faults), Storm: nemesis.HasStorm(g.Plan.Faults),
	}
	if built, err := filepath.Abs("bin"); err == nil && g.File == nil && isDir(built) { // built-in systems look there too
		j.Binds = append(j.Binds, native.Bind{From: built, To: filepath.Join(guestWork, "bin")})
	}
	j.Cache = usercache.Dir("instructions")
	for _, digest := range slices.Sorted(maps.Values(g.Images)) {
		if j.Images[digest], err = native.Unpack(ctx, digest, usercache.Dir("images"), r.Err); err != nil {
			return j, placed.Paths, err
		}
	}
	if g.ClientImage != "" {
		if !runspec.IsStatic(self) {
			return j, placed.Paths, usage.Errorf("client-in-image needs a statically linked rift in the simulation; build it with CGO_ENABLED=0")
		}
		j.HarnessImage, j.Env = g.ClientImage, slices.Concat(j.Images[g.ClientImage].Environment(), harnessEnv)
	}
	if creation, ok := g.Creation(); ok {
		if j.Disk, err = r.createdDisk(ctx, j, creation, exchange.SecretsOf(s.System, s.Test)); err != nil {
			return j, placed.Paths, err
		}
	}
	g, j.Updates = g.Split()
	j.Test = g.Test
	j.Input, err = json.Marshal(g)
	return j, placed.Paths, err
}

// createdDisk returns the disk that a job's node starts with, or "" if creating it has failed. The
// run then starts with an empty disk, and reports that failure itself.
func (r Runner) createdDisk(ctx context.Context, j native.Job, creation runspec.Guest, secrets secret.Set) (disk string, err error) {
	j.Test = creation.Test
	if j.Input, err = json.Marshal(creation); err == nil {
		disk, err = native.SavedDisk(ctx, j, usercache.Dir("disks"), secrets, r.Err)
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
