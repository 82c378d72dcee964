package bughunt

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness"
	"rift/internal/base/build"
	"rift/internal/harness/runspec"
	"rift/reports"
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
	System    string
	Bugs      []harness.Bug // of the system
	Schedules []string      // goroutine schedulers; each gets its own attempt
	Starts    int           // number of starting points: the seeds 1, 1001, 2001, ...
	Tries     int64         // max seeds from one starting point
	Length    time.Duration // of each run's main phase
	Jobs      int           // parallel attempts
	File      string        // records attempts, so that a hunt can resume; may be empty
	Store     string        // results directory for failing runs
	Args      []string      // extra arguments for `rift sim`
	Progress  io.Writer
	// Search runs `rift sim` with the flags of a search, and returns its record.
	Search func(ctx context.Context, args []string) (*reports.Soak, error)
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
	plans, err := os.MkdirTemp("", "rift-plans-")
	if err != nil {
		return nil, fmt.Errorf("create a directory for plans: %w", err)
	}
	defer os.RemoveAll(plans)
	todo := slices.DeleteFunc(h.attempts(), func(a Attempt) bool { return slices.ContainsFunc(done, a.same) })
	w := &hunters{Hunt: h, plans: plans, todo: todo, done: done, file: json.NewEncoder(file)}
	failed := make([]error, h.Jobs)
	var working sync.WaitGroup
	for i := range failed {
		working.Go(func() { failed[i] = w.work(ctx) })
	}
	working.Wait()
	return w.done, errors.Join(failed...)
}

// openAttempts reads a hunt's file, if it exists, and opens it for appending. If name is empty,
// nothing is saved.
func openAttempts(name string) (done []Attempt, keep io.WriteCloser, err error) {
	if name == "" {
		return nil, discard{io.Discard}, nil
	}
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

type discard struct{ io.Writer }

// Close does nothing.
func (discard) Close() error { return nil }

// hunters are the workers of a hunt, and what they share.
type hunters struct {
	*Hunt
	plans string // directory for the bugs' plans

	mu   sync.Mutex
	todo []Attempt
	done []Attempt
	file *json.Encoder
}

func (h *hunters) next() (c Attempt, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.todo) == 0 {
		return c, false
	}
	c, h.todo = h.todo[0], h.todo[1:]
	return c, true
}

// work performs attempts until none is left or the context is cancelled.
func (h *hunters) work(ctx context.Context) error {
	for ctx.Err() == nil {
		c, ok := h.next()
		if !ok {
			break
		}
		if err := h.attempt(ctx, &c); err != nil {
			return fmt.Errorf("search for %s: %w", c.Bug, err)
		}
		if ctx.Err() != nil && c.Found == nil { // an interrupted attempt is inconclusive
			break
		}
		if err := h.finished(c); err != nil {
			return err
		}
	}
	return nil
}

// searchArgs returns the flags of a search for a bug, without its seeds.
func (h *hunters) searchArgs(bug, schedule string) ([]string, error) {
	b := h.Bugs[slices.IndexFunc(h.Bugs, func(b harness.Bug) bool { return b.Name == bug })]
	args := []string{
		"--jobs", "1", "--store", h.Store, "--system", h.System, "--name", b.Name, "--bug", b.Name, "--workload", b.Workload,
		"--time", h.Length.String(), "--schedule", schedule,
	}
	for _, name := range slices.Sorted(maps.Keys(b.Options)) {
		args = append(args, "--set", name+"="+b.Options[name])
	}
	if b.Plan == "" {
		return append(append(args, "--nemesis", strings.Join(b.Nemesis, ",")), h.Args...), nil
	}
	plan := filepath.Join(h.plans, b.Name+".plan")
	if err := os.WriteFile(plan, []byte(b.Plan), 0o600); err != nil {
		return nil, fmt.Errorf("write the plan for %s: %w", b.Name, err)
	}
	return append(append(args, "--plan", plan), h.Args...), nil
}

func (h *hunters) finished(c Attempt) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.done = append(h.done, c)
	outcome := fmt.Sprintf("not found in %d seeds", c.Seeds)
	if c.Found != nil {
		outcome = fmt.Sprintf("seed %d: %s", c.Found.Seed, strings.Join(c.Found.Broke, ", "))
	}
	fmt.Fprintf(h.Progress, "%s (%s) from %d: %s, %.0f s; %d searches left\n", c.Bug, c.Schedule, c.Start, outcome, c.Wall.Seconds(), len(h.todo))
	if err := h.file.Encode(c); err != nil {
		return fmt.Errorf("save the results: %w", err)
	}
	return nil
}

// attempt tries seeds, one after the other, until one fails.
func (h *hunters) attempt(ctx context.Context, c *Attempt) error {
	args, err := h.searchArgs(c.Bug, c.Schedule)
	if err != nil {
		return err
	}
	record, err := h.Search(ctx, append(args, "--seeds", fmt.Sprintf("%d..%d", c.Start, c.Start+h.Tries-1)))
	if err != nil {
		return err
	}
	for _, r := range record.Runs {
		c.Seeds, c.Virtual, c.Wall = c.Seeds+1, c.Virtual+time.Duration(r.Length), c.Wall+time.Duration(r.Took)
		if r.Outcome == reports.OutcomeInvalid {
			c.Found = &Failure{r.Seed, strings.Split(r.Alike, reports.CauseSeparator)}
		}
	}
	if record.State == reports.SoakFailed {
		return errors.New(record.Runs[len(record.Runs)-1].Reason)
	}
	return nil
}
