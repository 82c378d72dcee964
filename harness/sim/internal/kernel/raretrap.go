//go:build linux && amd64

package kernel

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
	"rift/nemesis"
	"rift/nemesis/packets"
)

// A RareTrap blocks a thread in rare code. It can also wait for what the node does next: it then
// holds a message, or blocks a thread after a sync.
type RareTrap struct {
	Event  nemesis.RareEvent // valid once Caught is closed
	Caught chan struct{}

	world  *World
	filter nemesis.RareFilter
	step   step
	random *rand.Rand

	machine *Machine      // on which it has picked a site; nil until then
	picked  time.Duration // when it did
	left    int           // steps to go from there

	thread   *thread // that it blocks, now or at its next call
	function FunctionTrap
	release  func() // lets the message pass
}

// A step is a kind of event that a RareTrap waits for.
type step int

const (
	inCode step = iota
	atLock      // in code at which other threads can overtake this one
	atMessage
	afterSync
	stepKinds
)

// odds gives each site the same share of the traps for one kind of step, however often or late it
// comes.
type odds struct {
	sites float64 // the weight of those that have led to such a step
	last  *site   // that a trap has picked
	// The traps without a name that have picked a site, and those that have not.
	hits, misses int
}

// eagerness returns a factor with which about one trap in five picks nothing. If all picked a site,
// few would wait for the last steps of a transition.
func (o odds) eagerness() float64 {
	return min(max(1.3*math.Pow(1.06, float64(4*o.misses-o.hits)), 0.3), 2.5)
}

// TrapRare sets a trap, which the caller must release.
func (w *World) TrapRare(f nemesis.RareFilter) *RareTrap {
	r := &RareTrap{Caught: make(chan struct{}), world: w, filter: f, random: rand.New(rand.NewPCG(uint64(f.Seed), 0))}
	r.step = map[string]step{history.OnRareMessage: atMessage, history.OnRareSync: afterSync}[f.On]
	if r.step == inCode && f.Races && f.Name == "" {
		r.step = atLock
	}
	w.rare.set, w.rare.traps = w.rare.set+1, append(w.rare.traps, r)
	w.rearmSites()
	return r
}

// Holds reports whether the trap holds a message.
func (r *RareTrap) Holds() bool { return r.release != nil }

// Release removes the trap, and lets its thread or message continue. It reports whether a thread
// has continued, and may be called again.
func (r *RareTrap) Release() bool {
	if slices.Contains(r.world.rare.traps, r) && !r.isNamed() && len(r.filter.Nodes) > 0 {
		r.world.rare.odds[r.step].misses++
	}
	if r.world.rare.traps = remove(r.world.rare.traps, r); r.thread != nil && r.thread.rareTrap == r {
		r.thread.rareTrap = nil
	}
	if release := r.release; release != nil {
		r.release = nil
		release()
	}
	return r.thread != nil && r.function.Release()
}

// watches reports whether the trap is looking for a site on a machine. It looks for another if the
// steps that it counts do not follow soon.
func (r *RareTrap) watches(m *Machine) bool {
	const patience = 300 * time.Millisecond
	return (r.machine == nil || r.world.now > r.picked+patience) && slices.Contains(r.filter.Nodes, m.Name)
}

// isNamed reports whether the trap is meant for one site, or for a function.
func (r *RareTrap) isNamed() bool {
	return r.filter.Name != "" || r.filter.Again && r.world.rare.odds[r.step].last != nil
}

// names reports whether a named trap is meant for a site. If its function has no site at the named
// offset, the program has probably been rebuilt, and any will do.
func (r *RareTrap) names(s *site) bool {
	switch {
	case r.filter.Name == "":
		return s == r.world.rare.odds[r.step].last
	case s.file == nil:
		return s.line == r.filter.Name
	}
	fn := s.file.Functions[s.function]
	function, offset := splitName(r.filter.Name)
	named := s.file.sites[fn.Start+uint64(offset)]
	return code.Matches(function, s.file.functionName(fn)) && (offset < 0 || named == nil || named == s)
}

// chance returns how likely a trap without a name is to pick a site. It assumes some number of
// sites until it knows more.
func (r *RareTrap) chance(s *site) float64 {
	o := r.world.rare.odds[r.step]
	sites := max(o.sites, [stepKinds]float64{inCode: 50, atLock: 4, atMessage: 8, afterSync: 4}[r.step])
	return min(0.7, o.eagerness()*s.weight()*float64(r.world.rare.set)/float64(s.seen[r.step])/sites)
}

func (r *RareTrap) pick(m *Machine, s *site) {
	r.machine, r.picked, r.left, r.world.rare.odds[r.step].last = m, r.world.now, r.filter.Nth, s
	r.Event = nemesis.RareEvent{Node: m.Name, Name: s.name(), Place: s.describe()}
}

// takeStep counts a step of the machine, and returns the trap that catches it, or nil. The step is
// known by the rarest site that has run since the last one of its kind, unless that was long ago.
func (m *Machine) takeStep(kind step) *RareTrap {
	const recent = 50 * time.Millisecond
	log, cause := &m.world.rare, m.rare.causes[kind]
	if m.rare.causes[kind] = nil; m.world.now > m.rare.latest+recent {
		cause = nil
	}
	if cause != nil {
		if cause.seen[kind]++; cause.seen[kind] == 1 {
			log.odds[kind].sites += cause.weight()
		}
	}
	for _, r := range log.traps {
		if r.step != kind {
			continue
		}
		if cause != nil && r.watches(m) && !r.isNamed() && r.random.Float64() < r.chance(cause) {
			r.pick(m, cause)
			log.odds[kind].hits++
		}
		if r.machine != m {
			continue
		}
		if r.left--; r.left <= 0 {
			log.traps = remove(log.traps, r)
			return r
		}
	}
	return nil
}

// passRareTraps returns nil unless a trap blocks the thread at a rare site.
func (t *thread) passRareTraps(s *site) (wait func()) {
	m := t.machine
	for kind, cause := range m.rare.causes {
		if cause == nil || float64(s.seen[inCode]+1)/s.weight() <= float64(cause.seen[inCode])/cause.weight() {
			m.rare.causes[kind] = s
		}
	}
	m.rare.latest = t.world.now
	for _, r := range t.world.rare.traps {
		if r.isNamed() && r.watches(m) && r.names(s) {
			r.pick(m, s)
		}
	}
	r := m.takeStep(inCode)
	if m.rare.causes[atLock] = s; r == nil && (s.place.Sync || s.file == nil || s.file.stripped) {
		r = m.takeStep(atLock)
	}
	if r == nil {
		return nil
	}
	if r.catch(t); s.file == nil { // a thread that logs is in a call
		return nil
	}
	return r.block
}

// passSync lets a trap catch a thread that is about to sync.
func (t *thread) passSync() {
	if len(t.world.rare.traps) > 0 && (t.nr == unix.SYS_FSYNC || t.nr == unix.SYS_FDATASYNC || t.nr == unix.SYS_MSYNC) {
		if r := t.machine.takeStep(afterSync); r != nil {
			r.catch(t)
		}
	}
}

// catch makes the trap block a thread at its next call.
func (r *RareTrap) catch(t *thread) {
	function, _ := splitName(r.Event.Name)
	r.thread, t.rareTrap, r.function = t, r, FunctionTrap{Function: function, Caught: r.Caught, machine: t.machine}
}

// block blocks the thread that the trap has caught, until the release.
func (r *RareTrap) block() {
	t, nr := r.thread, r.thread.nr
	t.rareTrap, r.function.thread = nil, t
	r.function.block(t)
	t.nr = nr
}

// passRareTraps lets a trap catch a packet that one node sends to another.
func (p packet) passRareTraps() {
	w := p.machine.world
	if len(w.rare.traps) == 0 || len(p.data) == 0 {
		return
	}
	if to := w.hosts[p.to.Addr()]; to != nil && !to.Harness {
		if r := p.machine.takeStep(atMessage); r != nil {
			r.Event.Peer, r.Event.Message = to.Name, packets.Message{From: p.from.AddrPort, To: p.to.AddrPort, Bytes: len(p.data)}
			w.changed, r.release = true, p.hold()
			close(r.Caught)
		}
	}
}
