package lossyfs

import (
	"bytes"
	"errors"
	"os"
)

// Loss says which changes a power failure loses, of those that are not durable.
type Loss string

// The common kinds of Loss. With the last two, changes of names survive either all or not at all.
// A growing file keeps its durable length, its live length, or any length in between.
const (
	All Loss = "all" // all changes that are not durable
	// each page of 4 KiB with a probability of 0.5, since the kernel writes them in any order
	RandomPages Loss = "random-pages"
	// each sector of 512 B with a probability of 0.5, as if the disk stopped in the middle of a
	// page
	TornSectors Loss = "torn-sectors"
)

// The kinds of Loss that leave one particular state. Whatever they do not name survives.
const (
	Data       Loss = "data"        // all changes of the files' contents and lengths
	FirstHalf  Loss = "first-half"  // of each file's changed sectors
	SecondHalf Loss = "second-half" // likewise
	Length     Loss = "length"      // about half of what each file has grown by
	Names      Loss = "names"       // all directory changes
	OlderNames Loss = "older-names" // like Names, but the Strict model keeps the latest
)

// Lost is the evidence of a power failure.
type Lost struct {
	Files []LostFile // files whose content changed, sorted by path
	Names []string   // paths at which a file or directory appeared, disappeared or was replaced, sorted

	// Renamed has the old name of each of Files that was renamed before its data was synced.
	Renamed map[string]string
	// Dropped lists those of Files that lost pages because a sync had failed.
	Dropped []string
	// Calls are the last calls before the failure, the oldest first. See [FS.SetStage].
	Calls []RecentCall
}

// LostFile is a file that lost changes. Path is relative to the mount point. It is the file's path
// when the power failed or, for a removed file, the path where it comes back. It is "" if the file
// has no name.
type LostFile struct {
	Path  string
	Bytes int64 // how many bytes changed, were cut off or came back
}

// Bytes returns the sum over all files.
func (l Lost) Bytes() (n int64) {
	for _, f := range l.Files {
		n += f.Bytes
	}
	return n
}

// Damage is the evidence of damage to a file at rest.
type Damage struct {
	Path   string // relative to the mount point
	Offset int64  // of the byte with the flipped bit, of the undone write, or the new end of the file
	Bit    int    // which bit was flipped, 0 to 7
	Byte   byte   // the byte after its bit was flipped
	Bytes  int64  // how many bytes were cut off, or the length of the undone write

	Written, Stale []byte // the data of the undone write, and what is in its place
	Landed         int64  // where a misdirected write is; Offset if it was lost
}

// Holds reports whether a file has the data at an offset.
func Holds(path string, offset int64, data []byte) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	found := make([]byte, len(data))
	_, err = file.ReadAt(found, offset)
	return err == nil && bytes.Equal(found, data)
}

// ErrNoWrite is returned by a Recording that has no write to undo.
var ErrNoWrite = errors.New("too few of the recent writes are still in place")

// ErrNoFile is returned by FlipAtRest and TruncateTail if no file matches.
var ErrNoFile = errors.New("no non-empty file matches")
