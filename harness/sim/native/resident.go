//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/hostfiles"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
)

// A resident is what the jobs of one supervisor process share. Each job gets a new world, with new
// processes, sockets and System V objects. It gets the root directory of the last job only if
// [rootfs.Root.Reset] vouches for that.
type resident struct {
	orders  *json.Decoder
	reports *json.Encoder
	signals chan os.Signal

	shared *tracee.Shared
	since  time.Time // see kernel.Config
	scans  *x86.Cache
	latest *kernel.World

	files    *hostfiles.Source
	reported map[string]bool // those that have been read; an outcome in memory has only the others
	spare    *rootfs.Root    // that of the last job; may be nil
	recorded *commandRecording
}

// prepare makes the process ready for a job's world.
func (r *resident) prepare(j Job) (err error) {
	if r.shared == nil {
		if err := r.enter(j.Cache); err != nil {
			return err
		}
	}
	same := r.files != nil && slices.Equal(r.files.Binds, j.Binds) && reflect.DeepEqual(r.files.Earlier, j.Earlier)
	if root := r.spare; root != nil && (!same || !root.Reset(j.Test.Exec.Dir)) {
		r.spare, err = nil, root.Remove()
	}
	if err == nil && !same {
		r.files, err = rootfs.NewSource(j.Binds, j.Earlier)
		r.reported, r.recorded = make(map[string]bool), nil
	}
	return err
}

func (r *resident) enter(cache string) (err error) {
	if err := rootfs.Enter(); err != nil {
		return err
	}
	if r.shared, err = tracee.CreatePages(pagesFile); err != nil {
		return err
	}
	first, err := os.Stat(pagesFile)
	if err == nil {
		r.since, r.scans = first.ModTime(), &x86.Cache{Dir: cache}
	}
	return err
}

// newReads returns the files that have been read since the last call.
func (r *resident) newReads() Files {
	files := make(Files)
	for path, f := range r.files.Record() {
		if f.Read && !r.reported[path] {
			files[path], r.reported[path] = f, true
		}
	}
	return files
}

// runInMemory runs the job of a command without writing to its directory.
func (s *supervisor) runInMemory() error {
	if s.ListsDisks {
		s.records = &commandRecording{key: s.recordingKey()}
	} else if err := s.ensureRecording(); err != nil {
		return err
	}
	if err := s.runUnsaved(); err != nil {
		return err
	}
	if s.outcome.Work, s.outcome.Files = s.world.Work(), s.newReads(); s.ListsDisks && s.closed {
		s.outcome.Records.Listings = s.records.listings()
	}
	return nil
}

func (s *supervisor) runUnsaved() error {
	if err := s.createWorld(io.Discard); err != nil {
		return err
	}
	return s.runCommand()
}

// stays reports whether other jobs may follow in the process. One with snapshots is rewound.
func (s *supervisor) stays() bool { return s.InMemory && s.Memory == 0 && len(s.saved) == 0 }

// collect puts the records of a run into its outcome. If it is complete, that closes its world.
func (c *commandRun) collect(complete bool) error {
	s := c.supervisor
	r := &Records{Executions: c.executions, Evidence: c.evidence, Phases: c.phases(complete), Files: make(map[string][]byte)}
	if s.outcome.Records = r; c.Check == "" {
		r.Files[history.TestsFile] = []byte(c.testReports())
	}
	for _, log := range []string{history.CommandLog, history.CheckLog} {
		name := filepath.Join(history.NodesDir, log)
		content, err := os.ReadFile(filepath.Join(runDir, name))
		if r.Files[name] = content; err == nil {
			err = os.Truncate(filepath.Join(runDir, name), 0)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if complete && s.stays() {
		s.spare, s.recorded, s.closed = c.root, cmp.Or(s.records, s.recorded), c.close() == nil
	}
	return nil
}

func (c *commandRun) close() error {
	err := errors.Join(c.supervisor.world.Close(), c.log.file.Close())
	if c.disk != nil {
		err = errors.Join(err, c.disk.Close())
	}
	return err
}

// maxResidence is how many jobs one process runs. That limits what it may leak.
const maxResidence = 2000

// runResident runs an attempt in memory, in the process that has run the last such one.
func (c *Snapshots) runResident(ctx context.Context, a attempt, progress func(time.Duration), warnings io.Writer) (last report, err error) {
	if c.resident != nil {
		c.resident.send(a)
	} else if c.resident, err = start(a, warnings); err != nil {
		return last, err
	}
	last = c.resident.await(ctx, func(r report) {
		if progress != nil {
			progress(r.Time)
		}
	})
	if c.residence++; !last.Resident || ctx.Err() != nil || c.residence == maxResidence {
		err = c.closeResident()
	}
	return last, last.err(ctx, err)
}

func (c *Snapshots) closeResident() (err error) {
	if c.resident != nil {
		err = c.resident.close()
	}
	c.resident, c.residence = nil, 0
	return err
}
