package lossyfs

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"time"
)

// The file calls that change a disk, by the names that points have for them.
const (
	CallCreate   = "create" // of anything but a directory
	CallMkdir    = "mkdir"
	CallWrite    = "write" // also the write-back of a mapped file
	CallAllocate = "allocate"
	CallTruncate = "truncate"
	CallSync     = "sync" // of a file or a directory; also fdatasync, msync and O_SYNC
	CallRename   = "rename"
	CallLink     = "link"
	CallUnlink   = "unlink"
	CallRmdir    = "rmdir"
)

// CallRead is a read that reaches the disk. It changes nothing, so it has only a point before it,
// and only a [Filter] that asks for reads catches it.
const CallRead = "read"

// Calls lists the file calls that change a disk.
var Calls = []string{CallWrite, CallSync, CallCreate, CallRename, CallUnlink, CallTruncate, CallAllocate, CallLink, CallMkdir, CallRmdir}

// A Point is a place in the work of the programs that use a disk.
type Point struct {
	After bool   // the call has made its change, but has not returned
	Call  string // one of Calls, or CallRead
	Path  string // relative to the mount point, as Generalize returns it
	Stage string // as given to SetStage
}

func (p Point) compare(q Point) int {
	order := cmp.Or(strings.Compare(p.Stage, q.Stage), strings.Compare(p.Path, q.Path), strings.Compare(p.Call, q.Call))
	switch {
	case order != 0 || p.After == q.After:
		return order
	case p.After:
		return 1
	}
	return -1
}

// Unsynced says what a power failure could lose.
type Unsynced struct {
	Names bool // directory changes
	Files int  // with changes to their data or their length
	Pages int  // of those files
}

// A PointCount says how often a point was passed, and in how many different seconds.
type PointCount struct {
	Point
	Count, Seconds int
	Most           int // the most calls in one stay in its stage, among the stays that led to another

	Age time.Duration // since it was first passed
	// Burst is the most calls that were each less than 250 ms apart, within one stay in its stage.
	Burst int
	// Next is the point that has always come next, if this one is after a call. It is the zero
	// Point if there is no such point.
	Next Point
}

// Rare reports whether a point that was passed in some seconds is rare, given the seconds of the
// most frequent one. Counting seconds keeps a short burst of many calls rare.
func Rare(seconds, most int) bool { return 2*seconds < most }

// A Passage is one call at a point.
type Passage struct {
	Point
	File string        // the path of the call
	To   string        // the new path of a rename
	Ago  time.Duration // since the call
	Rare bool          // see Rare; also true in the first burst of calls at the point
	// A trap that was set Lead before the call would have caught it as the Nth at its point. It is
	// set early enough to allow for different timing in another run.
	Lead time.Duration
	Nth  int
	// It was call number InStage at its point since SetStage, which was Since before it.
	InStage int
	Since   time.Duration
	Recent  string // the latest calls that have changed the disk, in words
}

var (
	uuid = regexp.MustCompile(`[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`)
	word = regexp.MustCompile(`[0-9a-zA-Z]+`)
	// id matches a word that is a hexadecimal number, or letters and digits in a random mix.
	id     = regexp.MustCompile(`^(?:[0-9a-f]{6,}|[0-9A-F]{6,}|.*[0-9][a-zA-Z]+[0-9]+[a-zA-Z].*|.*[a-zA-Z][0-9]+[a-zA-Z]+[0-9].*)$`)
	number = regexp.MustCompile(`[0-9]+`)
	// mixedCase matches most of the endings that mkstemp generates.
	mixedCase = regexp.MustCompile(`[a-z][0-9]*[A-Z]|[A-Z][0-9]*[A-Z][0-9]*[a-z]`)
	// scattered matches a word with digits inside, and letters of both cases.
	scattered = regexp.MustCompile(`[a-z][0-9]+[A-Z][a-z]|[A-Z].*[a-z][0-9]+[a-zA-Z]|[a-z].*[A-Z][0-9]+[a-zA-Z]`)
	// spelled matches a name that consists of whole words and numbers, such as File2Index.
	spelled = regexp.MustCompile(`^(?:[A-Z]?[a-z]{3,}|[0-9]+)+$`)
	// temporary matches the names that Python and Rust give to temporary files.
	temporary = regexp.MustCompile(`\btmp(?:[a-z0-9_]{8}|[a-zA-Z0-9]{6})\b`)
)

// Generalize replaces each number and ID in a path by a #, so that files with the same purpose get
// the same path: "wal/#-#.log".
func Generalize(path string) string {
	const random = 6
	path = temporary.ReplaceAllString(uuid.ReplaceAllString(strings.ToValidUTF8(path, "?"), "#"), "tmp#")
	return word.ReplaceAllStringFunc(path, func(w string) string {
		generated := len(w) >= random && mixedCase.MatchString(w[len(w)-random:]) || scattered.MatchString(w)
		if id.MatchString(w) || generated && !spelled.MatchString(w) {
			return "#"
		}
		return number.ReplaceAllString(w, "#")
	})
}

// A Filter says which call a [Trap] catches.
type Filter struct {
	Stages []string // the disk must be in one of them
	// OneStay means that the trap gives up once the disk has entered and left those stages.
	OneStay bool
	// the call must not have made its change yet, or must have made it; neither: either
	Before, After bool
	Call          string // one of Calls, or CallRead; "" matches all of Calls
	Reads         bool   // "" matches reads too
	// Path is a pattern as in Faults.Path. It may also match the generalized path, and the new path
	// of a rename.
	Path string
	Nth  int // which of the matching calls; 0 means the first
	// Straddle is how many writes or syncs the trap may then skip, until their file has unsynced
	// changes in several pages. A small record can be torn only if it crosses a boundary.
	Straddle int
	// Skip lists points that do not match, or not yet.
	Skip []Skip
	// OnlyListed means that points which are not in Skip never match.
	OnlyListed bool
	// Fail makes the call fail at once, instead of blocking. It needs Before.
	Fail bool
	// Failure is how the call fails, with Fail or when it is released.
	Failure Failure
	// Stall blocks all further calls on the disk for as long as the one that was caught.
	Stall bool
}

// ErrStageOver reports that a trap with OneStay has caught nothing in its stages.
var ErrStageOver = errors.New("the stage ended without that call")

// A Failure is a way in which a [Trap] fails its call.
type Failure string

// The failures. The zero value means IOError.
const (
	IOError Failure = "eio"
	NoSpace Failure = "enospc"
	// ShortWrite writes the first half of the data, and returns that count without an error. Other
	// calls, and writes that cannot be short, fail as with NoSpace.
	ShortWrite Failure = "short"
)

// A Skip makes a trap ignore a point for some time after it was set.
type Skip struct {
	Point
	For   time.Duration
	Calls int // it also ignores this many calls there after each SetStage
}

// Outcome says what became of the call that a trap has caught.
type Outcome struct {
	Caught bool
	Failed bool          // see Filter.Failure
	Killed bool          // the caller was killed while it was blocked
	Held   time.Duration // how long it was blocked
}
