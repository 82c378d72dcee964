package workloads

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// world is a store and its clients, in one goroutine: every operation takes effect at one instant
// between its invocation and its completion, unless the store has a bug.
type world struct {
	r        *rand.Rand
	load     string // the workload's name
	bug      string
	lists    bool                     // transactions read lists
	now, old map[string][]string      // the values of each key; old is as they were some time ago
	ends     map[string]time.Duration // when keys go
	waited   time.Duration            // until operations were due
	effects  int
	past     []event     // what the store has told of each change of a key
	heard    map[int]int // process -> up to which revision it has watched
	log      changeLog
	backups  []map[string]json.RawMessage // by number
	h        history.History
	next     int // process

	beforeEffect func() // may be nil
}

// call is what one worker is about.
type call struct {
	process int
	open    bool
	applied bool
	event   history.Op
}

// mishaps is the share of operations that end indeterminate, half of them after they took effect.
const mishaps = 0.02

// drive carries out what a generator gives, until that many operations have ended or the generator
// is done.
func (w *world) drive(g gen.Generator, workers, operations int) {
	calls := make([]call, workers)
	for i := range calls {
		calls[i].process = w.next
		w.next++
	}
	busy, idle, start := 0, 0, w.time()
	for operations > 0 && idle < 1000 {
		i := w.r.IntN(workers)
		c := &calls[i]
		switch {
		case !c.open:
			var s gen.Step
			s, g = g.Next(gen.Context{Worker: i, Workers: workers, Nodes: params.Nodes, Busy: busy, Time: w.time() - start})
			idle++
			if s.Status != gen.Ready {
				continue
			}
			idle = 0
			w.waited += max(0, start+s.At-w.time())
			busy++
			c.open, c.applied = true, false
			c.event = history.Op{Process: c.process, Type: history.Invoke, F: s.Op.F, Key: s.Op.Key, Value: s.Op.Value, Node: fmt.Sprintf("n%d", i%5+1)}
			w.record(c.event)
		case !c.applied:
			c.applied = true
			w.effect(c)
		default:
			c.open = false
			busy--
			operations--
			w.record(c.event)
			g = gen.Observe(g, i, c.event.Type)
			if c.event.Type == history.Info {
				c.process = w.next
				w.next++
			}
		}
	}
}

func (w *world) record(o history.Op) {
	o.Index, o.Time = len(w.h), w.time()
	w.h = append(w.h, o)
}

// time is what the clients' clock shows: it goes with what they do.
func (w *world) time() time.Duration { return w.waited + time.Duration(len(w.h))*10*time.Millisecond }

// effect carries the operation out, or not.
func (w *world) effect(c *call) {
	const lag = 300 // effects, between old and now
	if w.beforeEffect != nil {
		w.beforeEffect()
	}
	if w.effects++; w.old == nil || w.effects%lag == 0 {
		w.old = maps.Clone(w.now)
	}
	mishap := w.r.Float64() < mishaps && c.event.F != "drain" // its values would be unaccounted for
	if mishap && w.r.IntN(2) == 0 {
		c.event.Type, c.event.Error = history.Info, "timeout"
		return
	}
	value, err := w.carryOut(c.event)
	c.event.Type, c.event.Value = history.OK, value
	switch {
	case err != "":
		c.event.Type, c.event.Error = history.Fail, err
	case mishap:
		c.event.Type, c.event.Error = history.Info, "timeout"
	}
}

// run makes a whole run of a workload on a store with a bug, or none, and judges it.
func run(t *testing.T, load Workload, bug string, operations int) []checker.Result {
	t.Helper()
	w := &world{r: rand.New(rand.NewPCG(3, 5)), load: load.Name, bug: bug, lists: load.Name == "list-append" || load.Name == "replica-reads", now: make(map[string][]string), ends: make(map[string]time.Duration)}
	params := params
	if load.Name == "changes" || load.Name == "leases" { // some of their bugs need compactions
		for m := mixOf(params); !m.compacts || m.retaining > 2*m.compacting; m = mixOf(params) {
			params.Seed++
		}
	}
	w.drive(load.Main(params), params.Concurrency, operations)
	if load.Final != nil {
		var keys []string
		for _, o := range w.h {
			if o.Key != "" && !slices.Contains(keys, o.Key) {
				keys = append(keys, o.Key)
			}
		}
		if bug == "stale" { // it catches up at last
			w.old = w.now
		}
		w.drive(load.Final(params, keys, params.Concurrency), params.Concurrency, 1<<30)
	}
	w.restoreAll()
	return checker.Run(t.Context(), w.h, load.Checkers())
}

// bugsOf are the bugs that each workload must find in the store.
var bugsOf = map[string][]string{
	"register":        {"stale", "lost"},
	"set":             {"lost"},
	"set-full":        {"stale", "lost", "torn"},
	"counter":         {"stale", "lost"},
	"queue":           {"lost", "unordered"},
	"kafka":           {"lost", "twice", "gap", "unordered", "forgetful"},
	"lock":            {"lost"},
	"election":        {"stale", "lost"},
	"unique-ids":      {"lost"},
	"durability":      {"lost"},
	"backup":          {"stale", "lost", "fractured"},
	"scenarios":       {"lost"},
	"random-requests": {"lost"},
	"list-append":     {"stale", "lost", "fractured", "write-skew"},
	"rw-register":     {"stale", "fractured", "write-skew"},
	"bank":            {"lost", "fractured"},
	"predicate":       {"stale", "lost", "phantom"},
	"replica-reads":   {"fractured"},
	"long-fork":       {"fractured"},
	"write-skew":      {"write-skew"},
	"sequential":      {"stale", "fractured"},
	"causal":          {"stale", "fractured"},
	"sessions":        {"stale", "fractured"},
	"prefix":          {"torn", "lost"},
	"stale-bound":     {"stale"},
	"permission":      {"stale", "lost", "lenient"},
	"ttl":             {"lost", "hasty", "immortal", "stale"},
	"revisions":       {"stale", "lost", "torn"},
	"sync":            {"lost"},
	"key-revisions":   {"gap", "lost", "stale"},
	"changes":         {"gap", "repeated", "lost", "stale"},
	"leases":          {"hasty", "immortal", "sticky"},
	"values":          {"stale", "lost", "torn"},
	"watch":           {"gap", "lost"},
}

// TestEveryWorkloadTellsRightFromWrong runs each workload on a store that keeps every promise,
// which must come out valid, and on stores with bugs, which must not.
func TestEveryWorkloadTellsRightFromWrong(t *testing.T) {
	for _, load := range builtIn {
		if len(bugsOf[load.Name]) == 0 {
			t.Errorf("bugsOf has no entry for %s: name the mistakes of a store that it must find", load.Name)
		}
		for _, bug := range append([]string{""}, bugsOf[load.Name]...) {
			t.Run(load.Name+"/"+bug, func(t *testing.T) {
				t.Parallel()
				want := checker.Valid
				if bug != "" {
					want = checker.Invalid
				}
				for _, r := range run(t, load, bug, 1500) {
					t.Log(r.Summary)
					if r.Verdict != want {
						t.Errorf("%s says %s, want %s", r.Checker, r.Verdict, want)
					}
				}
			})
		}
	}
}
