package diskmodel

import (
	"errors"
	"hash/maphash"
	"io"
	"maps"
)

// An Image is the content of a file, in memory. Images share their pages.
type Image struct {
	size  int64
	pages map[int64]*summedPage // by number; a missing one has zeros
}

type summedPage struct {
	*page
	sum uint64 // 0 for zeros
}

var seed = maphash.MakeSeed()

// Sum returns a hash of a value. Hashes can be compared only within one process.
func Sum[T comparable](v T) uint64 { return maphash.Comparable(seed, v) }

func (p *page) sum() uint64 {
	if *p == zeros {
		return 0
	}
	return maphash.Bytes(seed, p[:])
}

// A PageSet holds one copy of each page that it has read. The zero value is ready to use.
type PageSet struct {
	Reads int // of pages so far

	pages  map[uint64]*summedPage
	buffer page
}

// Len returns the number of different pages.
func (s *PageSet) Len() int { return len(s.pages) }

// Read returns the image of a file that has some length.
func (s *PageSet) Read(file File, size int64) (*Image, error) {
	m := &Image{size, make(map[int64]*summedPage)}
	for i := int64(0); i*PageSize < size; {
		start, end, err := file.NextData(i * PageSize)
		if errors.Is(err, io.EOF) {
			break
		}
		for i = start / PageSize; err == nil && i*PageSize < end; i++ {
			m.pages[i], err = s.read(file, i)
		}
		if err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (s *PageSet) read(file io.ReaderAt, i int64) (*summedPage, error) {
	if err := s.buffer.read(file, i); err != nil {
		return nil, err
	}
	if s.Reads++; s.pages == nil {
		s.pages = make(map[uint64]*summedPage)
	}
	sum := s.buffer.sum()
	if s.pages[sum] == nil {
		s.pages[sum] = &summedPage{new(s.buffer), sum}
	}
	return s.pages[sum], nil
}

// Sum returns a hash of the content.
func (m *Image) Sum() uint64 {
	sum := Sum(m.size)
	for i, p := range m.pages {
		if p.sum != 0 {
			sum += Sum([2]uint64{uint64(i), p.sum})
		}
	}
	return sum
}

// With returns the image after a power failure has left a [FileOutcome.Changes] of it.
func (m *Image) With(changes *Image) *Image {
	after := m.edit()
	_ = after.Truncate(changes.size) // it cannot fail
	maps.Copy(after.pages, changes.pages)
	return after.Image
}

// Save writes the image to an empty file.
func (m *Image) Save(to Editable) error {
	for i, p := range m.pages {
		if _, err := to.WriteAt(p.page[:], i*PageSize); err != nil {
			return err
		}
	}
	return to.Truncate(m.size)
}

// A draft is a copy of an image that can be edited, from the start of a page up to its end.
type draft struct{ *Image }

func (m *Image) edit() draft { return draft{&Image{m.size, maps.Clone(m.pages)}} }

func (d draft) ReadAt(b []byte, off int64) (int, error) {
	if p := d.pages[off/PageSize]; p != nil {
		return copy(b, p.page[:]), nil
	}
	return 0, io.EOF
}

// WriteAt replaces a page. The rest of it gets zeros.
func (d draft) WriteAt(b []byte, off int64) (int, error) {
	p := new(page)
	n := copy(p[:], b)
	d.pages[off/PageSize] = &summedPage{p, p.sum()}
	return n, nil
}

func (d draft) Truncate(size int64) (err error) {
	maps.DeleteFunc(d.pages, func(i int64, _ *summedPage) bool { return i*PageSize >= size })
	if last := d.pages[size/PageSize]; last != nil && size < d.size {
		_, err = d.WriteAt(last.page[:size%PageSize], size-size%PageSize)
	}
	d.size = size
	return err
}
