package finding

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
)

// ShrunkFile is the file in a run directory that lists the run's failures that have been shrunk.
const ShrunkFile = "shrunk.json"

// Itself is the Shrunk of a failure whose own run is the result of shrinking.
const Itself = "."

// A Shrinking is the result of shrinking one failure of a run.
type Shrinking struct {
	Symptom  Symptom
	From, To *history.Run
	Report   checker.Report // of To
	Minimal  bool           // see Failure
}

// Record saves the result of shrinking in the directories of both runs.
func Record(s Shrinking) error {
	found := distinct(s.Report)
	at := slices.IndexFunc(found, func(other sighting) bool { return other.Like(s.Symptom) })
	if at < 0 {
		return nil // it now comes with a crash, which is the smaller run's failure
	}
	f := describe(s.To, found[at], s.From.Points)
	f.Minimal, f.Shrunk = s.Minimal, Itself
	from, fromErr := filepath.Abs(s.From.Dir)
	to, toErr := filepath.Abs(s.To.Dir)
	if err := cmp.Or(fromErr, toErr, addShrunk(to, f)); err != nil {
		return fmt.Errorf("record the shrunk run: %w", err)
	}
	f.Shrunk, _ = filepath.Rel(from, to) // both are absolute
	return addShrunk(from, f)
}

// addShrunk adds a failure to a directory's [ShrunkFile]. It replaces one with a like symptom,
// unless only that one is minimal, or the directory is its result.
func addShrunk(dir string, f Failure) error {
	all := readShrunk(dir)
	switch at := slices.IndexFunc(all, func(other Failure) bool { return other.Like(f.Symptom) }); {
	case at < 0:
		all = append(all, f)
	case all[at].Shrunk == Itself, all[at].Minimal && !f.Minimal:
		return nil
	default:
		all[at] = f
	}
	return history.WriteJSON(filepath.Join(dir, ShrunkFile), all)
}

// readShrunk returns nothing if a directory has no [ShrunkFile], or a damaged one.
func readShrunk(dir string) (all []Failure) {
	b, err := os.ReadFile(filepath.Join(dir, ShrunkFile))
	if dir == "" || err != nil || json.Unmarshal(b, &all) != nil {
		return nil
	}
	return all
}
