//go:build linux

package lossyfs

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// call is a kind of call that needs the disk.
type call int

const (
	callRead call = iota
	callWrite
	callWriteReserved // a write that needs no new space
	callFsync
	callCreate // of a file or directory
	callName   // any other change of a name, or of a mode, owner or length
)

// The chances of Faults. Each counts its own calls.
const (
	fsyncErrors = iota
	readErrors
	writeErrors
	noSpace
	flips
	chances
)

// injector decides which calls go wrong, and how.
type injector struct {
	reserved  reserved // what a full disk has space for
	usage     usage
	recording atomic.Pointer[Recording] // nil: writes are not recorded

	mu     sync.Mutex // guards the fields below, and those of all armed faults
	armed  []*Armed   // in the order of Arm
	counts Counts
}

// Armed is a set of faults that was armed.
type Armed struct {
	in     *injector
	faults Faults
	bitten chan struct{} // closed when they first hit a call
	gone   chan struct{} // closed when they are disarmed

	// Guarded by the injector's mutex.
	random *rand.Rand
	calls  [chances]int // how many calls each chance could have hit
	counts Counts
}

// effect is what goes wrong with one call.
type effect struct {
	stall  bool
	delay  time.Duration
	status fuse.Status
	by     *Armed // the faults that stall or delay it
}

func (i *injector) arm(f Faults) *Armed {
	a := &Armed{in: i, faults: f, bitten: make(chan struct{}), gone: make(chan struct{}), random: rand.New(rand.NewPCG(f.Seed, 0))}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.armed = append(i.armed, a)
	return a
}

// Disarm ends the faults, and lets the calls that they delay continue. A second Disarm does
// nothing.
func (a *Armed) Disarm() {
	a.in.mu.Lock()
	defer a.in.mu.Unlock()
	if at := slices.Index(a.in.armed, a); at >= 0 {
		a.in.armed = slices.Delete(a.in.armed, at, at+1)
		close(a.gone)
	}
}

// Bitten returns a channel that is closed when the faults first hit a call.
func (a *Armed) Bitten() <-chan struct{} { return a.bitten }

// Counts returns how many calls the faults could have hit, and how many they did hit.
func (a *Armed) Counts() Counts {
	a.in.mu.Lock()
	defer a.in.mu.Unlock()
	return a.counts
}

// clear disarms all faults.
func (i *injector) clear() {
	i.mu.Lock()
	all := slices.Clone(i.armed)
	i.mu.Unlock()
	for _, a := range all {
		a.Disarm()
	}
}

// decide returns the effect of all faults on a call for the file at a path. After a stall, it is
// called again for the same call, with again set.
func (i *injector) decide(c call, where func() string, again bool) effect {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !again {
		i.counts.count(c)
	}
	e := effect{status: fuse.OK}
	var concerned []*Armed
	for _, a := range i.armed {
		if !a.faults.concern(where) {
			continue
		}
		concerned = append(concerned, a)
		if !again {
			a.counts.count(c)
		}
		if a.faults.Stall && !e.stall {
			e.stall, e.by = true, a
			if !again {
				a.countHit(func(c *Counts) *int { return &c.Stalls })
			}
		}
	}
	if e.stall {
		return e
	}
	for _, a := range concerned {
		a.affect(c, &e)
	}
	return e
}

// affect adds the effect of these faults on a call to e.
func (a *Armed) affect(c call, e *effect) {
	f := a.faults
	switch c {
	case callFsync:
		if f.FsyncDelay > e.delay {
			e.delay, e.by = f.FsyncDelay, a
			a.countHit(func(c *Counts) *int { return &c.Delays })
		}
		a.fail(e, fsyncErrors)
	case callRead:
		a.fail(e, readErrors)
	case callWrite, callWriteReserved:
		a.fail(e, writeErrors)
	}
	if c == callWrite || c == callCreate {
		a.fail(e, noSpace)
	}
}

// countHit counts a call that the faults hit. The injector is locked.
func (a *Armed) countHit(which func(*Counts) *int) {
	*which(&a.counts)++
	*which(&a.in.counts)++
	select {
	case <-a.bitten:
	default:
		close(a.bitten)
	}
}

// failures has the chances that make calls fail, with their status and their count.
var failures = [...]struct {
	chance func(*Faults) Chance
	status fuse.Status
	count  func(*Counts) *int
}{
	fsyncErrors: {func(f *Faults) Chance { return f.FsyncError }, fuse.EIO, func(c *Counts) *int { return &c.FsyncErrors }},
	readErrors:  {func(f *Faults) Chance { return f.ReadError }, fuse.EIO, func(c *Counts) *int { return &c.ReadErrors }},
	writeErrors: {func(f *Faults) Chance { return f.WriteError }, fuse.EIO, func(c *Counts) *int { return &c.WriteErrors }},
	noSpace:     {func(f *Faults) Chance { return f.NoSpace }, fuse.Status(unix.ENOSPC), func(c *Counts) *int { return &c.NoSpace }},
}

// fail makes a call fail if the chance hits it. A call that already fails stays as it is.
func (a *Armed) fail(e *effect, chance int) {
	f := failures[chance]
	if e.status == fuse.OK && f.chance(&a.faults).hit(&a.calls[chance], a.random) {
		a.countHit(f.count)
		e.status = f.status
	}
}

// hit reports whether the next call is hit. It draws one number for each call, even if Nth alone
// decides.
func (c Chance) hit(calls *int, r *rand.Rand) bool {
	*calls++
	drawn := c.Share > 0 && r.Float64() < c.Share
	return drawn || *calls == c.Nth
}

// concern reports whether the faults are for the file at a path.
func (f *Faults) concern(where func() string) bool {
	if f.Path == "" {
		return true
	}
	return Matches(f.Path, where())
}

// flip flips one bit of the data that were read, for each chance that hits.
func (i *injector) flip(data []byte, where func() string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, a := range i.armed {
		if len(data) == 0 || a.faults.FlipRead == (Chance{}) || !a.faults.concern(where) || !a.faults.FlipRead.hit(&a.calls[flips], a.random) {
			continue
		}
		bit := a.random.IntN(len(data) * 8)
		data[bit/8] ^= 1 << (bit % 8)
		a.countHit(func(c *Counts) *int { return &c.Flips })
	}
}

func (c *Counts) count(what call) {
	switch what {
	case callRead:
		c.Reads++
	case callWrite, callWriteReserved:
		c.Writes++
	case callCreate:
		c.Creates++
	case callFsync:
		c.Fsyncs++
	}
}
