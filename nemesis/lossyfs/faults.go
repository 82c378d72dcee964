package lossyfs

import (
	"path"
	"time"
)

// Faults describes the errors of a disk in use. The zero value is a healthy disk.
type Faults struct {
	// Path limits the faults to some files. It is a pattern for path.Match, which must match the
	// file's path relative to the mount point, or the last element of that path. A change of a name
	// belongs to the directory with that name; "." is the mount point. "" matches everything.
	Path string
	// Seed determines which calls fail, and which bits flip.
	Seed uint64

	FsyncError Chance // fsync fails with EIO, and its pages are never written
	ReadError  Chance // a read fails with EIO
	WriteError Chance // a write fails with EIO
	// NoSpace makes a write, or the creation of a file or directory, fail with ENOSPC. A write into
	// space that fallocate has reserved succeeds, and is short if it needs more.
	NoSpace  Chance
	FlipRead Chance // a read returns data with one flipped bit; the data on the disk are right

	FsyncDelay time.Duration // each fsync takes this much longer
	// no call that needs the disk returns, until the faults are disarmed or the caller is killed
	Stall bool
}

// Matches reports whether a valid pattern for Faults.Path matches the file at a path relative to
// the mount point.
func Matches(pattern, at string) bool {
	whole, _ := path.Match(pattern, at)
	last, _ := path.Match(pattern, path.Base(at))
	return pattern == "" || whole || last
}

// Chance says which calls a fault hits. It hits the Nth call (1 is the first), and each call with
// the probability Share (0 to 1). Calls are counted from Arm on, without those that earlier faults
// hit. The zero value hits none. The kernel repeats a failed read once if it was reading ahead, so
// a program may not see that failure.
type Chance struct {
	Nth   int
	Share float64
}

// Counts has the numbers of calls that reached the disk, and of faults that hit a call. Reads that
// the kernel answers from its cache do not reach the disk.
type Counts struct {
	Reads, Writes, Creates, Fsyncs                               int
	FsyncErrors, ReadErrors, WriteErrors, NoSpace, Flips, Delays int
	// calls that had to wait for the end of a stall
	Stalls int
	// total delay of the calls that have continued
	Held time.Duration
}

// Validate returns an error if a field is out of range.
func (f Faults) Validate() error {
	if _, err := path.Match(f.Path, ""); err != nil {
		return invalid("Path", f.Path, "a valid path.Match pattern")
	}
	for _, c := range []struct {
		field string
		Chance
	}{
		{"FsyncError", f.FsyncError},
		{"ReadError", f.ReadError},
		{"WriteError", f.WriteError},
		{"NoSpace", f.NoSpace},
		{"FlipRead", f.FlipRead},
	} {
		if c.Nth < 0 {
			return invalid(c.field+".Nth", c.Nth, "at least 0")
		}
		if !(c.Share >= 0 && c.Share <= 1) {
			return invalid(c.field+".Share", c.Share, "0 to 1")
		}
	}
	if f.FsyncDelay < 0 {
		return invalid("FsyncDelay", f.FsyncDelay, "at least 0")
	}
	return nil
}
