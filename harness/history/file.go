package history

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"rift/internal/base/cli/plural"
)

// maxLine is the max length of a line, in bytes.
const maxLine = 64 << 20

// Damage describes the part of a file that could not be read. The zero value means that the whole
// file was read.
type Damage struct {
	Line    int    // the first bad line, from 1; 0 if there is none
	Dropped int    // how many lines were dropped: the bad one and all after it
	Reason  string // what was wrong with the first bad line
	// only an incomplete last line was dropped: the writer was interrupted, and nothing else is
	// missing
	Unfinished bool
}

// String describes the damage, or returns "" if there is none.
func (d Damage) String() string {
	if d.Dropped == 0 {
		return ""
	}
	return fmt.Sprintf("dropped %s, starting at line %d: %s", plural.Count(d.Dropped, "line"), d.Line, d.Reason)
}

// Read reads events, one per line, up to the first damaged or missing line. The events before it
// can be checked, like the history of a run that ended there. The remaining lines are dropped and
// counted, because a history with a gap proves nothing: a read may have seen a missing write. Empty
// lines are skipped. If no event has an index, Read numbers them.
func Read(r io.Reader) (History, Damage, error) {
	var (
		h       History
		d       Decoder
		numbers numbering
	)
	damage, err := readLines(r, func(line []byte) error {
		op, err := d.Decode(line)
		if err != nil {
			return err
		}
		if err := numbers.check(&op, len(h)); err != nil {
			return err
		}
		h = append(h, op)
		return nil
	})
	return h, damage, err
}

// numbering checks the indexes of events, or assigns them if the file has none.
type numbering struct{ absent bool }

func (n *numbering) check(op *Op, place int) error {
	if place == 1 && op.Index == 0 {
		n.absent = true
	}
	if n.absent && op.Index == 0 {
		op.Index = place
	}
	if op.Index != place {
		return fmt.Errorf("index is %d, but should be %d: lines are missing", op.Index, place)
	}
	return nil
}

// readLines calls take for each line that is not empty, until take returns an error. It counts the
// lines that are left.
func readLines(r io.Reader, take func(line []byte) error) (Damage, error) {
	var damage Damage
	in := bufio.NewScanner(r)
	in.Buffer(make([]byte, 1<<16), maxLine)
	ended := true // the line has a newline at its end
	in.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		ended = !atEOF || bytes.IndexByte(data, '\n') >= 0
		return bufio.ScanLines(data, atEOF)
	})
	for n := 1; in.Scan(); n++ {
		line := bytes.TrimSpace(in.Bytes())
		if len(line) == 0 {
			continue
		}
		if damage.Dropped > 0 {
			damage.Dropped++
			damage.Unfinished = false
			continue
		}
		if err := take(line); err != nil {
			damage = Damage{Line: n, Dropped: 1, Reason: err.Error(), Unfinished: !ended}
		}
	}
	if errors.Is(in.Err(), bufio.ErrTooLong) {
		damage.Dropped++
		if damage.Reason == "" {
			damage.Reason = fmt.Sprintf("a line is longer than %d bytes", maxLine)
		}
		return damage, nil
	}
	return damage, in.Err()
}

// ReadFile is like [Read], for a file.
func ReadFile(path string) (History, Damage, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, Damage{}, fmt.Errorf("read history: %w", err)
	}
	defer f.Close()
	h, damage, err := Read(f)
	if err != nil {
		return nil, damage, fmt.Errorf("read history %s: %w", path, err)
	}
	return h, damage, nil
}

// Write writes the events, one per line.
func Write(w io.Writer, h History) error {
	var line []byte
	for _, op := range h {
		line = append(op.AppendJSON(line[:0]), '\n')
		if _, err := w.Write(line); err != nil {
			return fmt.Errorf("write history: %w", err)
		}
	}
	return nil
}
