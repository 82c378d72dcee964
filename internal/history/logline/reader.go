package logline

import (
	"bufio"
	"io"
	"os"
	"strings"
)

// A Reader reads the lines of a log, however long they are. It holds one line in memory at a time.
type Reader struct {
	in     *bufio.Reader
	offset int64
}

// NewReader returns a reader of the lines in a stream.
func NewReader(in io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(in, 64<<10)} }

// Next returns the next line, which has no time yet. At the end of the log, it returns [io.EOF].
func (r *Reader) Next() (Line, error) {
	text, err := r.in.ReadString('\n')
	if err != nil && (err != io.EOF || text == "") {
		return Line{}, err
	}
	line := Line{Offset: r.offset, End: r.offset + int64(len(text)), Unfinished: err != nil}
	line.Text = strings.ToValidUTF8(strings.TrimSuffix(strings.TrimSuffix(text, "\n"), "\r"), "\uFFFD")
	r.offset = line.End
	return line, nil
}

// each calls use for each remaining line, until use returns an error.
func (r *Reader) each(use func(Line) error) error {
	for {
		line, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = use(line)
		}
		if err != nil {
			return err
		}
	}
}

// Each calls use for each line of a file, until use returns an error.
func Each(path string, use func(Line) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return NewReader(f).each(use)
}
