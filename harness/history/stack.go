package history

import (
	"fmt"
	"slices"
	"time"
)

// A StackDump has the stacks of a simulated process that has crashed or hangs. Those of a run are
// stored in [StacksFile].
type StackDump struct {
	Time    time.Duration `json:"time"` // nanoseconds since the start of the run
	Node    string        `json:"node"`
	Program string        `json:"program"`
	// Signal is the one that has ended it, such as SIGSEGV. It is empty for a hang.
	Signal string `json:"signal,omitempty"`
	// Masked means that the node's exit code may not show the signal: a handler has ended the
	// process, or it was not the node's first. Logged is then the size of the node's log.
	Masked bool  `json:"masked,omitempty"`
	Logged int64 `json:"logged,omitempty"`
	// Threads has the thread that got the signal, or else all.
	Threads []Stack `json:"threads"`
}

// A Stack is the calls of a thread, the innermost first.
type Stack struct {
	Thread string  `json:"thread"` // its name
	Frames []Frame `json:"frames"`
}

// A Frame is a call in a [Stack].
type Frame struct {
	Function string `json:"function,omitempty"` // empty if the program has been stripped of it
	Line     string `json:"line,omitempty"`     // such as store.c:41; it needs debug information
	File     string `json:"file,omitempty"`     // the program or library; empty in generated code
	Address  uint64 `json:"address"`            // as in the file's symbol table
	// Runtime means that the function belongs to the C library or to a language's runtime.
	Runtime bool `json:"runtime,omitempty"`
}

// String returns the function and its place, as far as they are known: "load (store.c:41)".
func (f Frame) String() string {
	switch {
	case f.File == "":
		return "generated code"
	case f.Function == "":
		return fmt.Sprintf("%s+%#x", f.File, f.Address)
	case f.Line == "":
		return fmt.Sprintf("%s (%s)", f.Function, f.File)
	}
	return fmt.Sprintf("%s (%s)", f.Function, f.Line)
}

// Own returns the frames that are not of a runtime, or all if there are none.
func (s Stack) Own() []Frame {
	if own := slices.DeleteFunc(slices.Clone(s.Frames), func(f Frame) bool { return f.Runtime }); len(own) > 0 {
		return own
	}
	return s.Frames
}
