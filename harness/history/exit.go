package history

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A NodeExit records that a node's first process has ended, by itself or through a fault. It is one
// line of exits.jsonl.
type NodeExit struct {
	Time time.Duration `json:"time"` // nanoseconds since the start of the run
	Node string        `json:"node"`
	// Code is the exit code as a shell reports it: 128+N for signal N. Container engines and
	// wrapper scripts report signals in the same way, so all three look alike.
	Code   int   `json:"code"`
	Logged int64 `json:"logged"` // the size of the node's log after the exit, in bytes
	// It was process 1 of a container. That process ignores the signal that abort raises, and the
	// C library then ends it with SIGSEGV.
	Init bool `json:"init,omitempty"`
}

// SignalBase is what a shell adds to the number of the signal that ended a process.
const SignalBase = 128

// signalNames has the signals that commonly end a process, by their numbers on Linux.
var signalNames = map[int]string{
	1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE",
	9: "SIGKILL", 11: "SIGSEGV", 13: "SIGPIPE", 14: "SIGALRM", 15: "SIGTERM", 31: "SIGSYS",
}

// Signal returns the name of the signal that ended the process, such as "SIGSEGV", or "".
func (e NodeExit) Signal() string { return signalNames[e.Code-SignalBase] }

// Status returns the signal's name, or else the exit code: "code 1".
func (e NodeExit) Status() string {
	if signal := e.Signal(); signal != "" {
		return signal
	}
	return fmt.Sprint("code ", e.Code)
}

// LastLine returns the last line that the node logged before it exited, or "" if that cannot be
// read. The logs are those of [Run.Logs].
func (e NodeExit) LastLine(logs []string) string {
	const limit = 400
	at := slices.IndexFunc(logs, func(path string) bool { return strings.TrimSuffix(filepath.Base(path), ".log") == e.Node })
	if at < 0 {
		return ""
	}
	f, err := os.Open(logs[at])
	if err != nil {
		return ""
	}
	defer f.Close()
	end, _ := io.ReadAll(io.NewSectionReader(f, max(0, e.Logged-limit), min(e.Logged, limit))) // a part will do
	text := strings.TrimSpace(strings.ToValidUTF8(string(end), "?"))
	return text[strings.LastIndexByte(text, '\n')+1:]
}
