// Package hostfiles decides what simulated machines see of this machine's files, and records it.
//
// A machine without an image has no file until it asks a [Source] for it. So the record of a run is
// complete, and [Save] can keep it in the run directory. A replay then gets the same responses on
// any machine.
package hostfiles

import (
	"io/fs"
	"slices"
)

// A File is what a run has learned about a path.
type File struct {
	Missing bool        `json:"missing,omitempty"`
	Mode    fs.FileMode `json:"mode,omitempty"`
	Size    int64       `json:"size,omitempty"`
	// Modified is in nanoseconds since 1970. If it is 0, the file is as old as the simulation.
	Modified int64  `json:"modified,omitempty"`
	Target   string `json:"target,omitempty"` // of a symbolic link
	// Links is the number of names of a file that has several. Same is then the first of them that
	// the run has used.
	Links int    `json:"links,omitempty"`
	Same  string `json:"same,omitempty"`
	// Writable marks a directory that each machine has its own of, such as /tmp.
	Writable bool     `json:"writable,omitempty"`
	Listing  *Listing `json:"listing,omitempty"` // of a directory that was listed
	Read     bool     `json:"read,omitempty"`    // the content was used
	// From is where this machine has the content. A saved record has only the name of the copy.
	From   string `json:"from,omitempty"`
	SHA256 string `json:"sha256,omitempty"` // of the copy
	// Original is where the copy was taken from, unless that was the copy of an earlier run.
	Original string `json:"original,omitempty"`
	// StandIn replaces content that was not saved, on a machine that lacks the file.
	StandIn string `json:"stand_in,omitempty"`
	// Source is the file of this machine that has supplied the secrets for that, if any has.
	Source string `json:"source,omitempty"`
}

// A Listing has the sorted names in a directory.
type Listing struct {
	Files []string `json:"files,omitempty"`
	Dirs  []string `json:"dirs,omitempty"`
	Links []string `json:"links,omitempty"`
}

// add adds a name, unless it is there already or is not that of a file, directory or link.
func (l *Listing) add(name string, mode fs.FileMode) {
	list := map[fs.FileMode]*[]string{0: &l.Files, fs.ModeDir: &l.Dirs, fs.ModeSymlink: &l.Links}[mode.Type()]
	has := func(names []string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	}
	if list != nil && !has(l.Files) && !has(l.Dirs) && !has(l.Links) {
		at, _ := slices.BinarySearch(*list, name)
		*list = slices.Insert(*list, at, name)
	}
}

// All yields each name with the type of its file.
func (l *Listing) All(yield func(string, fs.FileMode) bool) {
	for i, names := range [][]string{l.Files, l.Dirs, l.Links} {
		for _, name := range names {
			if !yield(name, [...]fs.FileMode{0, fs.ModeDir, fs.ModeSymlink}[i]) {
				return
			}
		}
	}
}

// A Record has all that a run has learned, by the paths of the simulated machines. Those have no
// symbolic links, except in their last element.
type Record map[string]*File
