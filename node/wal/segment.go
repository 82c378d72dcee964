package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"rift/internal/base/atomicfile"
)

const (
	firstSegment = 256 << 10
	maxSegment   = 32 << 20

	suffix     = ".wal"
	wipeSuffix = ".wipe"    // after the name of a segment: see wipe
	nextName   = "next.tmp" // the next segment, while it is being prepared
)

// A segment is one file of the log.
type segment struct {
	number uint64 // from 1
	path   string
	file   *os.File
	blocks int64 // how many it has room for
	used   int64 // how many are written
}

func segmentName(number uint64) string { return fmt.Sprintf("%08d%s", number, suffix) }

// segmentNumber is the inverse of segmentName; 0 for other files.
func segmentNumber(name string) uint64 {
	digits, ok := strings.CutSuffix(name, suffix)
	n, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil || segmentName(n) != name {
		return 0
	}
	return n
}

// append writes blocks behind the last.
func (s *segment) append(blocks []byte, sync bool) error {
	if _, err := s.file.WriteAt(blocks, s.used*blockSize); err != nil {
		return err
	}
	s.used += int64(len(blocks) / blockSize)
	if !sync {
		return nil
	}
	if err := datasync(s.file); err != nil {
		return &os.PathError{Op: "fdatasync", Path: s.path, Err: err}
	}
	return nil
}

// readBuffers hold the blocks of an entry while it is read.
var readBuffers = sync.Pool{New: func() any { return new([]byte) }}

// read reads an entry at its place. Its data is appended to data.
func (s *segment) read(p place, data []byte) (e raft.Log, err error) {
	first := p.block + int64(p.offset/blockPayload)
	last := p.block + int64((p.offset+p.length-1)/blockPayload)
	size := int(last-first+1) * blockSize
	buffer := readBuffers.Get().(*[]byte)
	defer readBuffers.Put(buffer)
	*buffer = slices.Grow((*buffer)[:0], size)
	b := (*buffer)[:size]
	if _, err := s.file.ReadAt(b, first*blockSize); err != nil {
		return e, err
	}
	payload := b[:0] // what is taken out of the blocks is shorter than they are
	for i := range last - first + 1 {
		c, state := parseBlock(b[i*blockSize:(i+1)*blockSize], s.number, first+i)
		if state != whole {
			return e, s.damage((first+i)*blockSize, "checksum mismatch")
		}
		payload = append(payload, c.payload...)
	}
	r := reader{rest: payload[p.offset%blockPayload:][:p.length]}
	if r.byte() != recordEntry {
		return e, errRecord
	}
	e = r.entry()
	e.Data, e.Extensions = append(data, e.Data...), slices.Clone(e.Extensions)
	return e, r.err("an entry")
}

// A DamageError reports the file and offset of damaged data.
type DamageError struct {
	File   string
	Offset int64 // in bytes
	What   string
}

// Error implements the error interface.
func (e *DamageError) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", e.File, e.Offset, e.What)
}

func (s *segment) damage(at int64, format string, args ...any) error {
	return &DamageError{s.path, at, fmt.Sprintf(format, args...)}
}

// A prepared segment is a file full of zeros, which has no number yet.
type prepared struct {
	file *os.File
	size int64
	err  error
}

// prepare creates a file of zeros. They are written, not just allocated; otherwise each sync would
// also have to update the file's metadata.
func prepare(dir string, size int64) (p prepared) {
	file, err := os.OpenFile(filepath.Join(dir, nextName), os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return prepared{err: err}
	}
	chunk := make([]byte, min(size, 1<<20))
	for at := int64(0); at < size && err == nil; at += int64(len(chunk)) {
		_, err = file.WriteAt(chunk[:min(int64(len(chunk)), size-at)], at)
	}
	if err = errors.Join(err, file.Sync()); err != nil {
		return prepared{err: errors.Join(err, file.Close())}
	}
	return prepared{file: file, size: size}
}

// discard removes a prepared segment that is not needed.
func (p prepared) discard() error {
	if p.file == nil {
		return nil
	}
	return errors.Join(p.file.Close(), os.Remove(p.file.Name()))
}

// roll begins a new segment with room for a group of need blocks. Only the holder of io calls
// it.
func (l *Log) roll(need int64) (*segment, error) {
	old := l.segments[len(l.segments)-1]
	// an unsynced log ignores sync failures
	if err := datasync(old.file); err != nil && !l.options.Unsynced {
		return nil, err
	}
	state := l.checkpoint()
	p := <-l.next
	if minimum := (need + blocksOf(len(state.append(nil))+binary.MaxVarintLen64)) * blockSize; p.err != nil || p.size < minimum {
		if err := p.discard(); err != nil {
			l.next <- prepared{}
			return nil, err
		}
		p = prepare(l.dir, max(minimum, l.following(old)))
	}
	if p.err != nil {
		l.next <- prepared{}
		return nil, p.err
	}
	s, err := l.begin(p, state, old.number+1)
	if err != nil {
		l.next <- prepared{}
		return nil, err
	}
	l.mu.Lock()
	l.segments = append(l.segments, s)
	l.mu.Unlock()
	l.prepareAfter(s)
	return s, nil
}

// following returns the size of the segment after a given one.
func (l *Log) following(s *segment) int64 {
	return min(2*s.blocks*blockSize, l.options.MaxSegment)
}

// prepareAfter prepares the segment that follows a given one.
func (l *Log) prepareAfter(s *segment) {
	size := l.following(s)
	// it ends by itself; Close waits for what it made
	go func() { l.next <- prepare(l.dir, size) }()
}

// begin makes a prepared segment the one with the given number, whose first group is the state so
// far.
func (l *Log) begin(p prepared, state checkpoint, number uint64) (*segment, error) {
	s := &segment{number: number, path: filepath.Join(l.dir, segmentName(number)), file: p.file, blocks: p.size / blockSize}
	state.size = p.size
	err := s.append(appendGroup(nil, state.append(nil), l.group+1, number, 0), true)
	if err == nil {
		err = atomicfile.Rename(p.file.Name(), s.path)
	}
	if err != nil && !l.options.Unsynced {
		return nil, errors.Join(err, p.file.Close())
	}
	l.group++
	return s, nil
}
