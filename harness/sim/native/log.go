//go:build linux && amd64

package native

import (
	"io"
	"os"
	"slices"
	"time"

	"rift/harness/sim/internal/kernel"
	"rift/internal/history/logline"
	"rift/internal/history/tape"
)

// A timedLog is the log of a node. It notes when each line was written, since many programs do not
// say, and a node's clock may be wrong.
type timedLog struct {
	file    *os.File
	world   *kernel.World
	marks   []logline.Mark // with times on the world's clock
	midLine bool
}

func (s *supervisor) openLog(path string) (*timedLog, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	return &timedLog{file: f, world: s.world}, err
}

func (l *timedLog) Write(data []byte) (int, error) {
	if len(data) == 0 {
		return 0, nil
	}
	offset, err := l.file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	for len(l.marks) > 0 && l.marks[len(l.marks)-1].Offset >= offset { // the harness has cut the log
		l.marks = l.marks[:len(l.marks)-1]
	}
	now, n := l.world.Now(), len(l.marks)
	beginsLine := !l.midLine || slices.Contains(data[:len(data)-1], '\n')
	if n == 0 || beginsLine && l.marks[n-1].Time != now && offset < logline.MaxBytes {
		l.marks = append(l.marks, logline.Mark{Offset: offset, Time: now})
	}
	l.midLine = data[len(data)-1] != '\n'
	return l.file.Write(data)
}

// saveMarks saves the times of the lines beside the log.
func (l *timedLog) saveMarks(origin time.Duration) error {
	marks := slices.Clone(l.marks)
	for i := range marks {
		marks[i].Time -= origin
	}
	return tape.SaveLines(logline.MarksPath(l.file.Name()), marks)
}
