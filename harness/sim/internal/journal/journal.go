// Package journal records the system calls of a simulated run, so that two runs can be compared
// call by call.
//
// A journal is a sequence of records, each a kind and some varints. It is only ever compared with
// one that the same build has written.
package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"syscall"
	"time"
)

// A Call is a system call that has ended.
type Call struct {
	Time   time.Duration
	Thread int
	Name   string
	Arg    uint64 // the first one
	Result int64  // a negated errno, or Unseen, or its result
	Sum    uint32 // of the data that it has moved
}

// Unseen is the result of a call that the kernel has executed without reporting it.
const Unseen = math.MinInt32

// String describes the call, such as "read(7) = 12".
func (c Call) String() string {
	const largestNumber, lastErrno = 1 << 16, 4095
	text := fmt.Sprintf("%s(%#x)", c.Name, c.Arg)
	if int32(c.Arg) < largestNumber && (c.Arg>>32 == 0 || int64(c.Arg) < 0) {
		text = fmt.Sprintf("%s(%d)", c.Name, int32(c.Arg))
	}
	switch {
	case c.Result == Unseen:
	case -lastErrno <= c.Result && c.Result < 0:
		text += fmt.Sprintf(" failed: %v", syscall.Errno(-c.Result))
	default:
		text += fmt.Sprintf(" = %d", c.Result)
	}
	return text
}

// The kinds of record.
const (
	threadRecord = iota // a thread's ID, and whose it is
	nameRecord          // the name of the next number for calls
	callRecord
)

// A Writer writes a journal.
type Writer struct {
	w     *bufio.Writer
	names map[string]int64
	last  time.Duration
}

// NewWriter returns a writer to w, which must be flushed.
func NewWriter(w io.Writer) *Writer {
	return &Writer{w: bufio.NewWriterSize(w, 64<<10), names: make(map[string]int64)}
}

func (w *Writer) write(text string, numbers ...int64) {
	b := w.w.AvailableBuffer()
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	_, _ = w.w.Write(append(b, text...)) // Flush reports the error
}

// Thread says whose a thread is from now on, such as "etcd on n1".
func (w *Writer) Thread(id int, owner string) {
	w.write(owner, threadRecord, int64(id), int64(len(owner)))
}

// Call records a call.
func (w *Writer) Call(c Call) {
	name, known := w.names[c.Name]
	if !known {
		name = int64(len(w.names))
		w.names[c.Name] = name
		w.write(c.Name, nameRecord, name, int64(len(c.Name)))
	}
	w.write("", callRecord, int64(c.Time-w.last), int64(c.Thread), name, int64(c.Arg), c.Result, int64(c.Sum))
	w.last = c.Time
}

// Flush writes what is buffered, and returns the first error.
func (w *Writer) Flush() error { return w.w.Flush() }

// reader reads a journal.
type reader struct {
	r     *bufio.Reader
	texts [callRecord]map[int64]string
	last  time.Duration
	err   error
}

func newReader(r io.Reader) *reader {
	return &reader{r: bufio.NewReader(r), texts: [...]map[int64]string{{}, {}}}
}

func (r *reader) number() (n int64) {
	if r.err == nil {
		n, r.err = binary.ReadVarint(r.r)
	}
	return n
}

// next returns the next call, or false at the end or after an error.
func (r *reader) next() (Call, bool) {
	const longestText = 4096
	for {
		kind := r.number()
		if kind == callRecord {
			r.last += time.Duration(r.number())
			c := Call{r.last, int(r.number()), r.texts[nameRecord][r.number()], uint64(r.number()), r.number(), uint32(r.number())}
			return c, r.err == nil
		}
		id, size := r.number(), r.number()
		if r.err == nil && (kind != threadRecord && kind != nameRecord || size < 0 || size > longestText) {
			r.err = errors.New("invalid record")
		}
		if r.err != nil {
			return Call{}, false
		}
		text := make([]byte, size)
		_, r.err = io.ReadFull(r.r, text)
		r.texts[kind][id] = string(text)
	}
}

func (r *reader) describe(c Call, exists bool) string {
	if !exists {
		return "nothing more"
	}
	return fmt.Sprintf("%s by %s (thread %d) at %.6f s", c, r.texts[threadRecord][int64(c.Thread)], c.Thread, c.Time.Seconds())
}

// A Difference is the first call at which two journals differ.
type Difference struct {
	Number        int    // of the call, from 1
	First, Second string // the calls, in words
	// Data means that the calls differ only in the bytes that they moved.
	Data    bool
	Shorter bool // the second journal has ended
}

// Compare returns the first difference between two journals, or nil if they have none.
func Compare(first, second io.Reader) (*Difference, error) {
	a, b := newReader(first), newReader(second)
	for n := 1; ; n++ {
		x, hasX := a.next()
		y, hasY := b.next()
		for _, err := range []error{a.err, b.err} {
			if err != nil && !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("read call %d of a journal: %w", n, err)
			}
		}
		if !hasX && !hasY {
			return nil, nil
		}
		if x != y || hasX != hasY {
			d := &Difference{Number: n, First: a.describe(x, hasX), Second: b.describe(y, hasY), Shorter: !hasY}
			x.Sum = y.Sum
			d.Data = x == y
			return d, nil
		}
	}
}
