package web

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/reports/store"
)

// How often a run in progress is checked. The pause is at least checkEvery, and checkShare times as
// long as the last check took, so that checking does not starve the run.
const (
	checkEvery = 2 * time.Second
	checkShare = 5
)

// forgetAfter is how long a run may go unviewed before it is no longer watched.
const forgetAfter = time.Minute

// watches tracks the runs in progress that are being viewed. It reads files only on request, so
// other runs cost nothing.
type watches struct {
	ctx      context.Context // checking stops when it ends
	server   *Server
	checking sync.WaitGroup
	mu       sync.Mutex
	runs     map[string]*watch // by store.Run.Dir
}

// watch is one run in progress, with what was read of its files so far.
type watch struct {
	mu      sync.Mutex
	looked  time.Time
	test    history.Test
	files   []*tail
	decode  history.Decoder
	damaged bool // a line could not be read, so what follows proves nothing

	ops     history.History
	invoked map[int]time.Duration // by process
	counts  [history.Info + 1]int
	seconds []second
	faults  []history.Evidence      // faults that are active now
	periods []faultPeriod           // of all faults so far
	views   map[string]history.View // by node
	phases  []history.Phase         // phases that have ended
	early   func(context.Context, history.History) checker.Result
	checked checkProgress
}

// second is what happened in one second of the run.
type second struct {
	count    [history.Info + 1]int
	took     []time.Duration // latencies of successes; nil after the second is over
	p50, p99 time.Duration
}

// faultPeriod is a time in which a fault was active.
type faultPeriod struct {
	fault    int
	what     string
	from, to time.Duration // history.Never while it is active
}

// checkProgress is the progress of the fast checkers.
type checkProgress struct {
	busy   bool
	next   time.Time
	events int // how many were checked
	result checker.Result
}

func (w *watches) start(ctx context.Context, s *Server) {
	w.ctx, w.server, w.runs = ctx, s, make(map[string]*watch)
}

// follow returns the watch of a run, with its files read up to this moment.
func (w *watches) follow(run store.Run) *watch {
	w.mu.Lock()
	now := time.Now()
	maps.DeleteFunc(w.runs, func(_ string, old *watch) bool { return now.Sub(old.looked) > forgetAfter })
	one := w.runs[run.Dir]
	if one == nil {
		one = newWatch(w.server.Store.Path(run.Dir))
		if w.server.Early != nil {
			one.early = w.server.Early(one.test)
		}
		w.runs[run.Dir] = one
	}
	one.looked = now
	w.mu.Unlock()
	one.mu.Lock()
	defer one.mu.Unlock()
	for _, file := range one.files {
		file.next()
	}
	w.check(one, now)
	return one
}

func newWatch(dir string) *watch {
	w := &watch{
		test: history.LoadRecords(dir).Test, invoked: make(map[int]time.Duration), views: make(map[string]history.View),
	}
	w.files = []*tail{
		{path: filepath.Join(dir, history.HistoryFile), take: w.event},
		{path: filepath.Join(dir, history.EvidenceFile), take: parsed(w.fault)},
		{path: filepath.Join(dir, history.ViewsFile), take: parsed(func(v history.View) { w.views[v.Node] = v })},
		{path: filepath.Join(dir, history.PhasesFile), take: parsed(func(p history.Phase) { w.phases = append(w.phases, p) })},
	}
	return w
}

// parsed returns a function that decodes a line and passes the value to take. It skips damaged
// lines, which `rift check` will report.
func parsed[T any](take func(T)) func([]byte) {
	return func(line []byte) {
		var v T
		if json.Unmarshal(line, &v) == nil {
			take(v)
		}
	}
}

// event adds one event of the history.
func (w *watch) event(line []byte) {
	op, err := w.decode.Decode(line)
	if err != nil || w.damaged {
		w.damaged = true
		return
	}
	w.ops = append(w.ops, op)
	if op.Nemesis() {
		return
	}
	at := int(op.Time / time.Second)
	for len(w.seconds) <= at {
		if n := len(w.seconds); n > 0 {
			w.seconds[n-1].close()
		}
		w.seconds = append(w.seconds, second{})
	}
	s := &w.seconds[len(w.seconds)-1]
	w.counts[op.Type]++
	s.count[op.Type]++
	switch op.Type {
	case history.Invoke:
		w.invoked[op.Process] = op.Time
	case history.OK:
		s.took = append(s.took, op.Time-w.invoked[op.Process])
	}
}

// close ends a second. It reduces the latencies to two quantiles.
func (s *second) close() {
	if n := len(s.took); n > 0 {
		slices.Sort(s.took)
		s.p50, s.p99 = s.took[n/2], s.took[n*99/100]
	}
	s.took = nil
}

// fault adds the evidence of a fault.
func (w *watch) fault(e history.Evidence) {
	switch {
	case e.Error != "" || e.Skipped && e.Step != history.StepHeal:
	case e.Step == history.StepInject:
		w.faults = append(w.faults, e)
		w.periods = append(w.periods, faultPeriod{e.Fault, strings.TrimSpace(e.Kind + " " + strings.Join(e.Nodes, ", ")), e.Time, history.Never})
	case e.Step == history.StepHeal:
		w.faults = slices.DeleteFunc(w.faults, func(on history.Evidence) bool { return on.Fault == e.Fault })
		for i := range w.periods {
			if w.periods[i].fault == e.Fault {
				w.periods[i].to = min(w.periods[i].to, e.Time)
			}
		}
	}
}

// check starts the fast checkers on the history so far, if they are due.
func (w *watches) check(one *watch, now time.Time) {
	j := &one.checked
	if one.early == nil || j.busy || now.Before(j.next) || len(one.ops) == j.events || w.ctx.Err() != nil || j.result.Verdict == checker.Invalid {
		return
	}
	j.busy = true
	ops := one.ops[:len(one.ops):len(one.ops)]
	w.checking.Go(func() {
		began := time.Now()
		result := one.early(w.ctx, ops)
		took := time.Since(began)
		one.mu.Lock()
		defer one.mu.Unlock()
		one.checked = checkProgress{events: len(ops), result: result, next: time.Now().Add(max(checkEvery, checkShare*took))}
	})
}

// leader returns the node that claims to lead in the highest term, or "" if none does.
func (w *watch) leader() string {
	var leading []history.View
	for _, v := range w.views {
		if v.State == "leader" {
			leading = append(leading, v)
		}
	}
	if len(leading) == 0 {
		return ""
	}
	return slices.MaxFunc(leading, func(a, b history.View) int { return cmp.Compare(a.Term, b.Term) }).Node
}

// tail reads the lines of a growing file, from the beginning.
type tail struct {
	path string
	take func(line []byte)
	at   int64 // the offset after the last complete line that was read
}

// next calls take for each new line. An incomplete line is left for the next call. The file need
// not exist yet. After an error, the next call tries again.
func (t *tail) next() {
	f, err := os.Open(t.path)
	if err != nil {
		return
	}
	defer f.Close()
	in := bufio.NewReaderSize(io.NewSectionReader(f, t.at, math.MaxInt64), 1<<16)
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return
		}
		t.at += int64(len(line))
		if line = bytes.TrimSpace(line); len(line) > 0 {
			t.take(line)
		}
	}
}
