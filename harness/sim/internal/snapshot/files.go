//go:build linux && amd64

package snapshot

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// files holds all files that the machines can change. They are in memory, or in the upper
// directory of an image's overlay.
type files struct {
	store  *store
	mounts []mount
	trees  []tree
	skip   map[string]bool
	byID   map[fileID]*entry
	// pinned holds the files that a template keeps open or mapped, by their real IDs.
	pinned map[fileID]*pinned
}

type fileID struct{ device, inode uint64 }

func idOf(st *unix.Stat_t) fileID { return fileID{st.Dev, st.Ino} }

// A tree is one file system.
type tree struct {
	mount
	top *entry
}

// An entry is a name in a tree.
type entry struct {
	path     string
	id       fileID // as package inode reports it
	mode     uint32 // 0 if it hides a file of the image
	target   string // of a symbolic link
	content  *content
	children map[string]*entry
}

// A pinned file gets its content back even if it has lost its name.
type pinned struct {
	fd int
	id fileID // as package inode reports it
	*content
}

// saveFiles saves all files but one.
func saveFiles(s *store, skip string) *files {
	f := &files{store: s, mounts: listMounts(), skip: map[string]bool{skip: true}, byID: make(map[fileID]*entry), pinned: make(map[fileID]*pinned)}
	for _, m := range f.mounts {
		f.skip[m.target], f.skip[m.upper], f.skip[m.work] = true, true, true
		if m.kind != "" && m.root == "/" && !slices.ContainsFunc(f.trees, func(t tree) bool { return t.device == m.device }) {
			f.trees = append(f.trees, tree{mount: m})
		}
	}
	for i, t := range f.trees {
		f.trees[i].top = f.save(t, t.target)
	}
	return f
}

// own returns the path at which the tree has its own files. For an overlay, that leaves out those
// of the image. Such a path must not be changed, since overlayfs would not notice that.
func (t tree) own(path string) string {
	if t.upper == "" {
		return path
	}
	return t.upper + path[len(t.target):]
}

// inImage returns the status of what an overlay's image has at a path, or nil.
func (t tree) inImage(path string) *unix.Stat_t {
	var st unix.Stat_t
	if t.lower == "" || unix.Lstat(t.lower+path[len(t.target):], &st) != nil {
		return nil
	}
	return &st
}

func (f *files) save(t tree, path string) *entry {
	var st unix.Stat_t
	err := inode.Lstat(path, &st)
	if err == unix.ENOENT && t.upper != "" {
		return &entry{path: path}
	}
	check(err, "describe %s", path)
	e := &entry{path: path, id: idOf(&st), mode: st.Mode}
	if first := f.byID[e.id]; first != nil {
		e.content, e.target = first.content, first.target
		return e
	}
	switch f.byID[e.id] = e; st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		e.children = make(map[string]*entry)
		for _, name := range list(t.own(path)) {
			if child := path + "/" + name; !f.skip[child] {
				e.children[name] = f.save(t, child)
			}
		}
	case unix.S_IFLNK:
		e.target = readLink(path)
	case unix.S_IFREG:
		e.content = f.store.saveContent(path, &st)
	}
	return e
}

// pin keeps the regular file at a path, which may be a link in /proc, unless machines cannot change
// it.
func (f *files) pin(path string) {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG || f.pinned[idOf(&st)] != nil {
		return
	}
	p := &pinned{id: fileID{st.Dev, inode.Of(st.Dev, st.Ino)}}
	switch e := f.byID[p.id]; {
	case e != nil:
		p.content = e.content
	case st.Nlink == 0:
		p.content = f.store.saveContent(path, &st)
	default:
		return
	}
	fd := open(path, unix.O_PATH)
	defer unix.Close(fd)
	p.fd, f.pinned[idOf(&st)] = f.store.hold(fd), p
}

// restore makes the files and the mounts look as they did.
func (f *files) restore() {
	missing := unmountOthers(f.mounts)
	r := restorer{files: f, placed: make(map[fileID]string), taken: make(map[fileID]fileID)}
	for _, t := range f.trees {
		r.tree = t
		r.restore(t.top)
	}
	if r.removed {
		missing = unmountOthers(f.mounts)
	}
	for _, m := range missing {
		m.bindAgain(f.mounts)
	}
	for real, original := range r.taken {
		inode.Inherit(real.device, real.inode, original.inode)
	}
	for real, p := range f.pinned {
		if _, done := r.taken[real]; !done {
			var st unix.Stat_t
			check(unix.Fstat(p.fd, &st), "describe an open file")
			p.restore(descriptorPath(os.Getpid(), p.fd), &st)
		}
	}
}

// A restorer restores the trees once. A file that is in the right place stays, whatever its inode.
type restorer struct {
	*files
	tree    tree
	placed  map[fileID]string // the first path of each saved file
	taken   map[fileID]fileID // the saved file that each real one stands for
	removed bool              // a file, which may have been mounted somewhere
}

func (r *restorer) restore(e *entry) {
	var st unix.Stat_t
	exists := unix.Lstat(e.path, &st) == nil
	if exists && !r.fits(e, &st) {
		r.remove(e.path)
		exists = false
	}
	if e.mode == 0 {
		return
	}
	first := r.placed[e.id]
	if !exists {
		check(create(e, first), "create %s", e.path)
		check(unix.Lstat(e.path, &st), "describe %s", e.path)
	}
	if first != "" {
		return
	}
	r.placed[e.id], r.taken[idOf(&st)] = e.path, e.id
	if st.Mode != e.mode {
		check(unix.Chmod(e.path, e.mode&^unix.S_IFMT), "set the mode of %s", e.path)
	}
	if e.content != nil {
		e.content.restore(e.path, &st)
	}
	if e.children != nil {
		r.removeOthers(e.path, e.children)
	}
	for _, child := range e.children {
		r.restore(child)
	}
}

// fits reports whether an existing file can stand for a saved one.
func (r *restorer) fits(e *entry, st *unix.Stat_t) bool {
	kind, pinned := st.Mode&unix.S_IFMT, r.pinned[idOf(st)]
	owner, taken := r.taken[idOf(st)]
	switch {
	case kind != e.mode&unix.S_IFMT, pinned != nil && pinned.id != e.id:
		return false
	case taken || r.placed[e.id] != "":
		return owner == e.id
	}
	return kind != unix.S_IFLNK || readLink(e.path) == e.target
}

// create creates an entry, as a link if it has a first name.
func create(e *entry, first string) error {
	switch kind := e.mode & unix.S_IFMT; {
	case first != "":
		return unix.Link(first, e.path)
	case kind == unix.S_IFDIR:
		return unix.Mkdir(e.path, 0o700)
	case kind == unix.S_IFLNK:
		return unix.Symlink(e.target, e.path)
	}
	return unix.Mknod(e.path, e.mode, 0)
}

// removeOthers removes the names of a directory that it did not have. A directory that overlayfs
// has since copied from the image stays, since no program can tell. A copied file cannot.
func (r *restorer) removeOthers(dir string, keep map[string]*entry) {
	for _, name := range list(r.tree.own(dir)) {
		path := dir + "/" + name
		if keep[name] != nil || r.skip[path] {
			continue
		}
		var st unix.Stat_t
		switch was := r.tree.inImage(path); {
		case was == nil:
			r.remove(path)
		case unix.Lstat(path, &st) == nil && st.Mode&was.Mode&unix.S_IFMT == unix.S_IFDIR:
			check(unix.Chmod(path, was.Mode&^unix.S_IFMT), "set the mode of %s", path)
			r.removeOthers(path, nil)
		default:
			tracee.Failf("a node has changed %s of its image after its first start", path[len(r.tree.target):])
		}
	}
}

func (r *restorer) remove(path string) {
	r.removed = true
	check(os.RemoveAll(path), "remove a file")
}

func readLink(path string) string {
	target, err := os.Readlink(path)
	check(err, "read a link")
	return target
}
