package secret

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// This file masks secrets on their way into a file, so that the file has none at any moment.

// Append opens a file for appending, and creates it if necessary. The writer masks the file's
// records if its name says that it has JSON, and else its text. It holds back the end of an
// unfinished line if that may be the start of a secret, so the caller must close it. A nil Redactor
// returns the file itself.
func (r *Redactor) Append(path string) (io.WriteCloser, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	return r.Writer(f), nil
}

// Writer is like [Redactor.Append] for a file that is already open.
func (r *Redactor) Writer(f *os.File) io.WriteCloser {
	if r == nil {
		return f
	}
	return &writer{secrets: r, file: f, records: hasRecords(f.Name())}
}

// Stream is like [Redactor.Append] for text that goes to any writer. Close leaves that writer open.
func (r *Redactor) Stream(to io.Writer) io.WriteCloser {
	if r == nil {
		return unclosed{to}
	}
	return &writer{secrets: r, file: unclosed{to}}
}

type unclosed struct{ io.Writer }

func (unclosed) Close() error { return nil }

// Content masks the whole content of a file, as [Redactor.Append] would.
func (r *Redactor) Content(path string, content []byte) []byte {
	return r.lines(content, hasRecords(path))
}

func hasRecords(path string) bool {
	ext := filepath.Ext(path)
	return ext == ".jsonl" || ext == ".json"
}

// lines masks each line by itself. It returns its argument if that has no secret.
func (r *Redactor) lines(content []byte, records bool) []byte {
	if r == nil || !r.MayChange(string(content)) {
		return content
	}
	mask := r.Text
	if records {
		mask = r.Record
	}
	masked := make([]byte, 0, len(content))
	for line := range strings.Lines(string(content)) {
		masked = append(masked, mask(line)...)
	}
	return masked
}

// A writer masks what it writes to a file. It is not safe for concurrent use.
type writer struct {
	secrets *Redactor
	file    io.WriteCloser
	records bool // only whole lines can be masked

	line    []byte // the unfinished line, or the end of it
	written int    // how much of line the file has
}

// lineContext is how much of an unfinished line is kept after it has been written. Whether a value
// is a secret can depend on the words before it.
const lineContext = 1 << 10

func (w *writer) Write(p []byte) (int, error) {
	w.line = append(w.line, p...)
	if last := bytes.LastIndexByte(p, '\n'); last >= 0 {
		end := len(w.line) - len(p) + last + 1
		if err := w.writeUpTo(end, end); err != nil {
			return 0, err
		}
		w.discard(end)
	}
	if !w.records && len(w.line) > w.written {
		if err := w.writeUpTo(len(w.line)-w.secrets.undecided(w.line), len(w.line)); err != nil {
			return 0, err
		}
		w.discard(max(0, min(w.written, len(w.line)-w.secrets.longest())-lineContext))
	}
	return len(p), nil
}

// writeUpTo writes the line up to an offset. It reads as far as seen to decide what is secret.
func (w *writer) writeUpTo(end, seen int) error {
	if end <= w.written {
		return nil
	}
	masked := w.secrets.lines(w.line[:seen], w.records)
	if !w.records { // text keeps its length
		masked = masked[w.written:end]
	}
	w.written = end
	_, err := w.file.Write(masked)
	return err
}

// discard forgets the first n bytes of the line, which have been written.
func (w *writer) discard(n int) {
	w.line, w.written = w.line[:copy(w.line, w.line[n:])], w.written-n
}

func (w *writer) Close() error {
	return errors.Join(w.writeUpTo(len(w.line), len(w.line)), w.file.Close())
}

// longest returns the length of the longest form of any secret.
func (r *Redactor) longest() (n int) {
	for _, f := range r.forms {
		n = max(n, len(f.text))
	}
	return n
}

// undecided returns how many bytes at the end of an unfinished line may turn out to be a secret,
// depending on what follows.
func (r *Redactor) undecided(line []byte) (n int) {
	for _, f := range r.forms {
		for from := max(0, len(line)-len(f.text)-maxEllipsis); from < len(line)-n; from++ {
			same := 0
			for from+same < len(line) && same < len(f.text) && line[from+same] == f.text[same] {
				same++
			}
			if rest := line[from+same:]; same > 0 && (len(rest) == 0 || f.elided && startOfEllipsis(rest)) {
				n = len(line) - from
			}
		}
	}
	return n
}

// maxEllipsis is the length of an [ellipsis] in the most deeply quoted string that counts.
const maxEllipsis = 8

// startOfEllipsis reports whether more bytes could make a match of [ellipsis].
func startOfEllipsis(text []byte) bool {
	rest := string(bytes.TrimLeft(text, `\"'`))
	return strings.HasPrefix("...", rest) || strings.HasPrefix("…", rest)
}

// Copy masks what it copies to the end of a file.
func (r *Redactor) Copy(path string, from io.Reader) error {
	to, err := r.Append(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close())
}
