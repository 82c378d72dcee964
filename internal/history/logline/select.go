package logline

import (
	"io"
	"math"
	"os"

	"rift/harness/history"
)

// A Process is the part of a node's log between two of its starts.
type Process struct {
	Node  string
	Start history.View // the record of its start, or the zero value for the node's first process
	Lines []Line
}

// Select reads all of a log, and returns the lines whose text keep accepts, for each of the node's
// processes in order. It leaves out the line that a process has left unfinished, since a value in
// that line may be cut short, or be continued by the next process. If it returns an error, it also
// returns the lines before the error.
func Select(run *history.Run, path string, keep func(text string) bool) ([]Process, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	all := []Process{{Node: NodeOf(path)}}
	for _, v := range run.Views {
		if v.Started && v.Node == all[0].Node {
			all = append(all, Process{Node: v.Node, Start: v})
		}
	}
	in := NewReader(nil)
	for i := 0; i < len(all) && err == nil; i++ {
		end := int64(math.MaxInt64)
		if i+1 < len(all) {
			end = all[i+1].Start.Logged
		}
		in.in.Reset(io.LimitReader(f, end-in.offset))
		err = in.each(func(line Line) error {
			if !line.Unfinished && keep(line.Text) {
				all[i].Lines = append(all[i].Lines, line)
			}
			return nil
		})
	}
	setTimes(run, path, all)
	return all, err
}

// setTimes finds out when the selected lines of a log were written.
func setTimes(run *history.Run, path string, all []Process) {
	var marks []Mark
	read, origin := false, originOf(run, nil)
	for _, p := range all {
		if len(p.Lines) > 0 && !read {
			marks, read = readMarks(MarksPath(path)), true
		}
		if len(marks) > 0 {
			Log{Lines: p.Lines}.useMarks(marks)
			continue
		}
		for i, line := range p.Lines {
			if stated, ok := timeOf(line.Text); ok && !origin.IsZero() {
				p.Lines[i].At, p.Lines[i].Timed = trueTime(run.Clocks, p.Node, stated.Sub(origin)), true
			}
		}
	}
}
