//go:build linux && amd64

package native

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/kernel"
	"rift/nemesis"
)

// This file saves what is left of a run. The machines' files vanish with the supervisor.

// saveRun copies the harness's run directory to the real one.
func (s *supervisor) saveRun() (err error) {
	for _, n := range s.nodes {
		err = errors.Join(err, assertions.Keep(n.Name), n.log.saveMarks(s.origin))
	}
	holds := s.world.Held()
	for i := range holds {
		holds[i].Time -= s.origin
	}
	err = errors.Join(err, saveLines(filepath.Join(s.Dir, history.MessagesFile), s.messages), saveLines(filepath.Join(s.Dir, history.HoldsFile), holds))
	err = errors.Join(err, saveLines(filepath.Join(s.Dir, history.StacksFile), s.stacks))
	activities := s.world.Activities()
	for i := range activities {
		activities[i].Time -= s.origin
	}
	err = errors.Join(err, saveLines(filepath.Join(s.Dir, history.ActivitiesFile), activities))
	if _, missing := os.Stat(runDir); missing == nil {
		err = errors.Join(err, copyTree(runDir, s.Dir))
	}
	if err != nil {
		return fmt.Errorf("save the run: %w", err)
	}
	return nil
}

// saveLines writes a file with a line of JSON for each record, unless there are none.
func saveLines[T any](path string, records []T) error {
	var lines bytes.Buffer
	for _, r := range records {
		if err := json.NewEncoder(&lines).Encode(r); err != nil {
			return err
		}
	}
	if lines.Len() == 0 {
		return nil
	}
	return os.WriteFile(path, lines.Bytes(), 0o644)
}

// copyTree copies the directories, files and symbolic links below from, or from itself if it is a
// file. Their owner may read and write the copies.
func copyTree(from, to string) error {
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

// observe records a message between two nodes, or a node and a client, if it is in the job's span.
// Of more than the limit it keeps the last.
func (s *supervisor) observe(m kernel.Message) {
	const limit, shown = 5000, 96
	arrived := m.Arrived - s.origin
	if arrived < s.Messages[0] || arrived > s.Messages[1] || m.From.Addr() == probeAddress || m.To.Addr() == probeAddress {
		return
	}
	start := slices.Clone(m.Data[:min(shown, len(m.Data))])
	if s.Secret {
		start = nil
	}
	s.messages = append(s.messages[max(0, len(s.messages)+1-limit):], history.Message{
		Sent: m.Sent - s.origin, Arrived: arrived, From: s.nameOf(m.From.Addr()), To: s.nameOf(m.To.Addr()),
		Ports: [2]uint16{m.From.Port(), m.To.Port()}, Bytes: len(m.Data), Start: start,
	})
}

func (s *supervisor) nameOf(ip netip.Addr) string {
	if at := slices.IndexFunc(s.nodes, func(n *node) bool { return n.IP == ip }); at >= 0 {
		return s.nodes[at].Name
	}
	return nemesis.Clients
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
