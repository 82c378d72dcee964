package logline

import (
	"bufio"
	"encoding/json"
	"os"
	"strings"
	"time"
)

// A Mark says when the lines from some offset of a log up to the next mark were written.
type Mark struct {
	Offset int64         `json:"offset"`
	Time   time.Duration `json:"time"` // nanoseconds since the start of the run
}

// MarksPath returns the path of the file that has the marks of a log, one per line.
func MarksPath(log string) string { return strings.TrimSuffix(log, ".log") + ".times.jsonl" }

// readMarks returns the marks in a file, up to any damage.
func readMarks(path string) (marks []Mark) {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	for in := json.NewDecoder(bufio.NewReader(f)); ; {
		var m Mark
		if in.Decode(&m) != nil {
			return marks
		}
		marks = append(marks, m)
	}
}

func (l Log) useMarks(marks []Mark) {
	for i := range l.Lines {
		line := &l.Lines[i]
		if line.Offset >= MaxBytes {
			return
		}
		for len(marks) > 1 && marks[1].Offset <= line.Offset {
			marks = marks[1:]
		}
		line.At, line.Timed = marks[0].Time, true
	}
}
