package lossyfs

import (
	"fmt"
	"slices"
	"strings"

	"rift/internal/diskmodel"
)

// A RecentCall is one or more consecutive calls of a kind on a file.
type RecentCall struct {
	Call  string // one of Calls
	File  string
	To    string // the new path of a rename
	Count int
	Fate  Fate
}

// A Fate says what a power failure did to the change that a call had made. It is empty for a sync,
// and if a later call hides the answer.
type Fate string

// The fates. The changes of a file's content since its last sync all have the same one.
const (
	FateKept Fate = "kept"
	FateLost Fate = "lost"
	FateTorn Fate = "torn" // some of the changes were lost
)

// recentCalls holds the latest calls that have changed a disk since its last power failure, the
// oldest first.
type recentCalls []RecentCall

// How many calls are kept, and how many of them a sentence lists.
const (
	maxRecent = 12
	maxListed = 6
)

func (r *recentCalls) add(call, file, to string) {
	calls := *r
	if n := len(calls) - 1; n >= 0 && calls[n].Call == call && calls[n].File == file && to == "" {
		calls[n].Count++
		return
	}
	if len(calls) == maxRecent {
		calls = calls[:copy(calls, calls[1:])]
	}
	*r = append(calls, RecentCall{Call: call, File: file, To: to, Count: 1})
}

// addSync adds a sync of a file, and moves behind it the latest writes, which it has missed.
func (r *recentCalls) addSync(file string, missed int) {
	moved := 0
	for i := len(*r) - 1; i >= 0 && moved < missed; i-- {
		if c := &(*r)[i]; c.Call == CallWrite && c.File == file {
			n := min(c.Count, missed-moved)
			c.Count, moved = c.Count-n, moved+n
		}
	}
	*r = slices.DeleteFunc(*r, func(c RecentCall) bool { return c.Count == 0 })
	r.add(CallSync, file, "")
	for range moved {
		r.add(CallWrite, file, "")
	}
}

// String lists the latest calls: "write a.tmp (3 times), rename a.tmp to a".
func (r recentCalls) String() string {
	r = r[max(0, len(r)-maxListed):]
	list := make([]string, len(r))
	for i, c := range r {
		switch list[i] = c.Call + " " + c.File; {
		case c.File == ".":
			list[i] = c.Call + " the data directory"
		case c.To != "":
			list[i] += " to " + c.To
		}
		if c.Count > 1 {
			list[i] += fmt.Sprintf(" (%d times)", c.Count)
		}
	}
	return strings.Join(list, ", ")
}

// withFates returns the calls with what a power failure has done to them.
func (r recentCalls) withFates(how Loss, lost Lost) []RecentCall {
	calls := slices.Clone(r)
	for i, c := range r {
		switch c.Call {
		case CallSync:
		case CallWrite, CallTruncate, CallAllocate:
			calls[i].Fate = r[i+1:].fateOfContent(c.File, how, lost)
		default:
			calls[i].Fate = r[i+1:].fateOfName(c, lost)
		}
	}
	return calls
}

// fateOfContent returns the fate of a change to a file, which these calls have followed.
func (r recentCalls) fateOfContent(file string, how Loss, lost Lost) Fate {
	synced := false
	for _, c := range r {
		switch {
		case c.Call == CallSync && c.File == file:
			synced = true
		case c.Call == CallRename && under(file, c.File):
			file = c.To + file[len(c.File):]
		case c.Call == CallUnlink && c.File == file, c.Call == CallRename && c.To == file:
			return ""
		}
	}
	switch {
	case slices.Contains(lost.Dropped, file): // a later sync may have succeeded without it
		return ""
	case synced || !slices.ContainsFunc(lost.Files, func(f LostFile) bool { return f.Path == file }):
		return FateKept
	case !diskmodel.Loss(how).Tears():
		return FateLost
	}
	return FateTorn
}

// fateOfName returns the fate of a directory change, which these calls have followed.
func (r recentCalls) fateOfName(change RecentCall, lost Lost) Fate {
	concerns := func(path string) bool { return path != "" && (under(change.File, path) || under(change.To, path)) }
	for _, c := range r {
		if !slices.Contains([]string{CallSync, CallWrite, CallTruncate, CallAllocate}, c.Call) && (concerns(c.File) || concerns(c.To)) {
			return ""
		}
	}
	if slices.ContainsFunc(lost.Names, concerns) {
		return FateLost
	}
	return FateKept
}

// under reports whether a path is that of a file or directory, or leads through it.
func under(path, file string) bool { return path == file || strings.HasPrefix(path, file+"/") }
