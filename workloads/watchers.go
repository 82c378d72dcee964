package workloads

import (
	"math/rand/v2"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// withWatchers reserves a worker on each node for watches, but at most half of all workers. These
// never write, since an indeterminate write would replace the client and close its watches.
func withWatchers(p Params, m *mix, others gen.Generator) gen.Generator {
	if !p.has("open-watch") || !p.has("read-watches") {
		return others
	}
	for worker := min(p.Nodes, p.Concurrency/2) - 1; worker >= 0; worker-- {
		others = gen.Reserve(worker+1, watcher{mix: m, stream: int64(gen.Draw(m.seed, -1-worker))}, others)
	}
	return others
}

// A watch's number, modulo lifespans, says how long it stays open.
const (
	wholeRun = iota
	oneSpell
	briefly
	lifespans
)

// readInterval is the usual pause before a client reads its stream again.
const readInterval = 25 * time.Millisecond

// A watcher generates the operations of one client that watches.
type watcher struct {
	*mix
	stream  int64 // the seed of its operations
	i       int
	open    uint64 // a bit for each watch that need not be opened
	opening uint64 // the bit of the watch that the pending operation opens
	current int    // spell
}

// Next implements gen.Generator.
func (w watcher) Next(c gen.Context) (gen.Step, gen.Generator) {
	r, spell := randomAt(w.stream, w.i), w.spell(c.Time)
	rarity := 2 * w.watches
	if spell%2 == 0 { // a watch is most fragile when it starts beside a compaction
		rarity = w.watches / 2
	}
	for n := range w.watches {
		if n%lifespans == oneSpell && spell != w.current || n%lifespans == briefly && r.IntN(rarity+1) == 0 {
			w.open &^= 1 << n
		}
	}
	w.i, w.current, w.opening = w.i+1, spell, 0
	for n := range w.watches {
		if w.open&(1<<n) == 0 {
			w.opening = 1 << n
			return gen.Step{Status: gen.Ready, Op: opOf("open-watch", watchOf(r, n))}, w
		}
	}
	pause := readInterval
	if w.stall > 0 && r.IntN(40) == 0 {
		pause = time.Duration(r.Int64N(int64(w.stall)))
	}
	read := keyspace.Read{Progress: w.progress && r.IntN(4) == 0}
	return gen.Step{Status: gen.Ready, Op: opOf("read-watches", read), At: c.Time + pause}, w
}

// Observe implements gen.Observer.
func (w watcher) Observe(_ int, ended history.Type) gen.Generator {
	switch ended {
	case history.OK:
		w.open |= w.opening
	case history.Info: // the client is replaced
		w.open = 0
	}
	return w
}

// watchOf returns the n-th watch of a client. The first one sees every change.
func watchOf(r *rand.Rand, n int) keyspace.Watch {
	if n == 0 {
		return keyspace.Watch{Range: allKeys}
	}
	return keyspace.Watch{
		Watch: n, Range: oneOf(r, allKeys, allHotKeys, allNewKeys, someHotKeys(r), someHotKeys(r)),
		Back:     oneOf(r, nil, new(-1-zipf(r, 100)), new(zipf(r, 50)), new(r.IntN(100)), new(zipf(r, 3000))),
		Previous: r.IntN(4) == 0, Only: oneOf(r, "", "", "", "", "", "", keyspace.OnlyPuts, keyspace.OnlyDeletes),
	}
}
