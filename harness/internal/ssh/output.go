//go:build linux

package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/harness/internal/host"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
)

// followOutput fetches a node's output every second, so that little is missing if its machine is
// lost.
func (n *node) followOutput(ctx context.Context) {
	for sched.Sleep(ctx, time.Second) {
		_ = n.fetchOutput(ctx) // Close tries again, and reports it
	}
}

// fetchOutput updates the node's log and assertions in the run directory, and reports its exits.
func (n *node) fetchOutput(ctx context.Context) error {
	n.fetching.Lock()
	defer n.fetching.Unlock()
	for _, c := range n.copies() {
		if err := c.fetch(ctx, n.machine); err != nil {
			return fmt.Errorf("fetch %s: %w", c.name, err)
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

// copies returns the files of a node that the run directory has a copy of.
func (n *node) copies() []*fileCopy { return []*fileCopy{&n.log, &n.assertions} }

// closeOutput completes the copies of a node's files.
func (n *node) closeOutput() (err error) {
	n.fetching.Lock()
	defer n.fetching.Unlock()
	for _, c := range n.copies() {
		if c.to != nil {
			err = errors.Join(err, c.to.Close())
		}
	}
	return err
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

// A fileCopy is the copy in the run directory of a file that grows on a site.
type fileCopy struct {
	options host.Options
	name    string         // relative to both directories
	fetched int64          // bytes of the site's file
	to      io.WriteCloser // nil until the site has the file
}

// fetch appends to the copy what the site's file has gained.
func (c *fileCopy) fetch(ctx context.Context, m *machine) error {
	for {
		chunk, err := readChunk.Call(ctx, m.site, chunkRequest{Name: c.name, Offset: c.fetched})
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			err = c.append(chunk)
		}
		if err != nil || len(chunk) < chunkSize {
			return err
		}
	}
}

func (c *fileCopy) append(chunk []byte) (err error) {
	if path := filepath.Join(c.options.Dir, c.name); c.to == nil {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if c.to, err = c.options.Secrets.Append(path); err != nil {
			return err
		}
	}
	c.fetched += int64(len(chunk))
	_, err = c.to.Write(chunk)
	return err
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
