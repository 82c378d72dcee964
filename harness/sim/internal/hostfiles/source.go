package hostfiles

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/internal/base/secret"
)

// Config describes a source.
type Config struct {
	Binds []Bind // parents first
	// Own lists the directories that each machine has its own of, and Hidden further paths that
	// never come from this machine. Binds below them still apply.
	Own, Hidden []string
	Earlier     Earlier
	Scratch     string // an existing directory for copies
}

// Earlier names the saved files of an earlier run. The zero value names none.
type Earlier struct {
	Dir string // the run directory
	// Exact means that they replace this machine's. Otherwise they only stand in for missing ones.
	Exact bool
	// Moved maps directories of this run to where the earlier one had the same files.
	Moved map[string]string
}

// A Source provides the files of all machines of a run.
type Source struct {
	Config
	live   *live
	saved  Record
	seen   Record
	opened map[string]string // the results of Open
}

// New returns a source. It is not safe for concurrent use.
func New(c Config) (*Source, error) {
	saved, err := Load(c.Earlier.Dir)
	saved = saved.moved(c.Earlier.Moved)
	return &Source{Config: c, live: newLive(c), saved: saved, seen: make(Record), opened: make(map[string]string)}, err
}

// moved returns a record that also has the files of some directories at their new paths.
func (r Record) moved(dirs map[string]string) Record {
	all := maps.Clone(r)
	for _, now := range slices.Sorted(maps.Keys(dirs)) {
		for path, f := range r {
			if rest, ok := strings.CutPrefix(path+"/", dirs[now]+"/"); ok {
				all[filepath.Join(now, rest)] = f
			}
		}
	}
	return all
}

// Record returns what the run has learned so far.
func (s *Source) Record() Record { return s.seen }

// Find returns the file at a path, whose directory must have been found before. The caller must not
// change it.
func (s *Source) Find(path string) *File {
	if f := s.seen[path]; f != nil {
		return f
	}
	f := s.live.find(path)
	if saved := s.saved[path]; saved != nil && (f.Missing || s.Earlier.Exact && !(saved.Missing && s.live.needs(path))) {
		f = &File{Missing: saved.Missing, Mode: saved.Mode, Size: saved.Size, Modified: saved.Modified, Target: saved.Target, Writable: saved.Writable}
		f.Links, f.Same = saved.Links, saved.Same
		if f.SHA256 = saved.SHA256; f.SHA256 != "" {
			f.From = copyPath(s.Earlier.Dir, saved.From)
		}
	}
	if _, shown := s.live.place(path); shown || !f.Missing { // or each temporary file would be recorded
		s.seen[path] = f
	}
	return f
}

// List returns the names in a directory.
func (s *Source) List(dir string) *Listing {
	f, saved := s.Find(dir), s.saved[dir]
	if f.Listing != nil {
		return f.Listing
	}
	f.Listing = new(Listing)
	listed := saved != nil && saved.Listing != nil
	if !listed || !s.Earlier.Exact {
		s.live.list(dir, f.Listing)
	}
	if listed {
		for name, mode := range saved.Listing.All {
			f.Listing.add(name, mode)
		}
		return f.Listing
	}
	for path, other := range s.saved {
		if !other.Missing && path != "/" && filepath.Dir(path) == dir {
			f.Listing.add(filepath.Base(path), other.Mode)
		}
	}
	return f.Listing
}

// Open returns where this machine has the content of a file. If an earlier run has not saved it,
// this machine's is used, and [Source.Find] describes that from now on. If there is none, and no
// stand-in, the error is [fs.ErrNotExist].
func (s *Source) Open(path string) (real string, err error) {
	if real, ok := s.opened[path]; ok {
		return real, nil
	}
	f := s.Find(path)
	if f.From == "" {
		here := s.live.find(path)
		if content, ok := s.standIn(path, here); ok {
			real = filepath.Join(s.Scratch, fmt.Sprint(len(s.opened)))
			s.opened[path], f.Read, f.StandIn, f.Source = real, true, s.saved[path].StandIn, here.From
			return real, os.WriteFile(real, []byte(content), f.Mode.Perm())
		}
		if here.From == "" {
			return "", fs.ErrNotExist
		}
		if f.From = here.From; f.Size != here.Size {
			*f = *here
		}
	}
	if real, f.Read = f.From, true; f.SHA256 != "" || path == loaderCache {
		if real, err = s.copy(path, f); err != nil {
			return "", err
		}
	}
	s.opened[path] = real
	return real, nil
}

// standIn returns the content for a file that an earlier run has not saved, unless this machine's
// will do. A source file that has been edited since only supplies its secrets.
func (s *Source) standIn(path string, here *File) (content string, ok bool) {
	saved := s.saved[path]
	if saved == nil || saved.StandIn == "" {
		return "", false
	}
	now, err := os.ReadFile(here.From)
	if err != nil {
		return saved.StandIn, true
	}
	content = secret.Restore(path, saved.StandIn, string(now))
	return content, content != string(now)
}

// loaderCache lists every library of a machine. The loader maps it before the libraries, so its
// size would move them all. It is padded to a multiple of loaderCacheSize.
const (
	loaderCache     = "/etc/ld.so.cache"
	loaderCacheSize = 1 << 20
)

// copy returns a private copy of a file, with its recorded permissions.
func (s *Source) copy(path string, f *File) (string, error) {
	to := filepath.Join(s.Scratch, fmt.Sprint(len(s.opened)))
	sum, err := copyFile(f.From, to, f.Mode.Perm())
	if err == nil && f.SHA256 != "" && sum != f.SHA256 {
		err = fmt.Errorf("%s has changed since the run", f.From)
	}
	if err != nil {
		return "", fmt.Errorf("the run directory is damaged: its copy of %s: %v", path, err) // not a missing file of the machine
	}
	if path == loaderCache {
		return to, os.Truncate(to, (f.Size/loaderCacheSize+1)*loaderCacheSize)
	}
	var stamp int64 // caches of what was learned about a program go by its time
	_, _ = fmt.Sscanf(sum, "%15x", &stamp)
	return to, os.Chtimes(to, time.Time{}, time.Unix(0, stamp))
}

// Describe returns the size and a short hash of each file that was read, by its path. It leaves out
// the hashes of large files, the paths with a prefix, and what cannot affect a run.
func (r Record) Describe(except string) map[string]string {
	const maxHashed = 256 << 10
	all := make(map[string]string)
	for path, f := range r {
		if !f.Read || path == loaderCache || strings.HasPrefix(path, except) {
			continue
		}
		if all[path] = fmt.Sprint(f.Size, " bytes"); f.Size <= maxHashed {
			content, _ := os.ReadFile(f.From) // the program cannot read it either
			all[path] += fmt.Sprintf(" with hash %.4x", sha256.Sum256(content))
		}
	}
	return all
}
