// Package templates runs the commands of Antithesis test templates. A run picks one template. Its
// commands are operations of the history, and their prefixes say when they may run. See
// docs/guides/antithesis.md.
package templates

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/harness/internal/script"
	"rift/internal/base/sched"
	"rift/internal/base/secret"
)

const (
	pollInterval = 100 * time.Millisecond
	// commandGap is the least mean time between two commands of a worker. Each starts processes.
	commandGap = 500 * time.Millisecond
	// exitTime is how long a command may take once the faults have healed.
	exitTime = 5 * time.Minute
)

// A Script schedules the commands of one run.
type Script struct {
	script.Run
	local  string   // the directory of the templates; empty if they are in the images
	home   string   // the working directory of its commands
	env    []string // their variables
	output string   // the directory for the output of all commands
	// sdk is where local commands write their assertions. Those may have secrets, so on real nodes
	// it is outside the run directory.
	sdk     string
	secrets *secret.Redactor

	template template
	random   *rand.Rand // not for the workers
	drivers  sync.RWMutex
	workers  sync.WaitGroup
	stop     context.CancelFunc // kills the commands of the main phase

	mu sync.Mutex // guards the files of assertions
}

// New returns the script for the templates in a local directory, or in the nodes' images if that is
// empty. Local commands run in home, with env.
func New(r script.Run, local, home string, env []string) *Script {
	return &Script{Run: r, local: local, home: home, env: env, random: history.Rand(r.Test.Seed, "templates")}
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

// SetUp waits for the signal that the system is ready, picks a template, and runs one of its first
// commands.
func (s *Script) SetUp(ctx context.Context) (err error) {
	if s.output, err = filepath.Abs(filepath.Join(s.Dir, history.CommandsDir)); err == nil {
		err = os.MkdirAll(s.output, 0o755)
	}
	if s.sdk, s.secrets = s.output, secret.FromContext(ctx); err == nil && s.local != "" && s.Test.Cluster != history.Simulated {
		s.sdk, err = s.Scratch()
	}
	if err == nil && s.local != "" {
		err = os.WriteFile(filepath.Join(s.sdk, filepath.Base(stopFaultsPath)), []byte(stopFaults), 0o755)
	}
	if err != nil {
		return err
	}
	all, err := s.find(ctx)
	if err != nil {
		return err
	}
	if s.local == "" && !s.awaitSignal(ctx) {
		return errors.New("no node signalled setup_complete within `setup-time:`; see the nodes' logs")
	}
	s.template = pick(s.random, all)
	for _, c := range slices.Concat(all...) {
		if c.node != "" {
			s.Protect(c.node) // a fault there would look like a failed command
		}
	}
	firsts := s.template.only(first)
	if len(firsts) == 0 {
		return nil
	}
	c := pick(s.random, firsts)
	if result, exited := s.perform(ctx, s.NewProcess(), c); !exited {
		return fmt.Errorf("the command %s did not exit within `setup-time:`: %s", c.name(), result.Output)
	} else if result.Exit != 0 {
		return fmt.Errorf("the command %s exited with %d: %s", c.name(), result.Exit, result.Output)
	}
	return nil
}

func (s *Script) awaitSignal(ctx context.Context) bool {
	for {
		for _, n := range s.Nodes {
			if bytes.Contains(s.ReadSDK(n.Name, "*.jsonl"), []byte(`"antithesis_setup"`)) {
				return true
			}
		}
		if !sched.Sleep(ctx, pollInterval) {
			return false
		}
	}
}

// Main starts commands until over is closed. Those that are running then continue.
func (s *Script) Main(ctx context.Context, over <-chan struct{}) {
	ctx, s.stop = context.WithCancel(ctx)
	w := worker{Script: s, ctx: ctx, over: over, start: s.Now()}
	drivers, singletons := s.template.only(parallel, serial), s.template.only(singleton)
	switch {
	case s.Test.Ops != nil:
		for id := range s.Test.Concurrency {
			s.workers.Go(func() { w.listed(id) })
		}
	case len(singletons) > 0 && (len(drivers) == 0 || s.random.IntN(2) == 0):
		c := pick(s.random, singletons)
		s.workers.Go(func() { s.perform(ctx, s.NewProcess(), c) })
	case len(drivers) > 0:
		drivers = s.favor(drivers)
		for id := range s.Test.Concurrency {
			s.workers.Go(func() { w.repeat(id, drivers) })
		}
	}
	if checks := s.template.only(anytime); len(checks) > 0 && s.Test.Ops == nil {
		s.workers.Go(func() { w.repeat(-1, checks) })
	}
	for seen := make(map[string]int); !sched.WaitFor(ctx, over, pollInterval) && ctx.Err() == nil; {
		s.pauseFaults(seen)
	}
}

// favor returns the commands with random weights, so that each run has another mix.
func (s *Script) favor(commands template) (weighted template) {
	for _, c := range commands {
		weighted = append(weighted, slices.Repeat(template{c}, 1<<s.random.IntN(4))...)
	}
	return weighted
}

// pauseFaults grants the pauses that have been requested. seen has how many bytes of each node's
// file it has read before.
func (s *Script) pauseFaults(seen map[string]int) {
	grant := func(node string, requests []byte) {
		requests = requests[:bytes.LastIndexByte(requests, '\n')+1]
		for line := range strings.Lines(string(requests[min(seen[node], len(requests)):])) {
			if seconds, err := strconv.ParseFloat(strings.TrimSpace(line), 64); err == nil && seconds > 0 {
				s.PauseFaults(time.Duration(min(seconds, 24*time.Hour.Seconds()) * float64(time.Second)))
			}
		}
		seen[node] = len(requests)
	}
	if s.local != "" {
		requests, _ := os.ReadFile(filepath.Join(s.sdk, pausesFile)) // or there are none
		grant("", requests)
		return
	}
	for _, n := range s.Nodes {
		grant(n.Name, s.ReadSDK(n.Name, pausesFile))
	}
}

// Final ends the commands of the main phase, and runs one of the last commands. Before one that is
// to run eventually, it kills the others; otherwise it waits for them.
func (s *Script) Final(ctx context.Context, recovered bool) error {
	var last command
	if all := s.template.only(eventually, finally); len(all) > 0 && recovered {
		last = pick(history.Rand(s.Test.Seed, "templates/last"), all)
	}
	done := sched.Go(ctx, s.workers.Wait)
	finished := !recovered || last.is(eventually) || sched.WaitFor(ctx, done, exitTime)
	s.stop()
	<-done
	if !finished {
		return cmp.Or(ctx.Err(), fmt.Errorf("a command was still running %s after the faults had healed; see %s", exitTime, s.output))
	}
	if last.path != "" {
		limited, cancel := sched.WithTimeout(ctx, exitTime)
		defer cancel()
		if result, exited := s.perform(limited, s.NewProcess(), last); !exited && limited.Err() != nil {
			return fmt.Errorf("the command %s did not exit within %s; its output ends with: %s", last.name(), exitTime, result.Output)
		}
	}
	return s.keepAssertions("")
}

// A worker runs commands one after another.
type worker struct {
	*Script
	ctx     context.Context
	over    <-chan struct{}
	start   time.Duration // of the main phase
	process int
}

// repeat runs random commands until the main phase is over.
func (w worker) repeat(id int, commands template) {
	r, gap := history.Rand(w.Test.Seed, fmt.Sprint("templates/worker/", id)), commandGap
	if w.Test.Rate > 0 {
		gap = max(gap, time.Duration(float64(w.Test.Concurrency)/w.Test.Rate*float64(time.Second)))
	}
	w.process = w.NewProcess()
	for w.wait(time.Duration(r.ExpFloat64()*float64(gap))) && w.run(pick(r, commands)) {
	}
}

// listed runs the commands that the test lists for a client, as a shrunk run does.
func (w worker) listed(id int) {
	w.process = w.NewProcess()
	for _, op := range w.Test.Ops {
		at := slices.IndexFunc(w.template, func(c command) bool { return c.name() == op.F && !c.is(first, eventually, finally) })
		if op.Client == id && at >= 0 && !(w.wait(w.start+time.Duration(op.At)-w.Now()) && w.run(w.template[at])) {
			return
		}
	}
}

// wait waits for some time, and reports whether the main phase still lasts.
func (w *worker) wait(d time.Duration) bool {
	if d > 0 {
		sched.WaitFor(w.ctx, w.over, d)
	}
	return !sched.Closed(w.over) && w.ctx.Err() == nil
}

// run runs a command once its kind allows that. It returns false if the main phase is over by then.
func (w *worker) run(c command) bool {
	switch {
	case c.is(serial, singleton):
		w.drivers.Lock()
		defer w.drivers.Unlock()
	case c.is(parallel):
		w.drivers.RLock()
		defer w.drivers.RUnlock()
	}
	if !w.wait(0) {
		return false
	}
	if _, exited := w.perform(w.ctx, w.process, c); !exited {
		w.process = w.NewProcess()
	}
	return true
}
