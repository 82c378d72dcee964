//go:build linux

package lossyfs

import (
	"fmt"
	"strings"
)

// recentCalls holds the latest calls that have changed a disk, the oldest first.
type recentCalls []repeatedCall

// A repeatedCall is one or more consecutive calls of a kind on a file.
type repeatedCall struct {
	name, file, to string
	count          int
}

const maxRecent = 6

func (r *recentCalls) add(c *fileCall) {
	calls := *r
	if n := len(calls) - 1; n >= 0 && calls[n].name == c.name && calls[n].file == c.file && c.to == "" {
		calls[n].count++
		return
	}
	if len(calls) == maxRecent {
		calls = calls[:copy(calls, calls[1:])]
	}
	*r = append(calls, repeatedCall{c.name, c.file, c.to, 1})
}

// String lists the calls: "write a.tmp (3 times), rename a.tmp to a".
func (r recentCalls) String() string {
	list := make([]string, len(r))
	for i, c := range r {
		switch list[i] = c.name + " " + c.file; {
		case c.file == ".":
			list[i] = c.name + " the data directory"
		case c.to != "":
			list[i] += " to " + c.to
		}
		if c.count > 1 {
			list[i] += fmt.Sprintf(" (%d times)", c.count)
		}
	}
	return strings.Join(list, ", ")
}
