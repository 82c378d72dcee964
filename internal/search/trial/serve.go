package trial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"syscall"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runner"
)

// A request asks a worker for a trial, or to cancel the one in progress.
type request struct {
	Trial
	Cancel               bool
	InMemory, ListsDisks bool   // see [runner.Runner.InMemory]
	Listed               bool   // the test has a list of operations, which JSON drops if it is empty
	Scratch              string // the directory for a run that is not kept
	Hosts                []string
	Namespace            history.Namespace
}

// A response reports the progress of a trial, or its end.
type response struct {
	Progress string `json:",omitempty"`
	Done     bool
	Dir      string
	Restored bool
	Report   checker.Report `json:",omitzero"`
	InMemory *Outcome       `json:",omitempty"`
	Error    *remoteError
}

// A remoteError is a worker's error, with the properties that decide how it is reported.
type remoteError struct {
	Message string
	Usage   bool
	Errno   syscall.Errno
}

func remote(err error) *remoteError {
	if err == nil {
		return nil
	}
	e := &remoteError{Message: err.Error(), Usage: usage.Is(err)}
	errors.As(err, &e.Errno)
	return e
}

func (e *remoteError) Error() string { return e.Message }
func (e *remoteError) Unwrap() error { return e.Errno }

// err returns the error as the worker had it. e may be nil.
func (e *remoteError) err() error {
	switch {
	case e == nil:
		return nil
	case e.Usage:
		return usage.Wrap(e)
	}
	return e
}

// Refuse responds to a worker's request with the error that keeps it from calling [Serve].
func Refuse(out io.Writer, err error) error {
	return json.NewEncoder(out).Encode(response{Done: true, Error: remote(err)})
}

// Serve is the loop of a worker. It runs the trials that are requested on in, on the cluster of r,
// until in or the context ends.
func Serve(ctx context.Context, in io.Reader, out io.Writer, r runner.Runner) error {
	s := server{runner: r.Quiet(), responses: json.NewEncoder(out), programs: make(map[string]*sim.Program)}
	defer s.close(context.WithoutCancel(ctx))
	for next := range readRequests(ctx, in) {
		made, err := Outcome{}, next.err
		if err == nil {
			made, err = s.run(next.ctx, next.request)
		}
		last := response{Done: true, Dir: made.Dir, Restored: made.Restored, Report: made.Report, Error: remote(err)}
		if next.InMemory && made.Run != nil {
			last.InMemory, last.Report, made.Run.Test = &made, checker.Report{}, history.Test{} // the pool has the test
		}
		if err := s.respond(last); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// A pending request has a context that the next request cancels.
type pending struct {
	request
	ctx    context.Context
	cancel context.CancelFunc
	err    error // of reading it
}

func readRequests(ctx context.Context, in io.Reader) <-chan pending {
	all := make(chan pending)
	go func() {
		defer close(all)
		var last pending
		for requests := json.NewDecoder(in); requests.More(); {
			var next pending
			if err := requests.Decode(&next.request); err != nil {
				all <- pending{err: fmt.Errorf("read a request: %w", err)}
				return
			}
			if last.cancel != nil {
				last.cancel()
			}
			if !next.Cancel {
				next.ctx, next.cancel = context.WithCancel(ctx)
				last = next
				all <- next
			}
		}
	}()
	return all
}

// snapshotLife is how long a worker keeps snapshots that it does not use, as after shrinking.
const snapshotLife = 2 * time.Minute

type server struct {
	runner    runner.Runner
	programs  map[string]*sim.Program // for WebAssembly nodes, by path
	snapshots native.Snapshots
	read      runner.ReadFiles

	mu        sync.Mutex
	responses *json.Encoder
}

func (s *server) respond(r response) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.responses.Encode(r)
}

func (s *server) run(ctx context.Context, t request) (Outcome, error) {
	if t.Listed && t.Test.Ops == nil {
		t.Test.Ops = []history.TimedOp{}
	}
	spec, err := t.Spec()
	if err != nil {
		return Outcome{}, err
	}
	r := s.runner
	r.Store, r.Hosts, r.Namespace, r.Known, r.Repeats, r.KeepLatest = t.Store, t.Hosts, t.Namespace, t.Known, t.Repeat.applies, true
	if !t.simulated() {
		r.OnStatus = func(status harness.Status) { _ = s.respond(response{Progress: status.Phase + " phase"}) } // the last response reports an error
		return r.Make(ctx, spec)
	}
	s.snapshots.FreeUnused(time.Now().Add(-snapshotLife))
	r.OnSimulated = func(t time.Duration) { _ = s.respond(response{Progress: fmt.Sprintf("%.1fs simulated", t.Seconds())}) } // likewise
	r.Snapshots, r.HasSiblings, r.Confirms, r.UsualWork = &s.snapshots, t.HasSiblings || t.Scratch != "" && !t.Alone, t.Confirm, t.UsualWork
	if r.Read = &s.read; t.InMemory {
		return r.InMemory(ctx, spec, t.ListsDisks)
	}
	program := s.programs[spec.Program]
	if program == nil {
		if program, err = runner.LoadProgram(ctx, spec.Test.Engine, spec.Program); err != nil {
			return Outcome{}, err
		}
		s.programs[spec.Program] = program
	}
	world := sim.Spec{Program: program, Dir: t.Scratch}
	if t.EndEarly {
		world.Early = runner.EarlyEnd(spec)
	}
	if of := t.Repeat.Of; of.Dir != "" {
		return r.Confirm(ctx, spec, Outcome{Dir: of.Dir, Restored: of.Restored})
	}
	if r.ConfirmsLater = t.Repeat.Later; t.Scratch == "" {
		return r.Simulate(ctx, spec, program, world.Early)
	}
	report, err := r.Try(ctx, spec, world)
	return Outcome{Report: report}, err
}

func (s *server) close(ctx context.Context) {
	s.snapshots.Close()
	for _, program := range s.programs {
		program.Close(ctx)
	}
}
