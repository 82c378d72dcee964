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
	"rift/internal/base/lists"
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
	// Narrowed is a run like To that still fails, although its power failures keep all the files
	// that they can. It is nil if they can keep none.
	Narrowed *history.Run
	Window   []history.CrashPoint // see Cause
	Race     string               // likewise
	Holds    []string             // that shrinking had left, if there is a Race
}

// Record saves the result of shrinking in the directories of both runs.
func Record(s Shrinking) error {
	found := sightings(s.Report.Results...)
	at := slices.IndexFunc(found, func(other sighting) bool { return other.Like(s.Symptom) })
	if at < 0 {
		return nil
	}
	f := describe(s.To, s.Report, found[at], s.From.Points)
	var members []sighting
	for _, family := range families(s.Report) {
		if slices.Contains(symptomsOf(family.members), f.Symptom) {
			members, f.Violates = family.members, violations(s.To, s.Report, family.members)
		} else {
			f.Beside = append(f.Beside, family.Symptom)
		}
	}
	for i := range f.Violates {
		f.Violates[i].Minimal = s.Minimal
	}
	if f.Minimal, f.Shrunk, f.Command = s.Minimal, Itself, s.To.Test.Command; f.Minimal {
		f.Cause, f.Aliases = causeOf(s, f, found[at].anomaly), aliasesOf(s, f, members)
	}
	if earlier := recorded(s.From.Dir, f.Symptom); f.Minimal && earlier.Shrunk == Itself && earlier.Cause != nil {
		f.Cause = earlier.Cause // a small run no longer shows which work is ordinary
	}
	from, fromErr := filepath.Abs(s.From.Dir)
	to, toErr := filepath.Abs(s.To.Dir)
	if err := cmp.Or(fromErr, toErr, addShrunk(to, f)); err != nil {
		return fmt.Errorf("record the shrunk run: %w", err)
	}
	f.Shrunk, _ = filepath.Rel(from, to) // both are absolute
	return addShrunk(from, f)
}

// aliasesOf returns the IDs that a minimal failure would have if one of the other checkers that
// show its wrong data had been the only one.
func aliasesOf(s Shrinking, f Failure, members []sighting) (ids []string) {
	for _, m := range slices.CompactFunc(slices.Clone(members), func(a, b sighting) bool { return a.Checker == b.Checker }) {
		if other := f; m.Checker != f.Checker && m.family() == wrongData {
			other.Symptom = m.Symptom
			other.Cause = causeOf(s, other, m.anomaly)
			ids = lists.AddOnce(ids, other.id())
		}
	}
	return ids
}

// RecordGone saves that a run's failure went away without the causes of some findings.
func RecordGone(run *history.Run, f Failure, findings []string) error {
	f.GoneWithout = findings
	return addShrunk(run.Dir, f)
}

// recorded returns the failure of a directory's [ShrunkFile] that has a symptom, or the zero one.
func recorded(dir string, s Symptom) Failure {
	all := readShrunk(dir)
	return lists.First(all, func(other Failure) bool { return other.family() == s.family() || s.IsTest() && s.Like(other.Symptom) })
}

// addShrunk adds a failure to a directory's [ShrunkFile]. It replaces an earlier result for that
// failure, unless only that one is minimal, or the directory is its result.
func addShrunk(dir string, f Failure) error {
	all := readShrunk(dir)
	switch at := slices.IndexFunc(all, func(other Failure) bool { return other.family() == f.family() }); {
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
