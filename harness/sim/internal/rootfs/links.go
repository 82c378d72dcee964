//go:build linux

package rootfs

import (
	"os"
	"path/filepath"
	"strconv"

	"rift/harness/sim/internal/hostfiles"
)

// A linkedFile is a file on the disk that has several names on this machine. Each name that no
// program has visited is a spare link outside the root. So the file has the right link count, and
// keeps its changes if its visited names are removed.
type linkedFile struct {
	dir       string // has the spare links, which are numbered from 1
	unvisited int
}

// maxSpares limits the spare links of a file, and thus its link count until more names are visited.
const maxSpares = 100

func (l *linkedFile) spare(n int) string { return filepath.Join(l.dir, strconv.Itoa(n)) }

// reserveLinks creates the spare links of a new placeholder.
func (r *Root) reserveLinks(placeholder string, f *hostfiles.File) (err error) {
	l := &linkedFile{unvisited: f.Links - 1}
	r.linked[f.Same] = l
	l.dir, err = os.MkdirTemp(r.dir, "links")
	for n := 1; err == nil && n <= min(l.unvisited, maxSpares); n++ {
		err = os.Link(placeholder, l.spare(n))
	}
	return err
}

// name gives the file one of its unvisited names.
func (l *linkedFile) name(real string) error {
	if l.unvisited--; l.unvisited >= maxSpares {
		return os.Link(l.spare(1), real)
	}
	return os.Rename(l.spare(l.unvisited+1), real)
}
