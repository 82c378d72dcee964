package workloads

import (
	"fmt"
	"math/rand/v2"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// changes uses a store with revisions as its applications do. Some clients keep watches open, while
// the others put, delete and scan keys, and compact the history.
var changes = Workload{
	Name:  "changes",
	Doc:   "puts, deletes and scans keys while watches stay open across compactions; all responses agree on one log",
	Needs: []string{"change", "scan"}, Optional: []string{"open-watch", "read-watches", "compact", "flood"},
	Options: mixOptions, Switches: mixSwitches,
	OtherWrites: []string{"change", "compact", "flood"},
	Feature:     history.Ranges,
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		m := mixOf(p)
		return withWatchers(p, m, writer{mix: m})
	},
	Final:    onEachNode(opOf("scan", keyspace.Scan{Range: allKeys})),
	Checkers: only("changes", checker.Changes{}),
}

// The options of a [mix].
var (
	compactions = Switch{Name: "compactions", Doc: "whether clients keep compacting the history", Needs: "compact"}
	progress    = Switch{Name: "progress-requests", Doc: "whether watchers request progress notifications", Needs: "read-watches"}
	floods      = Switch{Name: "floods", Doc: "whether clients keep sending writes in bulk", Needs: "flood", Bulk: true}

	mixSwitches = []Switch{compactions, progress, floods}
	mixOptions  = append([]history.Option{largestValue}, optionsOf(mixSwitches)...)
)

// The keys of the changes workload. A few hot keys are written constantly. Every few operations
// a new key comes into use, and it is touched again only shortly afterwards.
const (
	hotKeys    = 16
	newKeys    = 50_000 // then their names are reused, which bounds the final scans
	recentKeys = 12
	newKeyTurn = 3
)

var (
	allKeys    = keyspace.Range{From: "c/", To: "c0"}
	allHotKeys = keyspace.Range{From: "c/h", To: "c/i"}
	allNewKeys = keyspace.Range{From: "c/n", To: "c/o"}
)

func hotKey(i int) string { return fmt.Sprintf("c/h%02d", i) }
func newKey(i int) string { return fmt.Sprintf("c/n%05d", max(0, i)%newKeys) }

// someHotKeys returns one hot key or a range of them.
func someHotKeys(r *rand.Rand) keyspace.Range {
	first := zipf(r, hotKeys)
	if r.IntN(2) == 0 {
		return keyspace.Range{From: hotKey(first)}
	}
	return keyspace.Range{From: hotKey(first), To: hotKey(first + 1 + r.IntN(hotKeys/2))}
}

// A mix is what a seed varies. Shares are in percent.
type mix struct {
	sizes
	seed    int64
	fresh   int // the share of keys that are not hot
	deletes int // the share of changes that delete
	scans   int // the share of operations that scan

	// Compactions come in spells. Between them history accumulates, so that watches can start far
	// back, and floods of writes leave slow members far behind.
	compacting, retaining time.Duration
	compacts              bool
	floodsAlways          bool          // even beside compactions
	flood                 int           // writes in one flood; 0: none
	floodGap              time.Duration // the least time from one flood to the next

	watches  int           // on each client's stream
	progress bool          // whether clients request progress notifications
	stall    time.Duration // the longest time for which a client does not read its stream
}

// floodShare limits the writes of floods to so many times a run's rate, since that bounds its cost.
const floodShare = 3

func mixOf(p Params) *mix {
	r := history.Rand(p.Seed, "workload/changes")
	m := &mix{
		sizes: sizesOf(p, r, smallValue, smallValue, 64_000, 1_000_000), seed: p.Seed, fresh: oneOf(r, 10, 30, 60), deletes: oneOf(r, 15, 30, 45), scans: oneOf(r, 5, 15, 30),
		compacting: time.Duration(2+r.IntN(3)) * time.Second, retaining: oneOf(r, 4*time.Second, 20*time.Second, 20*time.Second, time.Minute),
		compacts: p.has("compact"), flood: oneOf(r, 0, 200, 200, 400, 400),
		watches: oneOf(r, 3, 6, 12), progress: r.IntN(2) == 0, stall: oneOf(r, 0, 300*time.Millisecond, 2*time.Second),
	}
	if !p.has("flood") {
		m.flood = 0
	}
	if r.IntN(3) == 0 { // compactions remove the history in which some errors would show
		m.compacts = false
	}
	if p.Rate > 0 {
		m.floodGap = time.Duration(float64(m.flood) / (floodShare * p.Rate) * float64(time.Second))
	}
	m.applySwitches(p)
	return m
}

// applySwitches replaces what the seed has picked with what the options say.
func (m *mix) applySwitches(p Params) {
	if on, set := compactions.in(p); on {
		m.compacts, m.retaining = true, 0
	} else if set {
		m.compacts = false
	}
	if on, set := floods.in(p); on {
		m.flood, m.floodGap, m.floodsAlways = 500, 250*time.Millisecond, true
	} else if set {
		m.flood = 0
	}
	if on, set := progress.in(p); set {
		m.progress = on
	}
}

// spell returns the number of the spell at a time. The even ones have compactions.
func (m *mix) spell(t time.Duration) int {
	cycle := m.compacting + m.retaining
	if t%cycle < m.compacting {
		return 2 * int(t/cycle)
	}
	return 2*int(t/cycle) + 1
}

// A writer generates all operations except those on watches and leases.
type writer struct {
	*mix
	i         int
	nextFlood time.Duration // none comes earlier
	// lease returns the lease for a put, or 0. It may be nil.
	lease func(r *rand.Rand) int64
}

// Next implements gen.Generator.
func (w writer) Next(c gen.Context) (gen.Step, gen.Generator) {
	var op gen.Op
	r, compacting := randomAt(w.seed, w.i), w.spell(c.Time)%2 == 0
	switch x := r.IntN(100); {
	case x < w.scans:
		op = opOf("scan", w.scan(r))
	case x >= 92 && compacting && w.compacts:
		op = opOf("compact", zipf(r, 50))
	case x >= 88 && (!compacting || w.floodsAlways) && w.flood > 0 && c.Time >= w.nextFlood:
		op, w.nextFlood = opOf("flood", w.flood), c.Time+w.floodGap
	default:
		op = opOf("change", w.change(r, compacting && w.compacts))
	}
	w.i++
	return gen.Step{Status: gen.Ready, Op: op}, w
}

// someKeys returns hot keys, or new keys that were created recently.
func (w writer) someKeys(r *rand.Rand) keyspace.Range {
	if r.IntN(100) >= w.fresh {
		return someHotKeys(r)
	}
	first := w.i/newKeyTurn - r.IntN(recentKeys)
	if last := newKey(first + r.IntN(recentKeys/2)); last > newKey(first) {
		return keyspace.Range{From: newKey(first), To: last}
	}
	return keyspace.Range{From: newKey(first)}
}

func (w writer) scan(r *rand.Rand) keyspace.Scan {
	s := keyspace.Scan{Range: w.someKeys(r)}
	if r.IntN(4) == 0 { // a page
		s.To, s.Limit = allKeys.To, 1+r.IntN(hotKeys)
	}
	if r.IntN(3) == 0 {
		s.Back = new(zipf(r, 50))
	}
	return s
}

// maxPuts is the most keys that one change puts.
const maxPuts = 4

// change returns a put, a deletion or both. Compactions must treat tombstones differently from
// values, so half of the changes beside them delete.
func (w writer) change(r *rand.Rand, compacting bool) keyspace.Change {
	c, puts, deletes := keyspace.Change{Put: make(map[string]string)}, oneOf(r, 1, 1, 1, 2, maxPuts), w.deletes
	if compacting {
		deletes = 50
	}
	if r.IntN(100) < deletes {
		c.Delete, puts = new(w.someKeys(r)), oneOf(r, 0, 0, 0, 1)
	}
	for n := range puts {
		// Only a single put of a hot key is large, which bounds both requests and the store.
		key, s := hotKey(zipf(r, hotKeys)), w.sizes
		if r.IntN(100) < w.fresh {
			key, s = newKey(w.i/newKeyTurn-r.IntN(2)*r.IntN(recentKeys)), sizes{smallValue}
		} else if puts > 1 {
			s = sizes{smallValue}
		}
		if c.Delete == nil || !c.Delete.Has(key) {
			c.Put[key] = s.value(r, w.i*maxPuts+n)
		}
	}
	if w.lease != nil && len(c.Put) > 0 {
		c.Lease = w.lease(r)
	}
	return c
}
