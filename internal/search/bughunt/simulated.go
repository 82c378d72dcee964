package bughunt

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/harness"
	"rift/internal/base/build"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// startsApart is the distance between the starting seeds of a hunt.
const startsApart = 1000

// MaxTries is the maximum number of seeds to try from one starting seed.
const MaxTries = startsApart

// ErrFile means that a hunt's results file cannot be opened, or has other content.
var ErrFile = errors.New("cannot append to the results file")

// Hunt looks for planted bugs in the simulation. From each of several starting seeds, it tries
// consecutive seeds until a run fails.
type Hunt struct {
	Bugs      []harness.Bug
	Schedules []string      // goroutine schedulers; each gets its own attempt
	Starts    int           // number of starting points: the seeds 1, 1001, 2001, ...
	Tries     int64         // max seeds from one starting point
	Length    time.Duration // of each run's main phase
	File      string        // records attempts, so that a hunt can resume; may be empty
	Pool      *trial.Pool   // each of its jobs makes one attempt at a time
	// Search returns the search for a bug with a schedule and some seeds, without its pool.
	Search func(b harness.Bug, schedule string, seeds part.Seeds) (*soak.Soak, error)
}

// Attempt is the search for one bug from one starting seed. A hunt's file has one per line.
type Attempt struct {
	Bug, Schedule string
	Start         int64
	Length        time.Duration // of each run's main phase
	Version       string        // of rift
	Seeds         int           // tried
	Virtual, Wall time.Duration // until the failure was known
	Found         *Failure      // nil: no seed failed
}

// A Failure is a seed with a violation.
type Failure struct {
	Seed  int64
	Broke []string // the causes
}

// same reports whether two attempts are the same search.
func (a Attempt) same(b Attempt) bool {
	return a.Bug == b.Bug && a.Schedule == b.Schedule && a.Start == b.Start && a.Length == b.Length && a.Version == b.Version
}

// attempts lists all attempts of the hunt: every bug from the first starting point, then every one
// from the second, and so on.
func (h *Hunt) attempts() (all []Attempt) {
	for i := range h.Starts {
		for _, b := range h.Bugs {
			for _, schedule := range h.Schedules {
				if runspec.NotSimulated(b) == "" {
					all = append(all, Attempt{
						Bug: b.Name, Schedule: schedule, Start: int64(1 + i*startsApart), Length: h.Length, Version: build.Version(),
					})
				}
			}
		}
	}
	return all
}

// Run performs the attempts that are not yet in the hunt's file. It returns all finished attempts,
// even if the context is cancelled.
func (h *Hunt) Run(ctx context.Context) ([]Attempt, error) {
	done, file, err := openAttempts(h.File)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	todo := slices.DeleteFunc(h.attempts(), func(a Attempt) bool { return slices.ContainsFunc(done, a.same) })
	left := len(todo)
	h.Pool.Show(func() string { return fmt.Sprint(left, " searches left") })
	all, running := errgroup.WithContext(ctx)
	all.SetLimit(h.Pool.Jobs)
	for _, a := range todo {
		all.Go(func() (err error) {
			if err := h.attempt(running, &a); err != nil {
				return fmt.Errorf("search for %s: %w", a.Bug, err)
			}
			if running.Err() == nil || a.Found != nil { // an interrupted attempt is inconclusive
				h.Pool.Print(func() {
					done, left = append(done, a), left-1
					fmt.Fprintf(h.Pool.Err, "%s; %d searches left\n", a, left)
					err = json.NewEncoder(file).Encode(a)
				})
			}
			return err
		})
	}
	err = all.Wait()
	return done, err
}

// openAttempts reads a hunt's file, if it exists, and opens it for appending. If name is empty,
// nothing is saved.
func openAttempts(name string) (done []Attempt, keep *os.File, err error) {
	name = cmp.Or(name, os.DevNull)
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	for in, line := bufio.NewScanner(strings.NewReader(string(text))), 1; in.Scan(); line++ {
		var c Attempt
		if err := json.Unmarshal(in.Bytes(), &c); err != nil {
			return nil, nil, fmt.Errorf("%w: %s: line %d: %w", ErrFile, name, line, err)
		}
		done = append(done, c)
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	return done, f, nil
}

// String describes a finished attempt in a line.
func (a Attempt) String() string {
	outcome := fmt.Sprintf("not found in %d seeds", a.Seeds)
	if a.Found != nil {
		outcome = fmt.Sprintf("seed %d: %s", a.Found.Seed, strings.Join(a.Found.Broke, ", "))
	}
	return fmt.Sprintf("%s (%s) from %d: %s, %.0f s", a.Bug, a.Schedule, a.Start, outcome, a.Wall.Seconds())
}

// attempt tries seeds, one after the other, until one fails.
func (h *Hunt) attempt(ctx context.Context, c *Attempt) error {
	if ctx.Err() != nil {
		return nil
	}
	b := h.Bugs[slices.IndexFunc(h.Bugs, func(b harness.Bug) bool { return b.Name == c.Bug })]
	search, err := h.Search(b, c.Schedule, part.Seeds{First: c.Start, Last: c.Start + h.Tries - 1})
	if err != nil {
		return err
	}
	search.Pool = h.Pool.Share()
	if err := search.Work(ctx); err != nil {
		return err
	}
	done := search.Record
	for _, r := range done.Runs {
		c.Seeds, c.Virtual, c.Wall = c.Seeds+1, c.Virtual+time.Duration(r.Length), c.Wall+time.Duration(r.Took)
		if r.Outcome == ledger.OutcomeInvalid {
			c.Found = &Failure{Seed: r.Seed}
			for _, f := range r.Failures {
				c.Found.Broke = append(c.Found.Broke, f.Symptom.String())
			}
		}
	}
	if done.State == ledger.Failed {
		return errors.New(done.Runs[len(done.Runs)-1].Reason)
	}
	return nil
}
