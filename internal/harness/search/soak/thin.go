package soak

import (
	"io/fs"
	"os"
	"path/filepath"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/harness/search/record"
)

// maxAlike is how many runs with the same violation are kept whole if the disk budget does not
// allow for all: the first ones.
const maxAlike = 3

// limitSize thins older run directories to stay within the limits. Of the runs without a violation,
// only the newest are kept in full. If the total is still too large, it thins more, the least
// useful first.
func (s *Soak) limitSize() {
	runs := s.Record.Runs
	kept := 0
	for i := len(runs) - 1; i >= 0; i-- {
		if r := &runs[i]; r.Ended() && r.Outcome != record.OutcomeInvalid && r.Dir != "" && !r.Thinned {
			if kept++; kept > s.Limits.Keep {
				s.thin(r, "a soak keeps only its newest runs without a violation in full")
			}
		}
	}
	var total int64
	for _, r := range runs {
		total += r.Size
	}
	for _, r := range thinnable(runs) {
		if total <= s.Limits.Size {
			return
		}
		total -= r.Size
		s.thin(r, "the soak reached its disk budget")
		total += r.Size
	}
}

// keepOrDrop removes the directory of a run that has ended, if the soak does not keep such runs.
// Otherwise that becomes the latest run of the results directory.
func (s *Soak) keepOrDrop(r *record.Run) error {
	dir := s.folder(r)
	s.learnState(r)
	switch {
	case r.Dir == "":
		return nil
	case s.Limits.DropValid && r.Outcome == record.OutcomeValid && r.Difference == "":
		r.Dir = ""
		return os.RemoveAll(dir)
	}
	r.Size = s.size(r)
	return history.PointLatest(filepath.Dir(s.Dir), dir)
}

// thinnable returns the runs that can be thinned, the least useful first: valid runs, other runs
// without a violation, and then runs that repeat an earlier violation. Within each class, the
// oldest come first.
func thinnable(runs []record.Run) []*record.Run {
	var valid, others, repeated []*record.Run
	seen := make(map[string]int)
	for i := range runs {
		r := &runs[i]
		if r.Outcome == record.OutcomeInvalid {
			seen[r.Alike]++
		}
		switch {
		case r.Thinned || r.Dir == "":
		case r.Outcome == record.OutcomeValid:
			valid = append(valid, r)
		case r.Outcome != record.OutcomeInvalid:
			others = append(others, r)
		case seen[r.Alike] > maxAlike:
			repeated = append(repeated, r)
		}
	}
	return append(append(valid, others...), repeated...)
}

// thin thins a run directory, unless it is pinned.
func (s *Soak) thin(r *record.Run, why string) {
	if _, err := os.Stat(filepath.Join(s.folder(r), history.PinFile)); err == nil {
		return
	}
	if err := history.Thin(s.folder(r), why); err != nil {
		s.Log.Warn("cannot thin a run", "dir", r.Dir, "error", err)
	}
	r.Thinned, r.Size = true, s.size(r)
}

// size is what a run directory takes, in bytes. The saved files of a failed simulation count in
// full, since a CI artifact does not keep hard links.
func (s *Soak) size(r *record.Run) (total int64) {
	if r.Dir == "" {
		return 0
	}
	saved, _ := native.SavedFiles(s.folder(r)) // a damaged record counts as none
	_ = filepath.WalkDir(s.folder(r), func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // it was removed meanwhile
		}
		// programs are links, or small
		program := d.Name() == history.ProgramFile || filepath.Base(filepath.Dir(path)) == history.ProgramsDir
		if info, err := d.Info(); err == nil && info.Mode().IsRegular() && (!program || saved != nil) {
			total += info.Size()
		}
		return nil
	})
	return total
}
