package runspec

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/harness/sim/native"
)

// IsTested reports whether a run is known to have tested the node program at path: the program has
// the same content, and so have the files that it imports.
func IsTested(run *history.Run, path string) bool {
	k, tested := keptBy(run), NodeProgram(run)
	if sum, err := digestOf(path); err != nil || tested == nil || sum != tested.SHA256 {
		return false
	}
	if info, err := os.Stat(path); err != nil || info.Size() > maxScript || k.Inputs == nil {
		return true
	}
	var code imports
	code.add(absolute(path))
	return !slices.ContainsFunc(code.files[min(1, len(code.files)):], k.Inputs.hasOtherVersion)
}

// NodeProgram returns the node program that a run tested, or nil if that was an image or the
// system's default.
func NodeProgram(run *history.Run) *history.Program {
	if run.Test.Program != nil {
		return run.Test.Program
	}
	return keptBy(run).nodeProgram()
}

// EditedProgram returns the path of a run's node program if the file there has changed since the
// run, and otherwise "".
func EditedProgram(run *history.Run) string {
	if p := NodeProgram(run); p != nil && isFile(p.Path) && !IsTested(run, p.Path) {
		return p.Path
	}
	return ""
}

// EditedFiles returns the files of this machine that a simulated run has read and saved, and that
// have changed since. It returns none for a run from another machine.
func EditedFiles(run *history.Run) []string {
	if !MadeHere(run) {
		return nil
	}
	saved, _ := native.SavedFiles(run.Dir) // the simulation reports a damaged record
	return saved.Edited()
}

// IsSameBuild is like [IsTested], but also requires that there are no [EditedFiles].
func IsSameBuild(run *history.Run, path string) bool {
	return IsTested(run, path) && len(EditedFiles(run)) == 0
}

// keptBy returns the system file that a run has saved, or the zero value if it has none.
func keptBy(run *history.Run) (k kept) {
	if b, err := os.ReadFile(filepath.Join(run.Dir, history.SystemFile)); err == nil {
		_ = json.Unmarshal(b, &k) // Load reports a damaged file
	}
	return k
}

// nodeProgram returns the program of the role that serves clients, or nil if it runs an image.
func (k kept) nodeProgram() *history.Program {
	for _, r := range k.File.Roles {
		for _, p := range k.Programs {
			if r.Name == k.File.Clients && r.Program == p.Path {
				return &p
			}
		}
	}
	return nil
}

// hasOtherVersion reports whether the inputs have files of the same name as path, but none with its
// content.
func (in *inputs) hasOtherVersion(path string) bool {
	sum, _ := digestOf(path) // an unreadable file matches none
	var versions []string
	for below, recorded := range in.Files {
		if filepath.Base(below) == filepath.Base(path) && recorded != "" {
			versions = append(versions, recorded)
		}
	}
	return len(versions) > 0 && !slices.Contains(versions, sum)
}
