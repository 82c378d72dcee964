//go:build linux

package ssh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
)

// followOutput fetches a node's output every second, so that little is missing if its machine is
// lost.
func (n *node) followOutput(ctx context.Context, dir string) {
	for sched.Sleep(ctx, time.Second) {
		_ = n.fetchOutput(ctx, dir) // Close tries again, and reports it
	}
}

// fetchOutput updates the node's log and assertions in the run directory, and reports its exits.
func (n *node) fetchOutput(ctx context.Context, dir string) error {
	n.fetching.Lock()
	defer n.fetching.Unlock()
	for _, name := range []string{host.LogPath("", n.Name), filepath.Join(history.AssertionsDir, n.Name+".jsonl")} {
		if err := n.machine.fetch(ctx, dir, name); err != nil {
			return fmt.Errorf("fetch %s: %w", name, err)
		}
	}
	exits, err := listExits.Call(ctx, n.machine.site, n.Name)
	if err != nil {
		return fmt.Errorf("fetch the exits of %s: %w", n.Name, err)
	}
	for ; n.reported < len(exits); n.reported++ {
		n.exited(exits[n.reported])
	}
	return nil
}

// siteExit is an exit, with the time at which the site learned of it.
type siteExit struct {
	host.Exit
	at time.Time
}

func (s *site) noteExit(e host.Exit) {
	s.exiting.Lock()
	defer s.exiting.Unlock()
	s.exits = append(s.exits, siteExit{e, time.Now()})
}

// listExits returns all exits of a node so far, so that none is lost with a canceled call.
var listExits = remote.NewMethod("site.exits", func(s *site, _ context.Context, node string) (all []host.Exit, _ error) {
	s.exiting.Lock()
	defer s.exiting.Unlock()
	for _, e := range s.exits {
		if e.Age += time.Since(e.at); e.Node == node {
			all = append(all, e.Exit)
		}
	}
	return all, nil
})

// chunkSize is how much of a file one call returns.
const chunkSize = 1 << 20

// fetch appends to a file below dir what the site's file of the same name has beyond it.
func (m *machine) fetch(ctx context.Context, dir, name string) error {
	path := filepath.Join(dir, name)
	r := chunkRequest{Name: name}
	if info, err := os.Stat(path); err == nil {
		r.Offset = info.Size()
	}
	for ; ; r.Offset += chunkSize {
		chunk, err := readChunk.Call(ctx, m.site, r)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			err = writeFile(path, os.O_APPEND, 0o644, bytes.NewReader(chunk))
		}
		if err != nil || len(chunk) < chunkSize {
			return err
		}
	}
}

type chunkRequest struct {
	Name   string
	Offset int64
}

var readChunk = remote.NewMethod("site.read", func(s *site, _ context.Context, r chunkRequest) ([]byte, error) {
	f, err := os.OpenInRoot(s.options.Dir, r.Name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.NewSectionReader(f, r.Offset, chunkSize))
})

// writeFile writes to a file, creating it and its directory if necessary.
func writeFile(path string, flag int, mode fs.FileMode, r io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close())
}
