package harness

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/history/padding"
)

// ErrMismatch is the definite failure of a compare-and-swap whose comparison did not hold. Unlike
// other failures it reveals something about the state, so its text is part of the history format,
// and checkers rely on it.
var ErrMismatch = fmt.Errorf("mismatch: the comparison did not hold (%w)", ErrDidNotHappen)

// A worker backs off after an operation that was refused: its node is down or has no leader, and
// fast failures would flood the history. The delay doubles with each failure.
const (
	minBackOff = 5 * time.Millisecond
	maxBackOff = 160 * time.Millisecond
)

// A driver runs concurrent workers that perform the operations of a generator. One driver serves
// all phases of a run, so that process numbers are never reused.
type driver struct {
	nodes     []Node
	opTimeout time.Duration
	open      func(ctx context.Context, n Node) (Client, error)
	record    func(op history.Op) history.Op
	now       func() time.Duration
	exchange  func(history.Exchange) // may be nil
	secrets   *secret.Redactor       // nil if there are none
	final     *finalProgress         // nil before the final phase
	counts    Counts
	requests  *requestCounts // may be nil
	keys      keySet
	// performs a history.BackupFunction in place of the client; may be nil
	backUp func(ctx context.Context, op history.Op) (json.RawMessage, error)
	// is called when an operation has succeeded, with the time of its invocation; may be nil
	served func(ctx context.Context, invoked time.Duration)

	binder   binder // may be nil
	throttle throttle

	nextProcess atomic.Int64
	succeeded   atomic.Int64           // see lastSuccess
	padded      atomic.Bool            // whether the store may hold values of package padding
	source      atomic.Pointer[source] // of the latest phase
	functions   sync.Map               // whether each that was invoked has succeeded
}

// A binder is a system whose operations may take arguments from earlier ones.
type binder interface {
	// Bind returns an operation with such arguments filled in, or false if there are none yet.
	Bind(op gen.Op) (gen.Op, bool)
}

// lastSuccess returns when the latest operation that succeeded was invoked.
func (d *driver) lastSuccess() time.Duration { return time.Duration(d.succeeded.Load()) }

// lacksFunction reports whether some function was invoked, but has never succeeded.
func (d *driver) lacksFunction() (lacks bool) {
	d.functions.Range(func(_, succeeded any) bool {
		lacks = succeeded == false
		return !lacks
	})
	return lacks
}

// pendingSince reports whether an operation that was invoked before a time is still pending.
func (d *driver) pendingSince(t time.Duration) bool {
	s := d.source.Load()
	for i := 0; s != nil && i < len(s.invoked); i++ {
		if at := s.invoked[i].Load(); at != 0 && time.Duration(at) < t {
			return true
		}
	}
	return false
}

// Counts holds the number of operations so far, by outcome. It may be read during the run.
type Counts struct {
	OK, Fail, Info atomic.Int64
}

// Completed returns the number of completed operations, whatever their outcome.
func (c *Counts) Completed() int64 { return c.OK.Load() + c.Fail.Load() + c.Info.Load() }

// keySet remembers the keys that were used, in the order of first use. The source's lock guards it.
type keySet struct {
	seen map[string]bool
	list []string
}

func (k *keySet) add(key string) {
	if key == "" || k.seen[key] {
		return
	}
	if k.seen == nil {
		k.seen = make(map[string]bool)
	}
	k.seen[key] = true
	k.list = append(k.list, key)
}

// source hands a phase's operations to its workers.
type source struct {
	mu      sync.Mutex
	changed chan struct{} // closed when an operation ends or a worker is done; nil if nobody waits
	g       gen.Generator
	workers int
	busy    int
	start   time.Duration // of the phase, on the run's clock
	// worker -> when its pending operation was invoked, or 0; needs no lock
	invoked []atomic.Int64
}

// notify wakes the workers that wait for the generator. The source is locked.
func (s *source) notify() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// wait waits for notify, or until the context ends. It unlocks the source meanwhile.
func (s *source) wait(ctx context.Context) {
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	changed := s.changed
	s.mu.Unlock()
	defer s.mu.Lock()
	sched.Wait(ctx, changed)
}

// drive runs one phase. It returns when the generator is done for all workers, or when the context
// has ended and the pending operations have been recorded as indeterminate.
func (d *driver) drive(ctx context.Context, g gen.Generator, workers int) {
	d.driveSince(ctx, d.now(), g, workers)
}

// driveSince is drive for a phase whose times are counted from another moment than its beginning.
// It returns what is left of the generator, for a later phase that continues with it.
func (d *driver) driveSince(ctx context.Context, start time.Duration, g gen.Generator, workers int) gen.Generator {
	s := &source{g: g, workers: workers, start: start, invoked: make([]atomic.Int64, workers)}
	d.source.Store(s)
	_ = sched.Each(ctx, workers, func(id int) error { // outcomes are in the history
		d.work(ctx, s, id)
		return nil
	})
	return s.g
}

// resume is driveSince for a generator that an earlier phase has left.
func (d *driver) resume(ctx context.Context, start time.Duration, g gen.Generator, workers int) gen.Generator {
	for id := range workers {
		g = gen.Observe(g, id, history.Info)
	}
	return d.driveSince(ctx, start, g, workers)
}

// worker is one connection's state.
type worker struct {
	id      int
	node    Node
	process int
	client  Client
	backOff time.Duration
}

func (d *driver) work(ctx context.Context, s *source, id int) {
	w := &worker{id: id, node: d.nodes[id%len(d.nodes)], process: int(d.nextProcess.Add(1) - 1)}
	defer func() {
		if w.client != nil {
			w.client.Close()
		}
	}()
	for {
		d.throttle.await(ctx, d.now())
		step, ok := d.next(ctx, s, w)
		if !ok {
			return
		}
		if resumed, _ := d.throttle.stopped(); resumed != nil && !sched.Wait(ctx, resumed) {
			return
		}
		if d.final != nil && !sched.Sleep(ctx, d.final.delay(step.Op)) {
			return
		}
		invoked := d.now()
		s.invoked[id].Store(int64(invoked))
		ended := d.invoke(ctx, w, step.Op)
		s.invoked[id].Store(0)
		refuses := d.final != nil && d.final.ended(step.Op, w.node.Name, ended, period{invoked, d.now()})
		s.mu.Lock()
		s.busy--
		s.g = gen.Observe(s.g, id, ended)
		s.notify()
		s.mu.Unlock()
		if refuses || !sched.Sleep(ctx, w.backOff) {
			return
		}
	}
}

// next gets the worker's next operation and waits for its time.
func (d *driver) next(ctx context.Context, s *source, w *worker) (gen.Step, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ctx.Err() == nil {
		var step gen.Step
		now := d.now() - s.start
		step, s.g = s.g.Next(gen.Context{Worker: w.id, Workers: s.workers, Nodes: len(d.nodes), Time: now, Busy: s.busy})
		switch step.Status {
		case gen.Done:
			s.notify() // others may be waiting only for this
			return step, false
		case gen.Wait:
			s.wait(ctx)
			continue
		}
		s.busy++
		d.keys.add(step.Op.Key)
		if wait := step.At - now; wait > 0 {
			s.mu.Unlock()
			inTime := sched.Sleep(ctx, wait)
			s.mu.Lock()
			return step, inTime
		}
		return step, true
	}
	return gen.Step{}, false
}

// invoke performs one operation, and records its invocation and its completion.
func (d *driver) invoke(ctx context.Context, w *worker, op gen.Op) history.Type {
	if d.binder != nil {
		var bound bool
		if op, bound = d.binder.Bind(op); !bound {
			return history.Fail
		}
	}
	event := d.record(history.Op{
		Process: w.process, Type: history.Invoke, F: op.F, Key: op.Key, Value: op.Value, Node: w.node.Name,
	})
	ctx, log := exchange.With(ctx, d.secrets)
	output, err := d.call(ctx, w, event)
	if d.exchange != nil {
		d.exchange(history.Exchange{Op: event.Index, Calls: log.Calls()})
	}
	event.Node = cmp.Or(log.Node(), event.Node)
	if d.requests != nil {
		d.requests.note(event.Node, err == nil || errors.Is(err, ErrMismatch))
	}
	if succeeded, _ := d.functions.LoadOrStore(event.F, err == nil); err == nil && succeeded == false {
		d.functions.Store(event.F, true)
	}
	switch {
	case err == nil:
		event.Type, event.Value = history.OK, output
		d.counts.OK.Add(1)
		d.succeeded.Store(int64(event.Time))
		if d.served != nil {
			d.served(ctx, event.Time)
		}
		w.backOff = 0
	case errors.Is(err, ErrDidNotHappen):
		event.Type, event.Error = history.Fail, err.Error()
		if output != nil {
			event.Value = output
		}
		d.counts.Fail.Add(1)
		if errors.Is(err, ErrMismatch) {
			w.backOff = 0
		} else {
			w.backOff = min(max(2*w.backOff, minBackOff), maxBackOff)
		}
	default:
		event.Type, event.Error = history.Info, err.Error()
		d.counts.Info.Add(1)
	}
	event.Error = d.secrets.Text(event.Error)
	ended := event.Type
	d.record(event)
	if ended == history.Info {
		d.retire(w)
	}
	return ended
}

// call makes one attempt, on the worker's connection.
func (d *driver) call(ctx context.Context, w *worker, op history.Op) (json.RawMessage, error) {
	if op.F == history.BackupFunction && d.backUp != nil {
		ctx, cancel := sched.WithTimeout(ctx, max(d.opTimeout, backupTime))
		defer cancel()
		return d.backUp(ctx, op)
	}
	ctx, cancel := sched.WithTimeout(ctx, d.opTimeout)
	defer cancel()
	if w.client == nil {
		client, err := d.open(ctx, w.node)
		if err != nil {
			return nil, fmt.Errorf("open a connection to %s: %w (%w)", w.node.Name, err, ErrDidNotHappen)
		}
		w.client = client
	}
	if expanded, found := padding.Expand(op.Value); found {
		op.Value = expanded
		d.padded.Store(true)
	}
	output, err := invokeInTime(ctx, w.client, op)
	if d.padded.Load() {
		output = padding.Contract(output)
	}
	return output, err
}

// grace is how long after its context's end a call may take to return before it is abandoned.
const grace = time.Second

// invokeInTime makes a call, and abandons it if the client does not return soon after its context
// has ended: one client that hangs must not hang the run. The response must be JSON on one
// line, like the rest of the history.
func invokeInTime(ctx context.Context, c Client, op history.Op) (json.RawMessage, error) {
	var value json.RawMessage
	var err error
	returned := sched.Go(ctx, func() { value, err = c.Invoke(ctx, op) })
	if !sched.Wait(ctx, returned) && !sched.WaitFor(context.WithoutCancel(ctx), returned, grace) {
		return nil, fmt.Errorf("the client did not return, and was abandoned: %w", ctx.Err())
	}
	return oneLine(value, err)
}

// oneLine checks that a response is JSON, and puts it on one line.
func oneLine(value json.RawMessage, err error) (json.RawMessage, error) {
	if value != nil && !json.Valid(value) {
		return nil, fmt.Errorf("the client's response is not valid JSON: %.100q", value)
	}
	if bytes.ContainsAny(value, "\r\n") {
		var line bytes.Buffer
		_ = json.Compact(&line, value) // it is valid
		value = line.Bytes()
	}
	return value, err
}

// retire ends the worker's process, whose last operation may still take effect, and gives the
// worker a new process and connection.
func (d *driver) retire(w *worker) {
	if w.client != nil {
		w.client.Close()
		w.client = nil
	}
	w.process = int(d.nextProcess.Add(1) - 1)
}
