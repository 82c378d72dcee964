package terminal

import (
	"io"
	"os"
	"strings"
	"sync"
)

// A Writer wraps lines between words to fit a terminal, and indents continuation lines to match the
// first. Use [PrintCommand] for shell commands, and [Unfolded] for machine-readable output. It is
// safe for concurrent use.
type Writer struct {
	w       io.Writer
	columns func() int

	mu     sync.Mutex
	shape  shape // of the current line
	column int   // the width of the current line
	words  bool  // whether it has anything but spaces
	space  bool  // whether it ends with a space
}

// Output returns a [Writer] for f if f is a terminal, and f itself otherwise.
func Output(f *os.File) io.Writer {
	if !Is(f) {
		return f
	}
	return &Writer{w: f, columns: func() int { return Columns(f) }}
}

// NewWriter returns a Writer that wraps lines at the given width, or not at all if that is 0.
func NewWriter(w io.Writer, columns int) *Writer {
	return &Writer{w: w, columns: func() int { return columns }}
}

// Unfolded returns the writer underlying w if w is a [Writer], and w itself otherwise. Use it for
// output that other programs produce or consume.
func Unfolded(w io.Writer) io.Writer {
	if folded, ok := w.(*Writer); ok {
		return folded.w
	}
	return w
}

// PrintCommand writes a line to w that consists of a label, which may be empty or only indentation,
// and a shell command. On a narrow terminal the command is wrapped before flags, with backslashes,
// so that it still works when pasted.
func PrintCommand(w io.Writer, label, command string) error {
	folded, ok := w.(*Writer)
	if !ok {
		_, err := io.WriteString(w, label+command+"\n")
		return err
	}
	folded.mu.Lock()
	defer folded.mu.Unlock()
	var out strings.Builder
	lead := len(label) - len(strings.TrimLeft(label, " "))
	folded.shape = shape{lead: lead, hang: folded.column + Width(label), command: true}
	folded.wrap(&out, label+command, folded.columns())
	folded.column, folded.words = 0, false
	_, err := io.WriteString(folded.w, out.String()+"\n")
	return err
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var out strings.Builder
	columns := w.columns()
	for i, line := range strings.Split(string(p), "\n") {
		if i > 0 {
			out.WriteByte('\n')
			w.column, w.words = 0, false
		}
		w.line(&out, line, columns)
		if line != "" {
			w.space = strings.HasSuffix(line, " ")
		}
	}
	if _, err := io.WriteString(w.w, out.String()); err != nil {
		return 0, err
	}
	return len(p), nil
}

// line writes a line, or a part of one.
func (w *Writer) line(out *strings.Builder, text string, columns int) {
	if at := strings.LastIndexByte(text, '\r'); at >= 0 { // a progress line, which Redraw has shortened
		out.WriteString(text)
		w.column, w.shape = Width(text[at+1:]), shape{}
		w.words = w.column > 0
		return
	}
	if w.column == 0 {
		w.shape = shapeOf(text, columns)
	}
	w.wrap(out, text, columns)
}

// wrap appends text to the current line, and wraps it according to the line's shape.
func (w *Writer) wrap(out *strings.Builder, text string, columns int) {
	if columns == 0 || w.column+Width(text) <= columns {
		out.WriteString(text)
		w.column, w.words = w.column+Width(text), w.words || strings.Trim(text, " ") != ""
		return
	}
	pieces := w.shape.pieces(text, w.column)
	for i, piece := range pieces {
		w.piece(out, piece, columns, i == len(pieces)-1)
	}
}

// piece writes one piece of a line, on a continuation line if it does not fit.
func (w *Writer) piece(out *strings.Builder, piece string, columns int, last bool) {
	room := columns
	if w.shape.command && !last {
		room -= len(` \`)
	}
	word := strings.TrimLeft(piece, " ")
	if w.words && word != "" && (w.space || word != piece) && w.column+Width(piece) > room {
		indent, within := w.shape.hang, 0
		if w.shape.command && w.column > w.shape.hang {
			out.WriteString(` \`)
			within = 4 // marks the line as part of the same command
		}
		if indent+within+Width(word) > room {
			indent = min(indent, w.shape.lead+2-within)
			w.shape.hang = max(indent, 0) // also for the remaining lines
		}
		indent = max(indent, 0) + within
		out.WriteString("\n" + strings.Repeat(" ", indent))
		w.column, piece = indent, word
	}
	out.WriteString(piece)
	w.column += Width(piece)
	w.words, w.space = w.words || word != "", strings.HasSuffix(piece, " ")
}
