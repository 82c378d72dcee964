package syncnet

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"rift/checker"
	"rift/internal/gitsync"
	"rift/internal/sleep"
)

// settleTime is how long the sides may differ without getting closer when nothing is broken.
const settleTime = 40 * time.Second

// settling is the progress of the recorders at the end. It outlasts a read that times out.
type settling struct {
	sync.Mutex
	fewest int // keys that differed
	since  time.Time
}

// wait applies until the sides are the same, or get no closer. It returns an error if the last
// comparison could not read a side, since the recorders may then still be catching up.
func (p *settling) wait(ctx context.Context, s *gitsync.Syncer) error {
	p.Lock()
	defer p.Unlock()
	if p.since.IsZero() {
		p.fewest, p.since = math.MaxInt, time.Now()
	}
	for sleep.For(ctx, time.Second) {
		_, _ = s.Apply(ctx) // if it keeps failing, the checker sees the effect
		status, n := s.Status(ctx), 0
		if status.Same() {
			return nil
		}
		for _, a := range status.Areas {
			n += len(a.ToStore) + len(a.ToGit)
		}
		if status.Error == "" && n < p.fewest {
			p.fewest, p.since = n, time.Now()
		}
		if time.Since(p.since) < settleTime {
			continue
		}
		if status.Unreachable() {
			return errors.New(status.Error)
		}
		return nil
	}
	return ctx.Err()
}

// readBoth applies, waits for the recorders, and returns what both sides have.
func (c *client) readBoth(ctx context.Context) (json.RawMessage, error) {
	sides := checker.SyncSides{Git: map[string]string{}, Store: map[string]string{}}
	err := c.asRoot(ctx, func(s *gitsync.Syncer) error {
		if err := c.system.settling.wait(ctx, s); err != nil {
			return err
		}
		log, err := s.Conflicts(ctx)
		for _, lost := range log {
			if !lost.Deleted {
				sides.Losers = append(sides.Losers, lost.Value)
			}
		}
		return err
	})
	if err == nil {
		err = cmp.Or(c.readStore(ctx, &sides), c.readFiles(ctx, &sides), c.readHistory(ctx, &sides))
	}
	if err != nil {
		return nil, notDone(err)
	}
	return json.Marshal(sides)
}

func (c *client) readStore(ctx context.Context, sides *checker.SyncSides) error {
	ctx, err := c.login(ctx, "root")
	if err != nil {
		return err
	}
	r, err := pb.NewKVClient(c.conn).Range(ctx, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	for _, kv := range r.GetKvs() {
		if key := string(kv.Key); !strings.HasPrefix(key, gitsync.StatePrefix) {
			sides.Store[key] = string(kv.Value)
		}
	}
	return err
}

func (c *client) readFiles(ctx context.Context, sides *checker.SyncSides) error {
	out, err := c.system.git(ctx, "", "archive", "main")
	for files := tar.NewReader(strings.NewReader(out)); err == nil; {
		var h *tar.Header
		if h, err = files.Next(); err == nil && h.Typeflag == tar.TypeReg {
			var content []byte
			content, err = io.ReadAll(files)
			sides.Git[h.Name] = string(content)
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

func (c *client) readHistory(ctx context.Context, sides *checker.SyncSides) error {
	out, err := c.system.git(ctx, "", "log", "--patch", "--no-renames", "--format=", "--output-indicator-new=>", "main")
	for line := range strings.SplitSeq(out, "\n") {
		if value, ok := strings.CutPrefix(line, ">"); ok {
			sides.Committed = append(sides.Committed, value)
		}
	}
	return err
}
