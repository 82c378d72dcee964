package hostfiles

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// A Bind shows a file or directory of this machine at a path of the simulated ones. Such a file is
// as old as the simulation, so that a copy of it looks the same.
type Bind struct {
	From, To string // if From is empty, To is hidden
	// Shared means that To is one of Config.Own, and has this machine's files all the same.
	Shared bool `json:",omitempty"`
	// Checkout means that From is a directory of the user's project, which must look the same in
	// every clone. All its files are as old as the simulation, only their owner may write them, and
	// Python's caches are hidden.
	Checkout bool `json:",omitempty"`
}

// live is this machine, as the simulated ones see it.
type live struct {
	hidden []string             // see Config
	own    []string             // likewise
	binds  map[string]string    // From by To
	clones []string             // To of those that are checkouts
	above  map[string]bool      // the directories that lead to those
	copies []fs.FileInfo        // the files among them
	linked map[[2]uint64]string // File.Same, by device and inode
}

func newLive(c Config) *live {
	l := &live{hidden: slices.Concat(c.Own, c.Hidden), own: c.Own, binds: make(map[string]string), above: make(map[string]bool)}
	l.linked = make(map[[2]uint64]string)
	for _, dir := range c.Own {
		l.lead(dir)
	}
	for _, b := range c.Binds {
		if b.From == "" {
			l.hidden = append(l.hidden, b.To)
			continue
		}
		if b.Shared {
			l.hidden = slices.DeleteFunc(l.hidden, func(dir string) bool { return dir == b.To })
			continue
		}
		real, err := filepath.EvalSymlinks(b.From)
		if err != nil || b.To == "/" || slices.Contains(l.hidden, b.To) {
			continue
		}
		if info, err := os.Stat(real); err == nil && !info.IsDir() {
			l.copies = append(l.copies, info)
		}
		// A link stays one, since a program looks for its libraries beside its real file.
		if from, _ := l.place(b.To); from == b.From {
			b.To = real
		}
		if !slices.Contains(l.hidden, b.To) {
			l.binds[b.To] = real
			l.lead(b.To)
			if b.Checkout {
				l.clones = append(l.clones, b.To)
			}
		}
	}
	return l
}

// lead makes the directories above a path exist.
func (l *live) lead(path string) {
	for path != "/" && path != "." {
		path = filepath.Dir(path)
		l.above[path] = true
	}
}

// needs reports whether a path must exist, whatever an earlier run saw.
func (l *live) needs(path string) bool {
	return l.above[path] || l.binds[path] != "" || slices.Contains(l.own, path)
}

// pythonLibrary matches the paths of an installed Python, as in a virtual environment. Its caches
// are valid only while the sources keep their times, and every installation has them.
var pythonLibrary = regexp.MustCompile(`/lib(64)?/(python|pypy)\d[^/]*/`)

// inCheckout reports whether a path is a file of the user's project; see [Bind].
func (l *live) inCheckout(path string) bool {
	return slices.ContainsFunc(l.clones, func(dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }) && !pythonLibrary.MatchString(path)
}

// place returns where this machine has a path, unless that is hidden.
func (l *live) place(path string) (string, bool) {
	if filepath.Base(path) == "__pycache__" && l.inCheckout(path) {
		return "", false
	}
	for dir := path; dir != "/"; dir = filepath.Dir(dir) {
		if slices.Contains(l.hidden, dir) {
			return "", false
		}
		if from, ok := l.binds[dir]; ok {
			return from + strings.TrimPrefix(path, dir), true
		}
	}
	return path, true
}

// find returns the file at a path. Devices, sockets and pipes are missing.
func (l *live) find(path string) *File {
	f := l.describe(path)
	if l.inCheckout(path) {
		f.Modified, f.Mode = 0, f.Mode&^0o022 // the umask differs between users
	}
	return f
}

// describe is like find, but also shows the files of a checkout as they are.
func (l *live) describe(path string) *File {
	from, _ := l.place(path)
	info, err := os.Lstat(from)
	switch {
	case err != nil && l.needs(path):
		return &File{Mode: fs.ModeDir | 0o755, Writable: true}
	case err != nil:
	case info.IsDir():
		return &File{Mode: fs.ModeDir | info.Mode().Perm()}
	case info.Mode().Type() == fs.ModeSymlink:
		if target, err := os.Readlink(from); err == nil {
			return &File{Mode: fs.ModeSymlink, Target: target}
		}
	case info.Mode().IsRegular():
		f := &File{Mode: info.Mode().Perm(), Size: info.Size(), Modified: info.ModTime().UnixNano(), From: from}
		if slices.ContainsFunc(l.copies, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
			f.Modified = 0
		} else if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Nlink > 1 {
			id := [2]uint64{uint64(st.Dev), st.Ino}
			l.linked[id] = cmp.Or(l.linked[id], path)
			f.Links, f.Same = int(st.Nlink), l.linked[id]
		}
		return f
	}
	return &File{Missing: true}
}

// list adds the names in a directory to a listing.
func (l *live) list(dir string, to *Listing) {
	from, _ := l.place(dir)
	entries, _ := os.ReadDir(from) // one that cannot be read looks empty
	for _, e := range entries {
		if _, shown := l.place(filepath.Join(dir, e.Name())); shown {
			to.add(e.Name(), e.Type())
		}
	}
	add := func(path string) {
		if path != "/" && filepath.Dir(path) == dir {
			to.add(filepath.Base(path), l.find(path).Mode)
		}
	}
	for path := range l.above {
		add(path)
	}
	for path := range l.binds {
		add(path)
	}
}
