package ledger

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/internal/history/crashstate"
)

// EntriesFile is the ledger of a soak, in its directory. It has one [Entry] per line, and only ever
// grows. [File] sums it up to some offset, so that readers need only the entries after that.
const EntriesFile = "ledger.jsonl"

// An Entry is a line of a ledger. Most have one field besides Worked.
type Entry struct {
	Build *Build `json:"build,omitempty"` // what the next entries are about
	// Required and Sighted are added to the lists of the same names in [Soak].
	Required []string `json:"required,omitempty"`
	Sighted  []string `json:"sighted,omitempty"`
	// Run has begun, ended or been shrunk. It replaces any earlier run with its number.
	Run    *Run             `json:"run,omitempty"`
	Trial  *Trial           `json:"trial,omitempty"`
	Worked history.Duration `json:"worked,omitempty"`
}

// A Trial is a test that has no number among the runs of its soak. Passing it is no evidence.
type Trial struct {
	Purpose  string   `json:"purpose"`       // such as survey, branch, shrink or confirmation
	Run      int      `json:"run,omitempty"` // the run that it belongs to
	Build    string   `json:"build"`
	Seed     int64    `json:"seed"`
	Outcome  Outcome  `json:"outcome"`
	Symptoms []string `json:"symptoms,omitempty"`
}

// A Build identifies the version of the subject that a soak tests.
type Build struct {
	// Digest covers the programs, files and images that were known before the first run. Programs
	// leaves out the images, which each part of a soak may have built for itself.
	Digest   string `json:"digest"`
	Programs string `json:"programs,omitempty"`
	// Commit is that of the project's checkout, and Program describes what the nodes run.
	Commit  string `json:"commit,omitempty"`
	Program string `json:"program,omitempty"`
	Dir     string `json:"dir,omitempty"` // where the soak was when it last ran
	// Files lists those and the others that the runs have read. Contents is their joint digest.
	Files    []string `json:"files,omitempty"`
	Contents string   `json:"contents,omitempty"`
	// Mixed says why the runs may have tested more than one build, if they may have.
	Mixed string `json:"mixed,omitempty"`
	// Restarts counts the builds that the soak has tested before, and Inherited their invalid runs.
	Restarts  int `json:"restarts,omitempty"`
	Inherited int `json:"inherited,omitempty"`
}

// A Ledger appends to the ledger of a soak, and keeps the soak's record in step with it.
type Ledger struct {
	soak *Soak
	file *os.File // nil if the record is not kept
}

// Open opens the ledger of the soak in dir, which the caller must have locked. If there is none, it
// creates one with the runs of the record.
func Open(dir string, s *Soak) (l *Ledger, err error) {
	if l = (&Ledger{soak: s}); s.Kept() {
		if l.file, err = os.OpenFile(filepath.Join(dir, EntriesFile), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644); err != nil {
			return nil, fmt.Errorf("open the soak's ledger: %w", err)
		}
		if err = s.catchUp(dir); err == nil {
			err = l.file.Truncate(s.Ledger) // a crash may have torn the last line
		}
	}
	if runs := s.Runs; s.Ledger == 0 {
		s.Runs, s.Counts = nil, s.Omitted.Counts
		for i := 0; i < len(runs) && err == nil; i++ {
			err = l.Append(Entry{Run: &runs[i]})
		}
	}
	return l, err
}

// Append adds an entry to the ledger and to the record.
func (l *Ledger) Append(e Entry) error {
	l.soak.apply(e)
	if e.Worked = l.soak.Worked; l.file == nil {
		return nil
	}
	line, err := json.Marshal(e)
	if err == nil {
		_, err = l.file.Write(append(line, '\n'))
	}
	if err != nil {
		return fmt.Errorf("append to the soak's ledger: %w", err)
	}
	l.soak.Ledger += int64(len(line) + 1)
	return nil
}

// Sync makes the entries of a kept record durable. It must be called before that is saved.
func (l *Ledger) Sync() error { return l.file.Sync() }

// Close closes the ledger's file, if it has one.
func (l *Ledger) Close() { l.file.Close() }

// Scan calls visit for each complete entry of the ledger in dir, from an offset on. It returns the
// offset after the last one. A missing ledger is empty.
func Scan(dir string, offset int64, visit func(Entry)) (int64, error) {
	f, err := os.Open(filepath.Join(dir, EntriesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if size < offset { // it was copied before the record, so only its end is of interest
		offset, visit = 0, func(Entry) {}
	}
	for lines := bufio.NewReader(io.NewSectionReader(f, offset, size-offset)); err == nil; {
		var line []byte
		var e Entry
		if line, err = lines.ReadBytes('\n'); err == io.EOF {
			return offset, nil
		} else if err = cmp.Or(err, json.Unmarshal(line, &e)); err == nil {
			visit(e)
			offset += int64(len(line))
		}
	}
	return 0, fmt.Errorf("read %s at byte %d: %w", f.Name(), offset, err)
}

// catchUp applies the entries that were appended after the record was saved.
func (s *Soak) catchUp(dir string) (err error) {
	saved := s.Ledger
	if s.Ledger, err = Scan(dir, saved, s.apply); s.Ledger > saved {
		s.State = Running
		s.Sum()
	}
	return err
}

func (s *Soak) apply(e Entry) {
	if e.Build != nil {
		if e.Build.Restarts != s.Build.Restarts {
			s.forgetEvidence()
		}
		s.Build = *e.Build
	}
	s.Worked, s.Required, s.Sighted = max(s.Worked, e.Worked), union(s.Required, e.Required), union(s.Sighted, e.Sighted)
	r := e.Run
	if r == nil {
		return
	}
	if at, found := IndexOf(s, r.Number); found {
		s.Counts.add(s.Runs[at].Outcome, -1)
		s.Runs[at] = *r
	} else {
		s.Runs = slices.Insert(s.Runs, at, *r)
		increase(&s.Turns, r.Source, max(0, r.Turn-s.Turns[r.Source])+1)
	}
	if s.Counts.add(r.Outcome, 1); r.Build == s.Build.Digest {
		s.Shown, s.Leaks = union(s.Shown, r.Showed), union(s.Leaks, r.Leaks)
		s.addClues(*r)
	}
}

// forgetEvidence drops all that the soak knows about its build, except for the failures.
func (s *Soak) forgetEvidence() {
	omitted := Omitted{Through: s.Omitted.Through, Counts: Counts{Invalid: s.Omitted.Counts.Invalid}, Failures: s.Omitted.Failures}
	for _, r := range s.Runs {
		omitted.Through = max(omitted.Through, r.Number)
	}
	s.Runs = slices.DeleteFunc(s.Runs, func(r Run) bool { return r.Outcome != OutcomeInvalid })
	s.Omitted, s.Counts, s.Worked, s.Shrinking = omitted, Counts{Invalid: s.Counts.Invalid}, 0, 0
	s.Required, s.Shown, s.Turns, s.Faults, s.Requests, s.Assertions, s.Situations = nil, nil, nil, nil, nil, nil, nil
	s.Enumeration, s.Points, s.Behaviours, s.Functions, s.Gaps, s.Avoided = crashstate.Enumeration{}, nil, nil, nil, nil, nil
	s.Leaks, s.Rechecks, s.Changed, s.Routine, s.Unsupported, s.FeatureChecks = nil, nil, nil, nil, nil, nil
}

// union adds some names to a sorted set.
func union(set, more []string) []string {
	for _, name := range more {
		if at, found := slices.BinarySearch(set, name); !found {
			set = slices.Insert(set, at, name)
		}
	}
	return set
}

// increase adds n to a count in a map, which may be nil.
func increase(counts *map[string]int, name string, n int) {
	if *counts == nil {
		*counts = make(map[string]int)
	}
	(*counts)[name] += n
}
