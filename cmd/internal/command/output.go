package command

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"rift/cmd/internal/program/reexec"
	"rift/internal/base/atomicfile"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
)

// A Pipe is standard output when that is not a terminal. If the reader closes it early, as head
// does, the rest of the output is discarded. A command that checks a run thus still exits with the
// code of its verdict.
type Pipe struct {
	io.Writer
	gone error // from the first write after the reader closed the pipe
}

// Stdout returns the writer for standard output. On a terminal it wraps long lines.
func Stdout() io.Writer {
	if terminal.Is(os.Stdout) {
		return terminal.Output(os.Stdout)
	}
	if columns := reexec.InheritedColumns(); columns > 0 {
		return terminal.NewWriter(&Pipe{Writer: os.Stdout}, columns)
	}
	return &Pipe{Writer: os.Stdout}
}

// Stderr returns the writer for standard error. On a terminal it wraps long lines.
func Stderr() io.Writer { return terminal.Output(os.Stderr) }

// Write implements io.Writer.
func (o *Pipe) Write(p []byte) (int, error) {
	if o.gone != nil {
		return len(p), nil
	}
	n, err := o.Writer.Write(p)
	if errors.Is(err, syscall.EPIPE) {
		o.gone = err
		return len(p), nil
	}
	return n, err
}

// Stream returns standard output for a command whose only result is its output. Lines are never
// wrapped, and writes fail with EPIPE once the reader closes the pipe.
func (a *App) Stream() io.Writer {
	if o, is := a.Out.(*Pipe); is {
		return stream{o}
	}
	return terminal.Unfolded(a.Out)
}

type stream struct{ *Pipe }

// Write implements io.Writer.
func (s stream) Write(p []byte) (int, error) {
	n, err := s.Pipe.Write(p)
	if s.gone != nil {
		return n, s.gone
	}
	return n, err
}

// WriteReport calls write to replace the file at path atomically, or to write to standard output if
// path is empty. A closed pipe is not an error.
func (a *App) WriteReport(path string, write func(io.Writer) error) error {
	if path == "" {
		if err := write(a.Stream()); !errors.Is(err, syscall.EPIPE) {
			return err
		}
		return nil
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return usage.Errorf("--out: %w", err)
	}
	return f.Close(write(f))
}

// WriteHistory is like [App.WriteReport], but buffers standard output.
func (a *App) WriteHistory(path string, write func(io.Writer) error) error {
	if path == "" {
		out := bufio.NewWriterSize(a.Stream(), 1<<16)
		if err := write(out); err != nil {
			return err
		}
		return out.Flush()
	}
	f, err := atomicfile.Create(path)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return f.Close(write(f))
}
