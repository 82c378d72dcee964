package soak

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
)

// maxAlike is how many runs with the same violation are kept whole if the disk budget does not
// allow for all: the first ones.
const maxAlike = 3

// limitSize thins older run directories to stay within the limits. Of the runs without a violation,
// only the newest are kept in full. If the total is still too large, it thins more, the least
// useful first, and then removes what is left of them.
func (s *Soak) limitSize() {
	runs, kept, total := s.Record.Runs, 0, s.Record.Ledger
	var thinning sync.WaitGroup
	for i := len(runs) - 1; i >= 0; i-- {
		if r := &runs[i]; r.Ended() && r.Outcome != ledger.OutcomeInvalid && len(r.Misbehaviour) == 0 && r.Dir != "" && !r.Thinned &&
			!ledger.IsSuspicionExample(s.Record, *r) {
			if kept++; kept > s.Limits.Keep {
				thinning.Go(func() { s.thin(r, "a soak keeps only its newest runs without a violation in full") })
			}
		}
	}
	thinning.Wait()
	for i := range runs {
		total += runs[i].Size
	}
	if total <= s.Limits.Size {
		return
	}
	for _, r := range thinnable(runs) {
		if before := r.Size; total > s.Limits.Size && s.shrinkingOf(r.Number) < 0 {
			s.thin(r, "the soak reached its disk budget")
			total += r.Size - before
		}
	}
	for i := 0; i < len(runs) && total > s.Limits.Size; i++ {
		if r := &runs[i]; r.Thinned && r.Dir != "" && len(r.Tried) == 0 {
			s.remove(runs[i : i+1])
			total, r.Dir, r.Size = total-r.Size, "", 0
		}
	}
}

// limitRecord leaves older runs to the ledger from time to time, and removes their directories.
func (s *Soak) limitRecord() {
	if r := s.Record; r.Kept() && len(r.Runs) >= s.reviewed+ledger.RecentRuns/10 {
		s.remove(ledger.Omit(r, func(run ledger.Run) bool {
			return run.Thinned || run.Dir == "" || run.Outcome == ledger.OutcomeInvalid && !s.pinned(&run) && s.shrinkingOf(run.Number) < 0
		}))
		s.reviewed = len(r.Runs)
	}
}

// remove removes the directories of some runs, unless they are pinned.
func (s *Soak) remove(runs []ledger.Run) {
	var removing sync.WaitGroup
	for some := range slices.Chunk(runs, 1+len(runs)/trial.MaxJobs) {
		removing.Go(func() {
			for _, r := range some {
				if filepath.IsLocal(r.Dir) && !s.pinned(&r) {
					_ = os.RemoveAll(s.folder(&r)) // what stays does no harm
				}
			}
		})
	}
	removing.Wait()
}

func (s *Soak) pinned(r *ledger.Run) bool {
	_, err := os.Stat(filepath.Join(s.folder(r), history.PinFile))
	return err == nil
}

// thinnable returns the runs that can be thinned, the least useful first: valid runs, other runs
// without a violation, and then runs that repeat an earlier violation. Within each class, the
// oldest come first.
func thinnable(runs []ledger.Run) []*ledger.Run {
	var valid, others, repeated []*ledger.Run
	seen := make(map[string]int)
	for i := range runs {
		r := &runs[i]
		if r.Outcome == ledger.OutcomeInvalid {
			seen[r.Alike]++
		}
		switch {
		case r.Thinned || r.Dir == "":
		case r.Outcome == ledger.OutcomeValid:
			valid = append(valid, r)
		case r.Outcome != ledger.OutcomeInvalid:
			others = append(others, r)
		case seen[r.Alike] > maxAlike:
			repeated = append(repeated, r)
		}
	}
	return append(append(valid, others...), repeated...)
}

// thin thins a run directory, unless it is pinned.
func (s *Soak) thin(r *ledger.Run, why string) {
	if s.pinned(r) {
		return
	}
	if err := history.Thin(s.folder(r), why); err != nil {
		s.Log.Warn("cannot thin a run", "dir", r.Dir, "error", err)
	}
	r.Thinned, r.Size = true, s.size(r)
}

// size returns the disk space that a run and its shrunk runs take, in bytes.
func (s *Soak) size(r *ledger.Run) int64 {
	total := diskUsage(s.folder(r))
	for _, f := range r.Failures {
		if f.Shrunk != "" && f.Shrunk != finding.Itself {
			total += diskUsage(filepath.Join(s.folder(r), f.Shrunk))
		}
	}
	return total
}

// diskUsage sums up the blocks of a run directory. A program that runs share takes none. But the
// saved files of a failed simulation count in full, since a CI artifact does not keep hard links.
func diskUsage(dir string) (total int64) {
	const blockSize = 512
	saved, _ := native.SavedFiles(dir) // a damaged record counts as none
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		var file unix.Stat_t
		if err == nil && unix.Lstat(path, &file) == nil && (file.Nlink == 1 || d.IsDir() || saved != nil) {
			total += file.Blocks * blockSize
		}
		return nil // a file may have been removed meanwhile
	})
	return total
}
