package diskmodel

import (
	"iter"
	"maps"
)

// An Entry is a name in a directory.
type Entry struct {
	Dir  *Inode
	Name string
}

// Save records the target of an entry, or nil, before the entry changes. After the change, the
// caller reports it with Created, Linked, Unlinked or Renamed.
func (d *Disk) Save(e Entry, target *Inode) {
	d.touch(e.Dir, newAttributes)
	if now := d.order.latest.Add(1); len(d.changed) == 0 {
		d.order.oldest.Store(now)
	}
	if _, known := e.Dir.saved[e.Name]; known {
		return // the durable target is saved already
	}
	if e.Dir.saved == nil {
		e.Dir.saved = make(map[string]*Inode)
	}
	e.Dir.saved[e.Name] = target
	d.changed[e.Dir] = struct{}{}
	if target != nil {
		target.refs++
	}
}

// Created records a new file or directory.
func (d *Disk) Created(n *Inode, e Entry) {
	n.created = d.order.latest.Load()
	d.touch(n, newExtents)
	d.gained(n, e)
	d.changedLast(n, e)
}

// Linked records that a file got another name.
func (d *Disk) Linked(n *Inode, e Entry) {
	d.touch(n, newAttributes)
	d.gained(n, e)
	d.changedLast(n, e)
}

// Unlinked records that a file or directory lost a name.
func (d *Disk) Unlinked(n *Inode, e Entry) {
	d.touch(n, newAttributes)
	n.removed = n.Dir
	d.lost(n, e)
	d.changedLast(n, e)
}

// A Rename moves an inode from one entry to another.
type Rename struct {
	From, To Entry
	Moved    *Inode
	Other    *Inode // the previous target of To; may be nil
	Exchange bool   // Other moves to From, instead of being removed
}

// Renamed records a rename.
func (d *Disk) Renamed(r Rename) {
	d.touch(r.Moved, newAttributes)
	d.lost(r.Moved, r.From)
	d.gained(r.Moved, r.To)
	switch {
	case r.Other == nil:
	case r.Exchange:
		d.lost(r.Other, r.To)
		d.Linked(r.Other, r.From)
	default:
		d.Unlinked(r.Other, r.To)
	}
	if r.Other == nil || !r.Other.Dir {
		d.changedLast(r.Moved, r.From, r.To)
	}
	if r.From.Dir != r.To.Dir && (r.Moved.Dir || r.Other != nil && r.Other.Dir) {
		tie(r.From.Dir, r.To.Dir)
	}
}

// tie makes the entries of two directories durable only together, after a directory has moved
// between them. Otherwise it could durably be in both.
func tie(a, b *Inode) {
	for _, n := range []*Inode{a, b} {
		if n.tied == nil {
			n.tied = make(map[*Inode]struct{})
		}
	}
	a.tied[b], b.tied[a] = struct{}{}, struct{}{}
}

// Changed returns the directories with entries that are not durable, in no particular order.
func (d *Disk) Changed() iter.Seq[*Inode] { return maps.Keys(d.changed) }

// commitDir makes the entries of a directory durable, and those of all directories tied to it.
func (d *Disk) commitDir(dir *Inode) {
	group := []*Inode{dir}
	seen := map[*Inode]bool{dir: true}
	for i := 0; i < len(group); i++ {
		for other := range group[i].tied {
			if !seen[other] {
				seen[other] = true
				group = append(group, other)
			}
		}
	}
	for _, n := range group {
		d.dropSaved(n)
	}
}

func (d *Disk) dropSaved(dir *Inode) {
	saved := dir.saved
	for other := range dir.tied {
		delete(other.tied, dir)
	}
	dir.saved, dir.tied = nil, nil
	delete(d.changed, dir)
	for _, was := range saved {
		if was != nil {
			was.refs--
			d.Release(was)
		}
	}
	d.Release(dir)
}

// Release tells the inode's owner if no power failure can bring it back. The caller calls it after
// the inode has lost a name, and may call it at any other time.
func (d *Disk) Release(n *Inode) {
	switch {
	case n.refs > 0:
	case n.removed && len(n.saved) > 0:
		d.dropSaved(n) // which releases it
	default:
		n.Owner.Unreferenced()
	}
}
