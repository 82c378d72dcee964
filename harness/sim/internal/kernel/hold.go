//go:build linux && amd64

package kernel

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/link"
	"rift/harness/sim/internal/tracee"
)

// A hold makes a thread wait inside its code, or after it has been woken, so that others overtake
// it. This file has the policy.
//
// When a function runs for the first time, its places get breakpoints: all that are next to a
// synchronizing operation, and a sample of the others. A hit removes the breakpoint, and every few
// system calls or milliseconds the seed sets one of the removed ones again. So the cost is bounded,
// and a place gets no more holds for running often. The places that only one thread passes form a
// pool of their own, so that the small code of a background thread gets as many holds as that of
// all requests. A place that was not hit for a long time is rare. It is set again first, and has
// longer holds. A budget limits the time that threads lose.

// holdStyle is how a seed holds threads. The zero value holds none.
type holdStyle struct {
	every int     // calls of a machine between two breakpoints that are set again
	rare  float64 // the chance of a hold at a rare place
	late  float64 // the chance that a woken thread is late
	share float64 // of the time, for which a machine's threads may be held; likewise for being late
}

// pickHolds picks the number of processors and the style of holds. names is history.Test.Holds.
func pickHolds(r *rand.Rand, names []string) (processors int, s holdStyle) {
	one := func(values ...float64) float64 { return values[r.IntN(len(values))] }
	kind := r.IntN(4)
	if slices.Contains(names, history.AllHolds) {
		kind, names = 2+kind%2, nil
	}
	processors = []int{1, 1, 2, mostProcessors}[kind]
	s = holdStyle{every: int(one(12, 40)), rare: one(0.5, 0.12, 0.03), late: one(0, 0.02, 0.2), share: one(0.15, 0.5)}
	switch {
	case slices.Contains(names, history.NoHolds), len(names) == 0 && kind == 0:
		return processors, holdStyle{}
	case len(names) == 0:
		return processors, s
	}
	if s = (holdStyle{every: 1, share: 0.5}); slices.Contains(names, history.WakeUps) {
		s.late = 0.3
	}
	return mostProcessors, s
}

const (
	mostProcessors = 4

	rareWait = 1000 // calls of its machine for which a rare place was not hit

	rearmTime = 10 * time.Millisecond // the longest between two breakpoints that are set again

	shortestHold = 200 * time.Microsecond
	longestHold  = 20 * time.Millisecond
	longestRare  = 200 * time.Millisecond
	fullBudget   = 2 * longestRare // half of it is reserved for rare places

	// A hold inside a spin lock costs real time, since Rift must notice that the others spin. That
	// place is not used again, and after this many a machine has no more holds.
	maxSpins = 8
)

// A place is a code.Place on one machine, or a line of Python or Java.
type place struct {
	code.Place
	module   *module     // nil for a line
	line     *sourceLine // nil otherwise
	function int         // its index
	armed    bool
	again    bool // it has been hit before
	since    int  // the machine's calls when it was armed
	retired  bool // see maxSpins
	gate     gate

	owner uint64        // the only thread or goroutine that has hit it, or 0
	hit   time.Duration // when it was last hit
}

// A pool holds places that have been hit, and have no breakpoint now.
type pool struct {
	poolKey
	places []*place
}

type poolKey struct {
	owner      uint64
	sync, rare bool
}

// weight returns the relative chance that the next breakpoint is one of the pool's.
func (p *pool) weight() int {
	const large = 64
	switch n := min(len(p.places), large); {
	case p.rare:
		return 4 * large
	case p.sync:
		return 2 * n
	default:
		return n
	}
}

// holding is the state of a machine's holds.
type holding struct {
	picks     *rand.Rand
	calls     int           // of the machine so far
	began     int           // its calls at BeginHolds
	next      int           // its calls when the next breakpoint is set again
	nextTime  time.Duration // or when that is done anyway
	pools     []*pool       // none is empty
	lines     int           // the places of Python and Java that it has passed
	nextLine  int           // like next, for those
	inCode    budget
	afterWake budget
	active    []*activeHold
	spins     int
	delayed   time.Duration // see Machine.Delayed
	lastEnd   time.Duration // of any hold so far
}

// A budget limits the time during which any thread of a machine is held. A share of all time
// accrues, up to fullBudget. Holds that overlap cost no more than one.
type budget struct {
	spentUntil time.Duration // when it will be full again
	heldUntil  time.Duration // when the last hold ends
}

func (b budget) left(now time.Duration, share float64) time.Duration {
	return fullBudget - time.Duration(share*float64(max(0, b.spentUntil-now)))
}

// spend pays for a hold that begins now, and reports whether it could.
func (b *budget) spend(d, now time.Duration, share float64) bool {
	cost := now + d - max(now, b.heldUntil)
	if cost > 0 && cost > b.left(now, share) {
		return false
	}
	if cost > 0 {
		b.spentUntil, b.heldUntil = max(b.spentUntil, now)+time.Duration(float64(cost)/share), now+d
	}
	return true
}

// BeginHolds lets the seed hold the nodes' threads, until EndHolds. It returns an error if
// Config.Holds or Config.Functions names a function that no node has.
func (w *World) BeginHolds() error {
	if err := w.checkNames(); err != nil {
		return err
	}
	if w.RareTraps {
		w.watchSites()
	}
	w.holds.on = w.temper.holds.share > 0
	for _, m := range w.machines {
		m.began = m.calls
		for _, module := range m.modules {
			module.addAllPlaces()
		}
	}
	return nil
}

// EndHolds ends what BeginHolds has begun. The current holds take their time.
func (w *World) EndHolds() { w.holds.on = false }

func (m *module) addAllPlaces() {
	for i, reached := range m.reached {
		if reached {
			m.addPlaces(i)
		}
	}
}

// addPlaces sets breakpoints in a function that has run. On one processor, a thread of a Go program
// would hold up all goroutines.
func (m *module) addPlaces(function int) {
	const sampleSize, leastShare = 150 << 10, 0.04 // a binary with less code has all of its places
	w, fn := m.machine.world, m.Functions[function]
	named := len(w.Holds) > 0
	if !w.holds.on || m.machine.windsDown() || m.Go && w.temper.processors == 1 || named && !m.isNamed(fn) {
		return
	}
	places := m.placesOf(function)
	if m.splitsAccesses() {
		if _, known := m.withAccesses[function]; !known {
			m.withAccesses[function] = m.WithAccesses(fn, places)
		}
		places = m.withAccesses[function]
	}
	if named {
		places = m.namedPlaces(fn, places)
	}
	share := max(leastShare, sampleSize/float64(m.ownSize))
	for _, p := range places {
		if named || p.Sync || m.machine.picks.Float64() < share {
			m.places[p.Address] = &place{Place: p, module: m, function: function, armed: true, since: m.machine.began}
			m.arm(p.Address)
		}
	}
}

// splitsAccesses reports whether the module has places between its accesses to memory. In a Go
// server they would be so many that shrinking keeps some, and loses the place of the race.
func (m *module) splitsAccesses() bool {
	w := m.machine.world
	return w.temper.accesses && !m.interpreter && (!m.Go || w.holds.command != nil)
}

// placesOf returns the places of a function.
func (b *codeFile) placesOf(function int) []code.Place {
	places, known := b.disassembled[function]
	if !known {
		places = b.Places(b.Functions[function])
		b.disassembled[function] = places
	}
	return places
}

// rearm sets the breakpoints again that are due.
func (m *Machine) rearm() {
	const mostAtOnce = 8
	w, h := m.world, &m.holding
	if !w.holds.on || h.calls < h.next && w.now < h.nextTime || h.spins >= maxSpins || m.windsDown() {
		return
	}
	style := w.temper.holds
	due := 1 + int(min(max(0, w.now-h.nextTime)/rearmTime, mostAtOnce-1))
	h.next, h.nextTime = h.calls+style.every, w.now+rearmTime
	affordable := h.inCode.left(w.now, style.share) > fullBudget/2 || w.now < h.inCode.heldUntil
	for len(w.Holds) > 0 && affordable && len(h.pools) > 0 {
		h.arm(h.pools[0])
	}
	for range due {
		h.armAny(affordable)
	}
}

// armAny sets the breakpoint of a random place, which is a rare one unless others are affordable.
func (h *holding) armAny(affordable bool) {
	var picked *pool
	total := 0
	for _, p := range h.pools {
		if affordable || p.rare {
			if total += p.weight(); h.picks.IntN(total) < p.weight() {
				picked = p
			}
		}
	}
	if picked != nil {
		h.arm(picked)
	}
}

// arm sets the breakpoint of a random place in a pool.
func (h *holding) arm(from *pool) {
	all := from.places
	at, last := h.picks.IntN(len(all)), len(all)-1
	p := all[at]
	if all[at], from.places = all[last], all[:last]; last == 0 {
		h.pools = remove(h.pools, from)
	}
	if !p.retired {
		p.armed, p.again, p.since = true, true, h.calls
		p.module.arm(p.Address)
	}
}

func (h *holding) addToPool(key poolKey, p *place) {
	at := slices.IndexFunc(h.pools, func(known *pool) bool { return known.poolKey == key })
	if at < 0 {
		at, h.pools = len(h.pools), append(h.pools, &pool{poolKey: key})
	}
	h.pools[at].places = append(h.pools[at].places, p)
}

// passPlace removes the breakpoint of a place, which may be nil. It returns nil unless the thread
// is held there.
func (t *thread) passPlace(p *place) (wait func()) {
	if p == nil || !p.armed {
		return nil
	}
	w, h := t.world, &t.machine.holding
	var d time.Duration
	switch p.armed = false; {
	case !w.holds.on || h.spins >= maxSpins:
	case t.spinsLong(): // after each breakpoint, its loop would have to be noticed again
		p.retired = true
	default:
		rare := h.calls-p.since > rareWait && len(w.Holds) == 0
		t.claim(p)
		if d, p.armed = t.holdTime(p, rare); p.armed {
			break
		} else if rare {
			h.addToPool(poolKey{rare: true}, p)
		} else {
			h.addToPool(poolKey{owner: p.owner, sync: p.Sync}, p)
		}
	}
	if !p.armed {
		p.module.disarm(p.Address)
	}
	if d == 0 {
		return nil
	}
	return func() {
		defer t.splitUpdate(p)()
		t.hold(p, d)
	}
}

// holdTime returns for how long the thread is held at a place, or 0. stays means that the next
// thread must stop there too.
func (t *thread) holdTime(p *place, rare bool) (d time.Duration, stays bool) {
	w, h := t.world, &t.machine.holding
	style, named := w.temper.holds, len(w.Holds) > 0
	switch r := h.picks; {
	case !named && w.holds.command != nil:
		d, stays = w.holds.command.holdTime(t, p)
	case named && r.IntN(4) == 0: // some threads must pass, to overtake the others
	case rare && r.Float64() < style.rare, named && r.IntN(16) == 0:
		d = link.RandomTime(r, longestHold/10, longestRare)
	case named, !rare && p.again: // the first hits only show which places are frequent
		d = link.RandomTime(r, shortestHold, longestHold)
	}
	if d == 0 || !h.inCode.spend(d, w.now, style.share) {
		d = 0
	}
	return d, stays && !p.retired
}

// splitUpdate lets a thread that is about to be held read the memory that its next instruction
// updates, as another processor would. finish puts that value back, so that the instruction
// overwrites what other threads have written meanwhile.
func (t *thread) splitUpdate(p *place) (finish func()) {
	access, _ := p.module.Access(p.Address)
	if !access.Updates || !p.module.splitsAccesses() {
		return func() {}
	}
	r := t.Regs
	at := access.Address(r.Rip, [...]uint64{r.Rax, r.Rcx, r.Rdx, r.Rbx, r.Rsp, r.Rbp, r.Rsi, r.Rdi, r.R8, r.R9, r.R10, r.R11, r.R12, r.R13, r.R14, r.R15})
	read := func() []byte { return tracee.ReadAll[byte](t.Thread, at, access.Size) }
	before := read()
	return func() {
		if !t.dead && !bytes.Equal(read(), before) {
			t.Store(at, before)
		}
	}
}

// idAt identifies the thread, which stands at a place, or else the goroutine that it runs.
func (t *thread) idAt(p *place) uint64 {
	if p.module != nil && p.module.Go {
		return t.Regs.R14 // from Go 1.17 on
	}
	return uint64(t.ID)
}

// claim updates the owner of a place that the thread has hit.
func (t *thread) claim(p *place) {
	id := t.idAt(p)
	if first := p.hit <= t.machine.processes[0].started; first { // since the node's last start
		p.owner = id
	} else if p.owner != id {
		p.owner = 0
	}
	p.hit = t.world.now
}

// wakeLate may make a thread wait that has just been woken.
func (t *thread) wakeLate() {
	t.oversleep()
	w, h, style := t.world, &t.machine.holding, t.world.temper.holds
	if !w.holds.on || style.late == 0 || t.machine.Harness || t.dead || t.process.visitor ||
		t.process.monitor.thread == t || t.process.monitor.exists && w.temper.processors == 1 {
		return
	}
	if h.picks.Float64() < style.late {
		if d := t.lateTime(); h.afterWake.spend(d, w.now, style.share) {
			t.hold(nil, d)
		}
	}
}

// noteSpin retires the places at which threads are held, since another one spins meanwhile.
func (h *holding) noteSpin() {
	for _, a := range h.active {
		if a.place != nil && !a.place.retired {
			a.place.retired = true
			h.spins++
		}
	}
}
