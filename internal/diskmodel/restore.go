package diskmodel

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
)

// Restore changes a file as a power failure may. It returns how many bytes it changed, cut off or
// brought back. The inode's Content must not be used afterwards.
func (d *Disk) Restore(n *Inode, file Editable, how Loss, r *rand.Rand) (lost int64, err error) {
	return d.restore(n, file, d.lossOfFile(how, r))
}

// A fileLoss is one of [Losses], with what makes its choices.
type fileLoss struct {
	Loss
	chooser
}

// lossOfFile returns what a loss means for the next file that is restored.
func (d *Disk) lossOfFile(l Loss, r *rand.Rand) fileLoss {
	if d.exact == nil {
		return fileLoss{l, r}
	}
	c := new(choices)
	if len(d.exact) > 1 {
		c.made, d.exact = d.exact[1], d.exact[1:]
	}
	return fileLoss{c.of(fileLosses), c}
}

func (d *Disk) restore(n *Inode, file Editable, l fileLoss) (lost int64, err error) {
	c, live, how, r := &n.Content, n.Owner.Size(), l.Loss, l.chooser
	ofLength, longest := d.keepOrder(n, how, r)
	size := min(c.survivingSize(d.model, live, ofLength, r), longest)
	tears, err := c.changes(file, size)
	if err != nil {
		return 0, err
	}
	c.lose(d.model, tears, live, how, r)
	if size = c.recordedSize(d.model, size, tears); size != live {
		if err := file.Truncate(size); err != nil {
			return 0, fmt.Errorf("truncate to %d bytes: %w", size, err)
		}
		lost = max(live-size, size-live)
	}
	for _, t := range tears {
		start := t.page * PageSize
		if t.lost == 0 || start >= size {
			continue
		}
		now, err := readPage(file, t.page)
		if err != nil {
			return lost, err
		}
		after := now.mixed(c.pages[t.page].before, t.lost)
		if _, err := file.WriteAt(after[:min(PageSize, size-start)], start); err != nil {
			return lost, err
		}
		// Bytes that had been cut off and came back are already counted.
		lost += now.differences(&after, min(live-start, size-start, PageSize))
	}
	return lost, nil
}

// sectors is a set of the sectors of a page, with a bit for each.
type sectors uint8

const wholePage = ^sectors(0)

// A tear says what a power failure does to a page that is not durable.
type tear struct {
	page    int64
	changed sectors // where the live content differs from the durable one
	lost    sectors // those of them that get their durable content back
}

// changes returns a tear without any loss for each page below a length that is not durable, in
// order.
func (c *Content) changes(file io.ReaderAt, size int64) (tears []tear, err error) {
	var now page
	for _, i := range slices.Sorted(maps.Keys(c.pages)) {
		if i*PageSize >= size {
			break
		}
		if err := now.read(file, i); err != nil {
			return nil, err
		}
		t := tear{page: i}
		for at := 0; at < PageSize; at += SectorSize {
			if !bytes.Equal(now[at:at+SectorSize], c.pages[i].before[at:at+SectorSize]) {
				t.changed |= 1 << (at / SectorSize)
			}
		}
		tears = append(tears, t)
	}
	return tears, nil
}

// The ways to divide a page into parts that are each kept or lost.
var (
	byPage   = []sectors{wholePage}
	bySector = []sectors{1, 2, 4, 8, 16, 32, 64, 128}
)

// units returns the parts of a page that reach the disk whole. A file system points to a new block
// only once that is written, so only an overwritten block can be torn. btrfs overwrites none.
func (d dirty) units(m Model, how Loss) []sectors {
	if how == RandomPages || m == Btrfs || d.fresh && m != Strict {
		return byPage
	}
	return bySector
}

// lose picks the lost sectors of some pages. live is the length of the file.
func (c *Content) lose(m Model, tears []tear, live int64, how Loss, r chooser) {
	total := 0
	for _, t := range tears {
		for _, unit := range c.pages[t.page].units(m, how) {
			if t.changed&unit != 0 {
				total++
			}
		}
	}
	_, exact := r.(*choices)
	earlier := 0 // changed units before this one
	for i, t := range tears {
		d := c.pages[t.page]
		for _, unit := range d.units(m, how) {
			if exact && t.changed&unit == 0 { // there is nothing to choose
				continue
			}
			if t.page*PageSize >= live || d.doomed || how.takesUnit(earlier, total, r) {
				tears[i].lost |= t.changed & unit
			}
			if t.changed&unit != 0 {
				earlier++
			}
		}
	}
}

func readPage(file io.ReaderAt, i int64) (p page, err error) {
	err = p.read(file, i)
	return p, err
}

// read reads the page with a number. Beyond the end of the file, it has zeros.
func (p *page) read(file io.ReaderAt, i int64) error {
	n, err := file.ReadAt(p[:], i*PageSize)
	if clear(p[n:]); errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// mixed returns the page with some sectors of another.
func (p *page) mixed(other *page, taken sectors) page {
	mix := *p
	for at := 0; at < PageSize; at += SectorSize {
		if taken&(1<<(at/SectorSize)) != 0 {
			copy(mix[at:at+SectorSize], other[at:])
		}
	}
	return mix
}

// differences returns how many of the first n bytes differ between two pages.
func (p *page) differences(q *page, n int64) (count int64) {
	for i := int64(0); i < n; i++ {
		if p[i] != q[i] {
			count++
		}
	}
	return count
}
