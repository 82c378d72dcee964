//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

var noteRestart = onNode("restart", func(_ context.Context, n *node, acknowledged int64) (none, error) {
	return none{}, n.noteRestart(acknowledged)
})

// noteRestart describes the state that the job's power failure has left, if the node is about to
// recover from that one. It ends the run if another run has had the same state: the same disk,
// after as many acknowledged operations.
func (n *node) noteRestart(acknowledged int64) error {
	s := n.supervisor
	if s.Brief.PowerFailure == 0 || n.machine.Outages() != s.Brief.PowerFailure || s.outcome.CrashState != "" {
		return nil
	}
	sum := sha256.New()
	fmt.Fprintln(sum, acknowledged)
	if err := hashTree(sum, n.backing()); err != nil {
		return fmt.Errorf("describe the disk of %s: %w", n.Name, err)
	}
	s.outcome.CrashState = fmt.Sprintf("%.12x", sum.Sum(nil))
	s.outcome.KnownState = slices.Contains(s.Brief.Known, s.outcome.CrashState)
	return nil
}

// beforeLoss returns the loss of the power failure that the node is having, given the planned one.
func (n *node) beforeLoss(planned lossyfs.Loss) lossyfs.Loss {
	s, brief := n.supervisor, n.supervisor.Brief
	if n.machine.Outages() != brief.PowerFailure || s.outcome.CrashState != "" {
		return planned
	}
	if last := len(s.Updates) - 1; last >= s.applied && s.Updates[last].Outage > 0 { // it is too late for that snapshot
		s.Updates = s.Updates[:last]
	}
	if brief.Lists {
		n.listLosses()
	}
	return cmp.Or(lossyfs.Loss(brief.Loss), planned)
}

// listLosses lists what that power failure could lose.
func (n *node) listLosses() {
	const tries, maxPages = 64, 4096
	s := n.supervisor
	if n.disk.Unsynced().Pages > maxPages {
		return
	}
	pending, err := n.disk.Pending(new(diskmodel.PageSet))
	if err != nil { // the likely ones need no list
		return
	}
	outcomes, complete := pending.Outcomes(tries)
	all, asKill := &history.Losses{Partial: !complete}, pending.After(diskmodel.Nothing, nil).Sum()
	for _, o := range outcomes {
		switch {
		case o.Sum() == asKill:
		case o.Likely:
			all.Likely = append(all.Likely, string(o.Loss))
		default:
			all.Others = append(all.Others, string(o.Loss))
		}
	}
	s.outcome.Losses = all
}

// hashTree writes the names and the content of the files below a directory to w.
func hashTree(w io.Writer, dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target, _ := os.Readlink(path) // most are no links
		if fmt.Fprintf(w, "%q %s %q\n", path, e.Type(), target); !e.Type().IsRegular() {
			return nil
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		size, err := eachExtent(f, func(start, end int64) error {
			fmt.Fprintln(w, start, end)
			_, err := io.Copy(w, io.NewSectionReader(f, start, end-start))
			return err
		})
		fmt.Fprintln(w, size)
		return err
	})
}

// eachExtent calls do for each part of a file that is not a hole, and returns the file's size.
func eachExtent(f *os.File, do func(start, end int64) error) (size int64, err error) {
	for start, end := int64(0), int64(0); err == nil; {
		if start, err = f.Seek(end, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return f.Seek(0, io.SeekEnd)
		}
		if end, err = f.Seek(start, unix.SEEK_HOLE); err == nil {
			err = do(start, end)
		}
	}
	return 0, err
}
