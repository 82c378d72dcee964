package runspec

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/systemfile"
)

// MadeHere reports whether a run's directory was created on this machine when the run began, and
// not copied or unpacked later. It goes by the times that the kernel sets, which neither an archive
// nor a copy can preserve.
func MadeHere(run *history.Run) bool {
	const early, late = 2 * time.Second, 20 * time.Second // for coarse clocks, and for slow disks
	created, known := birthTime(run.Dir)
	if !known {
		var st unix.Stat_t
		if unix.Stat(filepath.Join(run.Dir, history.PlanFile), &st) != nil {
			return false
		}
		created = time.Unix(st.Ctim.Unix())
	}
	delay := created.Sub(run.Test.Started)
	return -early < delay && delay < late
}

// Executes lists the programs, scripts and images that a test brings along, in words. It is empty
// if the test runs only what is installed with Rift.
func (s Spec) Executes() (all []string) {
	add := func(what, value string) {
		if line := what + " " + value; value != "" && !slices.Contains(all, line) {
			all = append(all, line)
		}
	}
	add("the program", s.Program)
	if e := s.Test.Exec; e != nil {
		add("the command", shell.Line(e.Args))
		add("the check", e.Check)
	}
	for _, version := range append([]string{s.Test.Upgrade, s.Test.UpgradeFrom}, slices.Sorted(maps.Keys(s.Test.Versions))...) {
		add("as another version", cmp.Or(s.Test.Versions[version].Path, version))
	}
	c, ok := s.System.(*custom.System)
	if !ok {
		return all
	}
	f := c.File()
	f.EachContainer(func(r *systemfile.Role) {
		add("the program", r.Program)
		add("the image", r.Image)
		add("the build of", r.Dockerfile)
		add("the Debian packages", strings.Join(r.Debian, " "))
	})
	add("the client", shell.Line(f.Client.Command))
	add("the commands in", cmp.Or(s.Test.SystemFile, f.Path))
	return all
}

// BuildsImage reports whether the test runs the steps of a Dockerfile.
func (s Spec) BuildsImage() bool {
	c, ok := s.System.(*custom.System)
	return ok && slices.ContainsFunc(c.File().Containers(), func(r systemfile.Role) bool { return r.Dockerfile != "" })
}
