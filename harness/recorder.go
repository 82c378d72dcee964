package harness

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/secret"
	"rift/internal/history/replication"
)

// flushInterval is how often records are handed to the operating system. If the harness crashes,
// it loses at most that much from the end of the history, and the rest can still be checked.
const flushInterval = 20 * time.Millisecond

// A Recorder writes the events of a run to its directory, stamped with the run's clock. It is safe
// for concurrent use.
type Recorder struct {
	now       func() time.Duration
	tap       func(history.Op) // may be nil
	tracker   lockedTracker
	history   *appender
	evidence  *appender
	views     *appender
	phases    *appender
	clocks    *appender
	metrics   *appender
	cluster   *appender
	exchanges *appender
	exits     *appender
	checks    *appender

	exchanged atomic.Int64 // bytes of requests and responses

	mu    sync.Mutex // orders history events: an event's index, time and place in the file agree
	index int
	line  []byte
	last  history.Op // the latest invocation of a client
	ok    int64      // events of that type

	stop    chan struct{}
	stopped chan struct{}
}

// NewRecorder creates the record files in a run directory. They must not exist yet. now returns the
// time since the start of the run; if it is nil, the run starts now.
func NewRecorder(dir string, now func() time.Duration) (*Recorder, error) {
	return newRecorder(dir, now, nil, nil)
}

// A directAppender is a Hosts on which it is cheapest to write each record at once.
type directAppender interface {
	Append(f *os.File, record []byte) error
}

// newRecorder is like NewRecorder. It collects records in memory only if direct is nil, and
// masks their secrets as it writes them.
func newRecorder(dir string, now func() time.Duration, direct directAppender, secrets *secret.Redactor) (*Recorder, error) {
	if now == nil {
		start := time.Now()
		now = func() time.Duration { return time.Since(start) }
	}
	r := &Recorder{now: now, stop: make(chan struct{}), stopped: make(chan struct{})}
	for name, to := range map[string]**appender{
		history.HistoryFile: &r.history, history.EvidenceFile: &r.evidence,
		history.ViewsFile: &r.views, history.PhasesFile: &r.phases,
		history.ClocksFile: &r.clocks, history.MetricsFile: &r.metrics,
		history.ClusterFile: &r.cluster, history.ExchangesFile: &r.exchanges,
		history.ExitsFile: &r.exits, history.ChecksFile: &r.checks,
	} {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_EXCL, 0o644)
		if err != nil {
			return nil, fmt.Errorf("open the run's files: %w", err)
		}
		*to = &appender{file: f, direct: direct, secrets: secrets}
	}
	if direct == nil {
		go r.flush()
	} else {
		close(r.stopped)
	}
	return r, nil
}

// Now returns the time since the start of the run.
func (r *Recorder) Now() time.Duration { return r.now() }

// Tap registers a function to call with every event of the history, in order. It must be set before
// anything is recorded, and the function must not record anything itself.
func (r *Recorder) Tap(tap func(history.Op)) { r.tap = tap }

// Append gives the event its index and its time, records it, and returns it.
func (r *Recorder) Append(op history.Op) history.Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	op.Index, op.Time = r.index, r.Now()
	r.index++
	if op.Type == history.Invoke && !op.Nemesis() {
		r.last = op
	}
	if op.Type == history.OK {
		r.ok++
	}
	r.line = append(op.AppendJSON(r.line[:0]), '\n')
	r.history.write(r.line)
	if r.tap != nil {
		r.tap(op)
	}
	r.tracker.with(func(t *replication.Tracker) { t.Op(op) })
	return op
}

// Acknowledged returns how many operations have succeeded.
func (r *Recorder) Acknowledged() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ok
}

// lastInvoked returns the latest invocation of a client; the zero Op before the first.
func (r *Recorder) lastInvoked() history.Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last
}

// Event records an event of a nemesis lane.
func (r *Recorder) Event(op history.Op) { r.Append(op) }

// maxExchanged bounds the requests and responses that a run keeps, in bytes.
const maxExchanged = 256 << 20

// exchange records what a client sent and received, until the run has maxExchanged of that.
func (r *Recorder) exchange(e history.Exchange) {
	size := 0
	for _, c := range e.Calls {
		size += len(c.Request) + len(c.Response)
	}
	if size > 0 && r.exchanged.Add(int64(size)) <= maxExchanged {
		r.exchanges.record(e)
	}
}

// Evidence records what a fault measured.
func (r *Recorder) Evidence(e history.Evidence) {
	r.evidence.record(e)
	r.tracker.with(func(t *replication.Tracker) { t.Evidence(e) })
}

// View records a node's view of the cluster.
func (r *Recorder) View(v history.View) {
	r.views.record(v)
	r.tracker.with(func(t *replication.Tracker) { t.View(v) })
}

// Phase records a phase that has ended.
func (r *Recorder) Phase(p history.Phase) { r.phases.record(p) }

// Clock records the offsets of a node's clocks.
func (r *Recorder) Clock(s history.ClockSample) { r.clocks.record(s) }

// Metric records a node's resource usage and its own metrics.
func (r *Recorder) Metric(s history.MetricSample) { r.metrics.record(s) }

// ClusterEvent timestamps and records something that Kubernetes did.
func (r *Recorder) ClusterEvent(e history.ClusterEvent) {
	e.Time = r.Now()
	r.cluster.record(e)
}

// Err returns the first write error.
func (r *Recorder) Err() error {
	for _, a := range r.files() {
		if err := a.err(); err != nil {
			return err
		}
	}
	return nil
}

func (r *Recorder) files() []*appender {
	return []*appender{r.history, r.evidence, r.views, r.phases, r.clocks, r.metrics, r.cluster, r.exchanges, r.exits, r.checks}
}

func (r *Recorder) flush() {
	defer close(r.stopped)
	tick := time.NewTicker(flushInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			for _, a := range r.files() {
				a.flush()
			}
		case <-r.stop:
			return
		}
	}
}

// Close writes what is left and closes the files.
func (r *Recorder) Close() error {
	close(r.stop)
	<-r.stopped
	for _, a := range r.files() {
		a.flush()
		a.close()
	}
	return r.Err()
}

// appender collects lines in memory, and appends them to a file when it is flushed. So writers do
// not wait for the disk.
type appender struct {
	mu      sync.Mutex
	pending []byte
	spare   []byte
	failed  error

	io      sync.Mutex // serialises flushes
	file    *os.File
	direct  directAppender // if not nil, it gets each line at once instead
	secrets *secret.Redactor
}

func (a *appender) write(line []byte) {
	if a.direct != nil {
		if err := a.direct.Append(a.file, a.secrets.Content(a.file.Name(), line)); err != nil {
			a.fail(err)
		}
		return
	}
	a.mu.Lock()
	a.pending = append(a.pending, line...)
	a.mu.Unlock()
}

func (a *appender) record(v any) {
	line, err := json.Marshal(v)
	if err != nil {
		a.fail(err)
		return
	}
	a.write(append(line, '\n'))
}

func (a *appender) flush() {
	a.io.Lock()
	defer a.io.Unlock()
	a.mu.Lock()
	out := a.pending
	a.pending = a.spare[:0]
	a.mu.Unlock()
	if len(out) > 0 {
		if _, err := a.file.Write(a.secrets.Content(a.file.Name(), out)); err != nil {
			a.fail(err)
		}
	}
	a.spare = out
}

func (a *appender) close() {
	if err := a.file.Close(); err != nil {
		a.fail(err)
	}
}

func (a *appender) fail(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed == nil {
		a.failed = fmt.Errorf("write %s: %w", a.file.Name(), err)
	}
}

func (a *appender) err() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failed
}
