//go:build linux && amd64

package native

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/history/tape"
	"rift/nemesis/lossyfs"
)

// This file saves what is left of a run. The machines' files vanish with the supervisor, which
// writes nothing to the real run directory: only its parent knows the secrets that those files may
// have.

// saveRun adds the supervisor's records to the run directory in memory.
func (s *supervisor) saveRun() (err error) {
	for _, n := range s.nodes {
		err = errors.Join(err, assertions.Keep(n.Name), n.log.saveMarks(s.origin))
	}
	holds := s.world.Held()
	for i := range holds {
		holds[i].Time -= s.origin
	}
	err = errors.Join(err, s.saveTape(), tape.SaveLines(filepath.Join(runDir, history.HoldsFile), holds))
	err = errors.Join(err, tape.SaveLines(filepath.Join(runDir, history.StacksFile), s.stacks))
	activities := s.world.Activities()
	for i := range activities {
		activities[i].Time -= s.origin
	}
	err = errors.Join(err, tape.SaveLines(filepath.Join(runDir, history.ActivitiesFile), activities))
	if err != nil {
		return fmt.Errorf("save the run: %w", err)
	}
	return nil
}

// keepFiles copies the files of a run that has ended out of its supervisor, and adds any error to
// the run's last report.
func (p *process) keepFiles(j Job, last *report) {
	if !last.HasFiles {
		return
	}
	from := fmt.Sprint("/proc/", p.cmd.Process.Pid, "/root", runDir)
	keep := j.Keep
	if keep == nil {
		keep = func(from string, _ Outcome) error { return copyTree(from, j.Dir) }
	}
	if err := keep(from, *last.Outcome); err != nil {
		last.Error = strings.TrimSpace(last.Error + "\nsave the run: " + err.Error())
		last.Interrupted = false // what was recorded cannot be checked
	}
}

// saveTape saves what the job wants of the run's tape.
func (s *supervisor) saveTape() (err error) {
	s.tape.SetOrigin(s.origin)
	if s.Taped {
		err = s.tape.Save(filepath.Join(runDir, TapeFile))
	}
	if s.Messages == [2]time.Duration{} {
		return err
	}
	part := s.tape.Decode().Between(s.Messages[0], s.Messages[1])
	for i := range part.Messages {
		if m := &part.Messages[i]; s.Secret {
			m.Name, m.Body, m.Start = "", "", nil
		}
	}
	part.Clean(nil, false)
	return errors.Join(err, part.Save(runDir))
}

// recordChange adds a call on the node's disk to the tape.
func (n *node) recordChange(c lossyfs.Change) {
	call := history.DiskCall{Call: c.Call, File: c.File, To: c.To, Offset: c.Offset, Bytes: c.Bytes}
	if n.showPath != nil {
		call.File, call.To = n.showPath(c.File), n.showPath(c.To)
	}
	if errors.Is(c.Err, unix.EINTR) {
		call.Error = "killed before the call took effect"
	} else if c.Err != nil {
		call.Error = c.Err.Error()
	}
	n.supervisor.tape.Called(n.IP, call)
}

// copyTree copies the directories, files and symbolic links below from, or from itself if it is a
// file. Their owner may read and write the copies. Hard links among them stay links.
func copyTree(from, to string) error {
	copies := make(map[[2]uint64]string) // by device and inode
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		switch target := to + path[len(from):]; e.Type() {
		case fs.ModeDir:
			return os.MkdirAll(target, info.Mode().Perm()|0o700)
		case fs.ModeSymlink:
			link, err := os.Readlink(path)
			_ = os.Remove(target) // of an earlier attempt
			return errors.Join(err, os.Symlink(link, target))
		case 0:
			if st := info.Sys().(*syscall.Stat_t); st.Nlink > 1 {
				id := [2]uint64{st.Dev, st.Ino}
				if first, ok := copies[id]; ok && os.Link(first, target) == nil { // unless the file system has none
					return nil
				}
				copies[id] = target
			}
			return copyFile(path, target, info.Mode().Perm()|0o600)
		}
		return nil
	})
}

// copyFile copies a file. Its holes stay holes.
func copyFile(from, to string, mode fs.FileMode) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|unix.O_NOFOLLOW, mode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	size, err := eachExtent(in, func(start, end int64) error {
		_, err := io.Copy(io.NewOffsetWriter(out, start), io.NewSectionReader(in, start, end-start))
		return err
	})
	return cmp.Or(err, out.Truncate(size))
}

// depends lists what the run has depended on besides its test.
func (s *supervisor) depends() map[string]string {
	var u unix.Utsname
	_ = unix.Uname(&u)                         // it cannot fail
	all := s.files.Record().Describe("/rift/") // a run saves its own inputs
	if s.Secret {
		clear(all)
	}
	maps.Copy(all, s.world.Programs())
	all["processor"], all["kernel"] = fmt.Sprintf("features %x", s.world.Processor.Features), unix.ByteSliceToString(u.Release[:])
	return all
}
