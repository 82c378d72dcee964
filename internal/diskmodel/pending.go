package diskmodel

import (
	"io"
	"maps"
	"math/rand/v2"
	"slices"
)

// Pending is a copy of what a power failure could lose at one moment. It predicts the outcome of
// any loss, while the disk stays in use. The caller identifies files by numbers other than 0.
type Pending struct {
	Names []PendingName
	Files []*PendingFile // in the order in which a power failure restores them

	// Disk has the model's state of that moment.
	Disk *Disk
}

// A PendingName is a directory entry whose live target is not its durable one.
type PendingName struct {
	Dir           uint64
	Name, Path    string
	Live, Durable uint64 // 0: there is no such entry
	Spared        bool   // see [Disk.Spares]
}

// A PendingFile is a file whose live content is not durable.
type PendingFile struct {
	ID    uint64
	Path  string
	Links int    // its live names
	Inode *Inode // from [Inode.Copy]

	live *Image // only the pages that are not durable
}

// Pending returns the state of the disk, to which the caller adds its names and files.
func (d *Disk) Pending() *Pending {
	p := &Pending{Disk: New(d.model, d.clock)}
	p.Disk.order.latest.Store(d.order.latest.Load())
	p.Disk.order.oldest.Store(d.order.oldest.Load())
	return p
}

// Spares reports whether the change of an entry survives [OlderNames].
func (d *Disk) Spares(e Entry) bool { return d.model == Strict && slices.Contains(d.newest, e) }

// Copy returns a copy of a file's inode, which later changes of either do not affect.
func (n *Inode) Copy() *Inode {
	c := n.Content
	if c.pages, c.passed, c.flushes = maps.Clone(c.pages), slices.Clip(c.passed), nil; c.set != nil {
		c.set = new(*c.set)
	}
	return &Inode{Owner: fixedSize(n.Owner.Size()), created: n.created, Content: c}
}

// fixedSize is the owner of a copy.
type fixedSize int64

func (s fixedSize) Size() int64 { return int64(s) }
func (fixedSize) Unreferenced() {}

// Add adds a file, given its live content.
func (p *Pending) Add(f PendingFile, live io.ReaderAt, pages *PageSet) (err error) {
	f.live = &Image{f.Inode.Owner.Size(), make(map[int64]*summedPage)}
	for i := range f.Inode.Content.pages {
		if err == nil && i*PageSize < f.live.size {
			f.live.pages[i], err = pages.read(live, i)
		}
	}
	p.Files = append(p.Files, &f)
	return err
}

// Unsynced sums up what could be lost.
func (p *Pending) Unsynced() Unsynced {
	u := Unsynced{Names: len(p.Names) > 0, Files: len(p.Files)}
	for _, f := range p.Files {
		u.Pages += len(f.Inode.Content.pages)
	}
	return u
}

// An Outcome is what a power failure does to a disk.
type Outcome struct {
	Loss   Loss
	Likely bool          // that is one of the [Likely] ones
	Names  []PendingName // that get their durable targets back
	Files  []FileOutcome
}

// A FileOutcome is what it does to a file.
type FileOutcome struct {
	*PendingFile
	Changes *Image // see [Image.With]
	Lost    int64  // as from [Disk.Restore]

	sum     uint64  // of Changes
	choices []int64 // of an exact loss
}

// After returns the outcome of a loss. r may be nil unless that is a random one.
func (p *Pending) After(l Loss, r *rand.Rand) Outcome {
	o, files := p.begin(l, r)
	for _, f := range files {
		o.Files = append(o.Files, p.restore(f, p.Disk.lossOfFile(l, r)))
	}
	return o
}

// begin returns what a loss does to the names, and the files that it then restores.
func (p *Pending) begin(l Loss, r *rand.Rand) (o Outcome, files []*PendingFile) {
	p.Disk.BeginLoss(l)
	o.Loss, o.Names = l, p.Names
	if l.ofNames() == OlderNames {
		o.Names = slices.DeleteFunc(slices.Clone(p.Names), func(n PendingName) bool { return n.Spared })
	}
	if len(o.Names) == 0 || !p.Disk.TakesNames(l, r) {
		o.Names = nil
	}
	for _, f := range p.Files {
		if f.Links > 0 || slices.ContainsFunc(o.Names, func(n PendingName) bool { return n.Durable == f.ID }) {
			files = append(files, f)
		}
	}
	return o, files
}

func (p *Pending) restore(f *PendingFile, l fileLoss) FileOutcome {
	file := f.live.edit()
	lost, _ := p.Disk.restore(f.Inode.Copy(), file, l) // a draft has no errors
	return FileOutcome{PendingFile: f, Changes: file.Image, Lost: lost, sum: file.Sum()}
}

// links returns by how much the outcome changes the number of each file's names.
func (o Outcome) links() map[uint64]int {
	links := make(map[uint64]int)
	for _, n := range o.Names {
		links[n.Live]--
		links[n.Durable]++
	}
	return links
}

// Sum returns a hash of the outcome. Two of the same [Pending] with the same hash leave the same
// disk.
func (o Outcome) Sum() uint64 {
	sum, links := Sum(len(o.Names)), o.links()
	for _, f := range o.Files {
		if f.Links+links[f.ID] > 0 {
			sum += Sum([2]uint64{f.ID, f.sum})
		}
	}
	return sum
}
