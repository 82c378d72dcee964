//go:build linux

package lossyfs

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// change is what a call changes about a file besides its bytes.
type change int

const (
	newTimes      change = iota // only its times
	newAttributes               // its mode, its owner, or its link count
	newExtents                  // its length, or where its bytes are on the disk
)

// modelNode is a file, folder or symbolic link of the model. It has complete copies of the live and
// of the durable state.
type modelNode struct {
	folder bool
	target string // of a symbolic link

	live, durable []byte
	set           []int             // lengths set since the last commit
	changed       map[change]bool   // since the last commit
	placed        map[int]bool      // pages that have space on the disk, since they were written
	written       int64             // time of the last write
	doomed        map[int]bool      // pages of a failed fsync
	unreported    map[*os.File]bool // open files that have yet to learn of one

	names, durableNames map[string]*modelNode
	tied                map[*modelNode]bool
	removed             bool
	log                 modelLog // for btrfs
}

// model is a simple implementation of the documented behaviour of the file system.
type model struct {
	kind Model
	root *modelNode
	all  map[*modelNode]bool

	relogged []*modelNode // for btrfs
}

// readModel returns the model of a tree on the disk, in which everything is durable.
func readModel(kind Model, path string) (*model, error) {
	m := &model{kind: kind, all: make(map[*modelNode]bool)}
	byIno := make(map[uint64]*modelNode)
	var load func(path string) (*modelNode, error)
	load = func(path string) (*modelNode, error) {
		st, err := os.Lstat(path)
		if err != nil {
			return nil, err
		}
		ino := st.Sys().(*syscall.Stat_t).Ino
		if n := byIno[ino]; n != nil {
			return n, nil
		}
		n := m.add(st.IsDir())
		byIno[ino] = n
		switch {
		case st.Mode()&fs.ModeSymlink != 0:
			n.target, err = os.Readlink(path)
			return n, err
		case !st.IsDir():
			n.live, err = os.ReadFile(path)
			n.durable = bytes.Clone(n.live)
			return n, errors.Join(err, n.findPlaces(path))
		}
		entries, err := os.ReadDir(path)
		for _, e := range entries {
			child, e2 := load(filepath.Join(path, e.Name()))
			n.names[e.Name()] = child
			err = errors.Join(err, e2)
		}
		n.durableNames = maps.Clone(n.names)
		return n, err
	}
	var err error
	m.root, err = load(path)
	return m, err
}

func (m *model) add(folder bool) *modelNode {
	n := &modelNode{
		folder: folder, doomed: make(map[int]bool), tied: make(map[*modelNode]bool),
		changed: make(map[change]bool), placed: make(map[int]bool),
	}
	if folder {
		n.names, n.durableNames = make(map[string]*modelNode), make(map[string]*modelNode)
	}
	m.all[n] = true
	return n
}

// findPlaces finds the pages of a file that have space on the disk.
func (n *modelNode) findPlaces(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	for i := 0; i*pageSize < len(n.live); i++ {
		hole, err := unix.Seek(int(file.Fd()), int64(i*pageSize), unix.SEEK_HOLE)
		if err != nil {
			return err
		}
		n.placed[i] = hole > int64(i*pageSize)
	}
	return nil
}

// unit returns one page or sector of a file, with zeros after the end of the file.
func unit(data []byte, i, size int) []byte {
	u := make([]byte, size)
	if i*size < len(data) {
		copy(u, data[i*size:])
	}
	return u
}

func (n *modelNode) touch(off, length int) {
	for i := off / pageSize; i*pageSize < off+length; i++ {
		delete(n.doomed, i)
	}
}

func (n *modelNode) write(off int, data []byte) {
	n.touch(off, len(data))
	if grow := off + len(data) - len(n.live); grow > 0 {
		n.live = append(n.live, make([]byte, grow)...)
	}
	copy(n.live[off:], data)
}

func (n *modelNode) truncate(size int) {
	if end := min(len(n.live), len(n.durable)); size < end {
		n.touch(size, end-size)
	}
	if size > len(n.live) {
		n.live = append(n.live, make([]byte, size-len(n.live))...)
	}
	n.live = n.live[:size:size]
	n.set = append(n.set, size)
	maps.DeleteFunc(n.placed, func(i int, _ bool) bool { return i*pageSize >= size })
}

func (n *modelNode) punch(off, length int) {
	if length = min(length, len(n.live)-off); length > 0 {
		n.touch(off, length)
		clear(n.live[off : off+length])
		maps.DeleteFunc(n.placed, func(i int, _ bool) bool { return i*pageSize >= off && (i+1)*pageSize <= off+length })
	}
}

func (m *model) sync(n *modelNode, dataOnly bool) {
	n.persist()
	var commits bool
	switch m.kind {
	case Btrfs:
		m.syncLog(n)
	case Ext4:
		commits = n.changed[newExtents] || !dataOnly && len(n.changed) > 0
	case XFS:
		commits = n.changed[newExtents] || n.changed[newAttributes] || !dataOnly && len(n.changed) > 0
	}
	if commits {
		m.commitAll()
	}
}

func (m *model) writeBack() {
	for n := range m.all {
		n.persist()
	}
	m.commitAll()
}

// persist makes the content durable, except for doomed pages.
func (n *modelNode) persist() {
	n.persistLength()
	durable := bytes.Clone(n.live)
	for i := range n.doomed {
		if i*pageSize < len(durable) {
			copy(durable[i*pageSize:], unit(n.durable, i, pageSize))
		}
	}
	n.durable = durable
}

// persistLength applies the lengths that were set to the durable content, one after another.
func (n *modelNode) persistLength() {
	for _, size := range n.set {
		grown := append(n.durable, make([]byte, max(0, size-len(n.durable)))...)
		n.durable = grown[:size:size]
	}
	n.set = nil
}

func (m *model) fsyncDir(n *modelNode) {
	switch {
	case m.kind == Strict:
		m.commit(n)
	case m.kind == Btrfs:
		m.commit(n)
		m.commitRelogged()
	case m.kind == Ext4 || len(n.changed) > 0:
		m.commitAll()
	}
}

func (m *model) failFsync(n *modelNode) {
	for i := 0; i*pageSize < max(len(n.live), len(n.durable)); i++ {
		if !bytes.Equal(unit(n.live, i, pageSize), unit(n.durable, i, pageSize)) {
			n.doomed[i] = true
		}
	}
}

func (m *model) commitAll() {
	m.relogged = nil
	for n := range m.all {
		n.log = modelLog{}
		clear(n.changed)
		n.persistLength()
		if n.folder {
			n.durableNames, n.tied = maps.Clone(n.names), make(map[*modelNode]bool)
		}
	}
}

func (m *model) commit(n *modelNode) {
	n.durableNames = maps.Clone(n.names)
	tied := slices.Collect(maps.Keys(n.tied))
	m.untie(n)
	for _, other := range tied {
		m.commit(other)
	}
}

func (m *model) untie(n *modelNode) {
	for other := range n.tied {
		delete(other.tied, n)
	}
	clear(n.tied)
}

// rename moves a name. It replaces the other one, or exchanges the two.
func (m *model) rename(from, to modelEntry, exchange bool) {
	moved, there := from.dir.names[from.name], to.dir.names[to.name]
	for _, n := range []*modelNode{from.dir, to.dir, moved, there} {
		if n != nil {
			n.changed[newAttributes] = true
		}
	}
	m.lost(moved, from)
	m.gained(moved, to)
	if there != nil {
		m.lost(there, to)
		if exchange {
			m.gained(there, from)
		}
	}
	delete(from.dir.names, from.name)
	to.dir.names[to.name] = moved
	if exchange {
		from.dir.names[from.name] = there
	} else if there != nil && there.folder {
		there.removed = true
	}
	if from.dir != to.dir && (moved.folder || there != nil && there.folder) {
		from.dir.tied[to.dir], to.dir.tied[from.dir] = true, true
	}
	m.sweep()
}

// sweep removes folders from the model that were removed and are not durable, with their ties.
func (m *model) sweep() {
	for again := true; again; {
		again = false
		durable := make(map[*modelNode]bool)
		for n := range m.all {
			for _, child := range n.durableNames {
				durable[child] = true
			}
		}
		for n := range m.all {
			if n.removed && !durable[n] {
				m.untie(n)
				delete(m.all, n)
				again = true
			}
		}
	}
}

// check returns an error if a tree on the disk is not a possible state of the model after a power
// failure. If how is nil, the tree must be the live one.
func (m *model) check(path string, how *Loss) error {
	if how == nil {
		return m.root.check(path, nil, false)
	}
	err := m.root.check(path, how, true)
	if err != nil && *how != All && m.root.check(path, how, false) == nil {
		return nil // the names have survived
	}
	return err
}

func (n *modelNode) check(path string, how *Loss, durableNames bool) error {
	st, err := os.Lstat(path)
	switch {
	case err != nil:
		return err
	case st.IsDir() != n.folder:
		return fmt.Errorf("%s: a folder: %v, want %v", path, st.IsDir(), n.folder)
	case n.target != "":
		if target, err := os.Readlink(path); err != nil || target != n.target {
			return fmt.Errorf("%s: links to %q (%v), want %q", path, target, err, n.target)
		}
		return nil
	case !n.folder:
		got, err := os.ReadFile(path)
		if err == nil {
			err = n.checkContent(got, how)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return nil
	}
	names := n.names
	if durableNames {
		names = n.durableNames
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	var got []string
	for _, e := range entries {
		got = append(got, e.Name())
	}
	if want := slices.Sorted(maps.Keys(names)); !slices.Equal(got, want) {
		return fmt.Errorf("%s: entries %v, want %v", path, got, want)
	}
	for _, name := range got {
		if err := names[name].check(filepath.Join(path, name), how, durableNames); err != nil {
			return err
		}
	}
	return nil
}

func (n *modelNode) checkContent(got []byte, how *Loss) error {
	if how == nil {
		return same(got, n.live)
	}
	if *how == All {
		return same(got, n.durable)
	}
	err := n.checkMixture(got, *how)
	if err != nil && len(n.set) > 0 { // the truncations may have survived
		truncated := *n
		truncated.durable = bytes.Clone(n.durable)
		if truncated.persistLength(); truncated.checkMixture(got, *how) == nil {
			return nil
		}
	}
	return err
}

// checkMixture returns an error unless a file consists of durable and live parts.
func (n *modelNode) checkMixture(got []byte, how Loss) error {
	if len(got) != len(n.durable) && (len(got) > len(n.live) || len(got) < min(len(n.live), len(n.durable))) ||
		len(n.live) < len(n.durable) && len(got) != len(n.live) && len(got) != len(n.durable) {
		return fmt.Errorf("%d bytes, but the durable length is %d and the live one %d", len(got), len(n.durable), len(n.live))
	}
	size := pageSize
	if how == TornSectors {
		size = sectorSize
	}
	for i := 0; i*size < len(got); i++ {
		mustBeLost := n.doomed[i*size/pageSize] || i*size/pageSize*pageSize >= len(n.live)
		end := min(size, len(got)-i*size)
		g := got[i*size : i*size+end]
		if bytes.Equal(g, unit(n.durable, i, size)[:end]) || !mustBeLost && bytes.Equal(g, unit(n.live, i, size)[:end]) {
			continue
		}
		return fmt.Errorf("unit %d of %d bytes is neither the durable nor the live one", i, size)
	}
	return nil
}

func same(got, want []byte) error {
	if bytes.Equal(got, want) {
		return nil
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	return fmt.Errorf("%d bytes, want %d; they differ from byte %d on", len(got), len(want), at)
}
