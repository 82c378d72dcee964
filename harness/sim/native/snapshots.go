//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/snapshot"
	"rift/internal/base/host/memory"
	"rift/internal/base/lists"
)

// Snapshots runs jobs like [Run], but spares them what they share with earlier ones. Jobs that
// differ only in their directories and their updates are the same until the first update that
// differs. The result is the same as from boot.
//
// The zero value is ready to use. It runs one job at a time, and Close must be called.
type Snapshots struct {
	// Limit is how many bytes of memory the snapshots may take. 0 means a quarter of the machine's
	// for each core, between 512 MiB and 4 GiB.
	Limit int64

	worlds             []*savedWorld // the one that was used last comes last
	seen               []jobKey      // of the last jobs that were not saved
	restores, failures int

	resident  *process // runs the jobs in memory that use no snapshot; may be nil
	residence int      // how many it has run
}

// Limits on what Snapshots remembers.
const maxWorlds, maxSeen = 8, 16

type jobKey [sha256.Size]byte

// A savedWorld is a supervisor with its snapshots.
type savedWorld struct {
	*process
	key   jobKey
	saved []saved
	used  time.Time // when its last job ended
}

// saved is the parent's half of a snapshot.
type saved struct {
	place
	applied []Update
	image   *snapshot.Image
}

// Run runs a job. If the job is new, it is saved only if more is set, which says that others like
// it will follow. If a world cannot be saved, Run says so once, and starts from boot.
func (c *Snapshots) Run(ctx context.Context, j Job, more bool, progress func(time.Duration), warnings io.Writer) (Outcome, error) {
	return j.unlessCrawling(ctx, func(ctx context.Context) (Outcome, error) { return c.runJob(ctx, j, more, progress, warnings) })
}

func (c *Snapshots) runJob(ctx context.Context, j Job, more bool, progress func(time.Duration), warnings io.Writer) (Outcome, error) {
	return retry(placeMidnight(ctx, j), func(a attempt) (report, error) {
		if j.InMemory && (len(j.Updates) == 0 || !more || c.givenUp()) {
			return c.runResident(ctx, a, progress, warnings)
		}
		key := a.key()
		if shares := len(j.Updates) > 0 && (j.Test.Exec == nil || j.InMemory); !shares && j.Debug == nil || c.givenUp() || !c.wants(key, more) {
			return a.run(ctx, progress, warnings)
		}
		last, problem := c.run(ctx, a, key, progress, warnings)
		if problem == "" || ctx.Err() != nil {
			return last, last.err(ctx, nil)
		}
		fromBoot, err := a.run(ctx, progress, warnings)
		if !fromBoot.Failed && fromBoot.Outcome != nil { // or it was not the snapshot's fault
			c.Distrust(problem, warnings)
		}
		return fromBoot, err
	})
}

// Distrust notes that a run has failed with a snapshot, but not from boot. After a few such runs,
// it prints the reason and stops using snapshots.
func (c *Snapshots) Distrust(reason string, warnings io.Writer) {
	c.Close()
	if c.failures++; c.givenUp() {
		fmt.Fprintf(warnings, "rift: every run will start from boot, which is slower, since this system cannot use snapshots: %s\n", reason)
	}
}

// Restores returns how many runs have begun at a snapshot.
func (c *Snapshots) Restores() int { return c.restores }

func (c *Snapshots) givenUp() bool { return raceDetector || c.failures > 1+c.restores/8 }

// Close frees all snapshots.
func (c *Snapshots) Close() {
	_ = c.closeResident() // its jobs have been reported
	for len(c.worlds) > 0 {
		c.remove(c.worlds[0])
	}
}

// FreeUnused frees the snapshots that no job has used since some time.
func (c *Snapshots) FreeUnused(since time.Time) {
	for len(c.worlds) > 0 && c.worlds[0].used.Before(since) {
		c.remove(c.worlds[0])
	}
}

// key returns what attempts have in common if they can share a snapshot.
func (a attempt) key() jobKey {
	a.Updates, a.Brief, a.Taped = nil, history.Brief{}, false
	all, _ := json.Marshal(a) // it has only plain values
	return sha256.Sum256(all)
}

// wants reports whether a job is worth a snapshot.
func (c *Snapshots) wants(key jobKey, more bool) bool {
	if more || slices.Contains(c.seen, key) || c.find(key) != nil {
		return true
	}
	c.seen = append(c.seen[max(0, len(c.seen)+1-maxSeen):], key)
	return false
}

func (c *Snapshots) find(key jobKey) *savedWorld {
	return lists.First(c.worlds, func(w *savedWorld) bool { return w.key == key })
}

func (c *Snapshots) remove(w *savedWorld) {
	c.worlds = slices.DeleteFunc(c.worlds, func(other *savedWorld) bool { return other == w })
	w.keep(0)
	w.kill()
	_ = w.close() // it was killed
}

// room removes other worlds until a quarter of the limit is free for one, and returns how much is.
func (c *Snapshots) room(w *savedWorld) int64 {
	for {
		free := c.limit()
		for _, other := range c.worlds {
			for _, s := range other.saved {
				free -= s.Size + s.image.Size()
			}
		}
		if c.worlds[0] == w || len(c.worlds) <= maxWorlds && free >= c.limit()*3/4 {
			return free
		}
		c.remove(c.worlds[0])
	}
}

func (c *Snapshots) limit() int64 {
	share := memory.Limit() / 4 / int64(runtime.NumCPU())
	return cmp.Or(c.Limit, min(max(share, 512<<20), 4<<30, memory.Limit()/4))
}

// run runs an attempt from its latest snapshot, or else from boot, and saves it on the way. It
// returns a problem if the report may be due to that.
func (c *Snapshots) run(ctx context.Context, a attempt, key jobKey, progress func(time.Duration), warnings io.Writer) (last report, problem string) {
	w, err := c.begin(a, key, warnings)
	if err == nil {
		last = w.await(ctx, func(r report) {
			switch {
			case r.Paused != nil:
				w.send(a.OnPause(*r.Paused))
			case r.Dropped:
				w.keep(len(w.saved) - 1)
			case r.Saved != nil:
				if err = w.capture(*r.Saved, a.Updates); err != nil {
					w.kill()
				}
				w.send(order{Updates: a.Updates, Brief: a.Brief, Taped: a.Taped, Memory: c.room(w)})
			case progress != nil:
				progress(r.Time)
			}
		})
		w.keepFiles(a.Job, &last)
		w.used = time.Now()
	}
	switch {
	case err != nil:
		problem = err.Error()
	case last.Outcome == nil:
		problem = "the simulation crashed"
	case last.Interrupted && ctx.Err() == nil:
		problem = "the simulation was interrupted"
	case last.Unsaved || last.Failed && last.Outcome.Restored:
		problem = last.Error
	case last.Outcome.Restored:
		c.restores++
	}
	if w != nil && (problem != "" || last.Failed || len(w.saved) == 0) {
		c.remove(w)
	}
	return last, problem
}

// begin starts an attempt, in a world that is among those of c unless it is nil.
func (c *Snapshots) begin(a attempt, key jobKey, warnings io.Writer) (*savedWorld, error) {
	w := c.find(key)
	if w != nil {
		if w.keep(w.usable(a.Job)); len(w.saved) == 0 {
			c.remove(w)
		} else {
			c.worlds = append(slices.DeleteFunc(c.worlds, func(other *savedWorld) bool { return other == w }), w)
			if err := w.saved[len(w.saved)-1].image.Rewind(); err != nil {
				return w, err
			}
			w.send(order{Rewound: true, Updates: a.Updates, Brief: a.Brief, Taped: a.Taped, Memory: c.room(w)})
			return w, nil
		}
	}
	w = &savedWorld{key: key}
	c.worlds = append(c.worlds, w)
	a.Memory = c.room(w)
	var err error
	if w.process, err = start(a, warnings); err != nil {
		c.worlds = c.worlds[:len(c.worlds)-1]
		return nil, err
	}
	return w, nil
}

// capture adds the parent's half of a snapshot of a run with some updates.
func (w *savedWorld) capture(at place, updates []Update) error {
	image, err := snapshot.Capture(w.cmd.Process.Pid)
	if err == nil {
		w.saved = append(w.saved, saved{at, inOrder(updates, at.ReadyAt)[:at.Applied], image})
	}
	return err
}

// usable returns how many of the snapshots lie on the way of a job.
func (w *savedWorld) usable(j Job) int {
	for i, s := range w.saved {
		if j.Debug != nil { // all jobs of a debugger have the same updates
			if s.Turn >= j.FromTurn {
				return i
			}
			continue
		}
		all := inOrder(j.Updates, s.ReadyAt)
		if s.Outage > 0 && (len(all) <= s.Applied || all[s.Applied].Outage != s.Outage) { // its Brief may concern an earlier one
			return i
		}
		if len(all) < s.Applied || !reflect.DeepEqual(all[:s.Applied], s.applied) || len(all) > s.Applied && all[s.Applied].due(s.ReadyAt) < s.Due {
			return i
		}
	}
	return len(w.saved)
}

// keep frees the images of all but the first n snapshots.
func (w *savedWorld) keep(n int) {
	for _, s := range w.saved[n:] {
		s.image.Free()
	}
	w.saved = w.saved[:n]
}
