// Package search simulates many seeds and reports the violations that they show.
//
// Workers run the simulations. A worker is a child process that reads seeds from its standard input
// and writes a Result for each to its standard output. Each drives the workers, a Tally sums up
// their results, a Journal records them for one part of a search, and a Hunt looks for planted
// bugs.
package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"rift/checker"
	"rift/cmd/internal/campaign/part"
)

// Seeds is a range of seeds, both ends included.
type Seeds struct{ First, Last int64 }

// ParseSeeds reads a range such as 7 or 1..100.
func ParseSeeds(s string) (r Seeds, err error) {
	from, to, ok := strings.Cut(s, "..")
	if !ok {
		to = from
	}
	r.First, err = strconv.ParseInt(from, 10, 64)
	if err == nil {
		r.Last, err = strconv.ParseInt(to, 10, 64)
	}
	if err != nil || r.Last < r.First {
		return r, fmt.Errorf("invalid range %q: must be a seed or a range such as 1..1000", s)
	}
	return r, nil
}

// Len returns the number of seeds, but at most math.MaxInt.
func (s Seeds) Len() int { return int(min(uint64(s.Last-s.First), math.MaxInt-1)) + 1 }

// Left returns the seeds of a part that have no result yet, in ascending order.
func (s Seeds) Left(p part.Part, results map[int64]Result) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for n := range p.Share(s.Len()) {
			seed := s.First + int64(p.Number(n)-1)
			if _, done := results[seed]; !done && !yield(seed) {
				return
			}
		}
	}
}

// Workers configures the worker processes.
type Workers struct {
	// Unmodified means that the seeds run unmodified programs. One that cannot be simulated does
	// not prove them wrong, so it is unknown and Aborted. If it is a worker's first, the search
	// fails.
	Unmodified bool

	Program string        // rift; empty means this program
	Args    []string      // command line of a simulated run, without its seed
	Jobs    int           // number of processes
	Wall    time.Duration // max time of one run
}

// Each runs the seeds on workers, and passes each result to take as it arrives. It stops when no
// seed is left, take returns false, or the context is cancelled; runs in progress are still awaited
// and passed on. A worker that crashes or hangs is replaced.
func Each(ctx context.Context, w Workers, seeds iter.Seq[int64], take func(Result) (more bool)) error {
	next, stop := iter.Pull(seeds)
	defer stop()
	q := &queue{next: next, take: take}
	failed := make([]error, w.Jobs)
	var working sync.WaitGroup
	for i := range failed {
		working.Go(func() { failed[i] = q.work(ctx, w) })
	}
	working.Wait()
	return errors.Join(failed...)
}

// queue gives seeds to several workers, and takes their results.
type queue struct {
	mu      sync.Mutex
	next    func() (int64, bool)
	stopped bool
	take    func(Result) (more bool)
}

func (q *queue) pull() (seed int64, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.stopped {
		return 0, false
	}
	return q.next()
}

func (q *queue) put(r Result) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.take(r) {
		q.stopped = true
	}
}

// work feeds seeds to one worker at a time, until there are no more or the context is cancelled.
func (q *queue) work(ctx context.Context, workers Workers) (err error) {
	var w *worker
	defer func() {
		if w != nil {
			w.close()
		}
	}()
	for first := true; ctx.Err() == nil; first = false {
		seed, ok := q.pull()
		if !ok {
			break
		}
		if w == nil {
			if w, err = startWorker(ctx, workers.Program, workers.Args); err != nil {
				return err
			}
		}
		r, alive := w.ask(seed, workers.Wall)
		if !alive {
			w = nil
			if ctx.Err() != nil { // it exited because it was interrupted
				break
			}
		}
		if workers.Unmodified && r.Failed() && r.Verdict != checker.Invalid {
			if first && slices.Contains(r.Broke, NotMade) {
				return fmt.Errorf("seed %d: %s", seed, r.Reason)
			}
			r.Broke, r.Aborted = nil, true
		}
		q.put(r)
	}
	return nil
}

// A Search is a search of a range of seeds.
type Search struct {
	Workers   Workers
	Seeds     Seeds
	KeepGoing bool     // continue after a seed has failed
	Journal   *Journal // if set, only the seeds that its part still lacks are searched
	Progress  io.Writer
}

// Run searches, and returns what was found. That includes the journal's earlier results.
func (s Search) Run(ctx context.Context) (*Tally, error) {
	var (
		p         part.Part
		earlier   map[int64]Result
		unwritten error
	)
	if s.Journal != nil {
		p, earlier = s.Journal.Part, s.Journal.Results
	}
	found, progress := NewTally(), NewProgress(s.Progress, int64(p.Share(s.Seeds.Len())))
	defer progress.End()
	for _, r := range earlier {
		found.AddRecorded(r)
	}
	err := Each(ctx, s.Workers, s.Seeds.Left(p, earlier), func(r Result) (more bool) {
		found.Add(r)
		progress.Show(found)
		if s.Journal != nil && unwritten == nil {
			unwritten = s.Journal.Append(r)
		}
		return unwritten == nil && (s.KeepGoing || !r.Failed())
	})
	found.Done()
	found.Unfinished = ctx.Err() != nil
	return found, cmp.Or(err, unwritten)
}
