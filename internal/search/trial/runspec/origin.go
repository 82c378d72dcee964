package runspec

import (
	"path/filepath"

	"rift/harness/history"
	"rift/harness/sim/native"
)

// An Origin is what a simulation of unmodified programs takes over from an earlier run, so that it
// does not depend on this machine. The zero value is that of a new run.
type Origin struct {
	// These are as in [history.Simulation].
	Env      []string
	Features [2]uint32
	Paths    *history.GuestPaths

	Files native.Earlier
}

// OriginOf returns the origin for repeating a run with the build that it tested.
func OriginOf(run *history.Run) Origin { return originIn(run.Dir, run.Simulation) }

// OriginOfFile returns the origin of the run that has saved a system file, or the zero value if the
// file is not such a copy.
func OriginOfFile(systemFile string) Origin {
	if filepath.Base(systemFile) != history.SystemFile {
		return Origin{}
	}
	dir := filepath.Dir(systemFile)
	return originIn(dir, history.LoadSimulation(dir))
}

func originIn(dir string, s history.Simulation) Origin {
	return Origin{Env: s.Env, Features: s.Features, Paths: s.Paths, Files: native.Earlier{Dir: absolute(dir), Exact: true}}
}

// ForOtherBuild returns the origin for a build that may need other files than the run did, or newer
// ones. It gets this machine's, and the saved ones only where this machine has none.
func (o Origin) ForOtherBuild() Origin {
	o.Features, o.Files.Exact = [2]uint32{}, false
	return o
}

// FilesAt returns the saved files for a run that has the system's files at some paths. What lay
// beside those in the earlier run lies beside them again.
func (o Origin) FilesAt(now history.GuestPaths) native.Earlier {
	files := o.Files
	if o.Paths == nil || files.Exact {
		return files
	}
	files.Moved = make(map[string]string)
	all := func(p history.GuestPaths) []string { return append([]string{p.SystemFile, p.Program}, p.Commands...) }
	for was, is := all(*o.Paths), all(now); len(was) > 0 && len(is) > 0; was, is = was[1:], is[1:] {
		if filepath.IsAbs(was[0]) && filepath.IsAbs(is[0]) {
			files.Moved[filepath.Dir(is[0])] = filepath.Dir(was[0])
		}
	}
	return files
}

// hasFiles reports whether the earlier run has saved the files that it used.
func (o Origin) hasFiles() bool {
	saved, _ := native.SavedFiles(o.Files.Dir) // the simulation reports a damaged record
	return saved != nil
}
