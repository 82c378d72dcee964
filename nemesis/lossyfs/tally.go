//go:build linux

package lossyfs

import (
	"slices"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"

	"rift/internal/base/sched"
)

const (
	maxPoints  = 2000 // of one disk; further ones are neither counted nor new to a trap
	maxThreads = 4096 // in the cache of callers

	// A burst is a series of calls at one point with less than burstGap between them. One that has
	// lasted longer than maxBurst is steady work.
	burstGap = 250 * time.Millisecond
	maxBurst = time.Second
	maxSpare = 2 * time.Second // the longest time that Passage.Lead allows for different timing
)

// points counts the points of a disk, and holds its traps. It outlasts power failures.
type points struct {
	options *Options

	mu      sync.Mutex
	stage   string          // "": calls are not watched
	entered time.Time       // when the stage was set
	own     map[uint32]bool // whether a calling thread belongs to this process
	tallies map[Point]*tally
	most    int // seconds of the most frequent point
	last    passed
	recent  recentCalls
	traps   []*Trap
	observe func(*fileCall) // see FS.Observe; may be nil
}

// tally is what is known about one point.
type tally struct {
	count, seconds int
	first, last    time.Time
	burst          time.Time     // when the current burst began
	quiet          time.Duration // before it
	inBurst        int
	inStage, most  int // see Passage.InStage and PointCount.Most
	longest        int // see PointCount.Burst
	next           Point
	followed       int // how often next came next
}

// passed is a call at a point, with the point's tally as of then.
type passed struct {
	point    Point
	file, to string
	tally    tally
	since    time.Duration // the stage was set
}

// SetStage names what the programs on the disk are doing from now on, such as "recovery". The disk
// counts points, and traps catch calls, only while the name is not empty. Calls of the process that
// serves the mount never count. Setting the same name again begins the stage anew.
func (f *FS) SetStage(stage string) {
	f.points.mu.Lock()
	defer f.points.mu.Unlock()
	for _, t := range f.points.tallies {
		if stage != f.points.stage {
			t.most = max(t.most, t.inStage)
		}
		t.inStage = 0
	}
	for _, t := range f.points.traps {
		t.enter(stage)
	}
	f.points.stage, f.points.entered = stage, f.options.now()
	clear(f.points.own)
}

// Points returns the points that have been passed since Mount, sorted.
func (f *FS) Points() []PointCount {
	f.points.mu.Lock()
	defer f.points.mu.Unlock()
	var all []PointCount
	for point, t := range f.points.tallies {
		c := PointCount{Point: point, Count: t.count, Seconds: t.seconds, Most: t.most, Age: f.options.now().Sub(t.first), Burst: t.longest}
		if t.followed == t.count {
			c.Next = t.next
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b PointCount) int { return a.compare(b.Point) })
	return all
}

// Last returns the most recent passage of a point, or the zero value if there was none.
func (f *FS) Last() Passage {
	f.points.mu.Lock()
	defer f.points.mu.Unlock()
	if f.points.last.file == "" {
		return Passage{}
	}
	return f.points.describe(f.points.last)
}

// describe returns a call as a Passage. The points are locked.
func (p *points) describe(c passed) Passage {
	t := c.tally
	passage := Passage{Point: c.point, File: c.file, To: c.to, Ago: p.options.now().Sub(t.last), Rare: Rare(t.seconds, p.most), Nth: 1}
	passage.InStage, passage.Since, passage.Recent = t.inStage, c.since, p.recent.String()
	if age := t.last.Sub(t.burst); age < maxBurst {
		passage.Rare = passage.Rare || t.count == t.inBurst
		passage.Lead, passage.Nth = age+min(t.quiet/2, maxSpare), t.inBurst
	}
	return passage
}

// watches reports whether a thread's calls pass points.
func (p *points) watches(thread uint32) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stage == "" {
		return false
	}
	if thread == interceptedThread {
		return true
	}
	own, known := p.own[thread]
	if !known {
		if p.own == nil || len(p.own) >= maxThreads {
			p.own = make(map[uint32]bool)
		}
		own = isOwnThread(thread)
		p.own[thread] = own
	}
	return !own
}

// pass counts a call at one of its points, and blocks it if a trap catches it. It returns the
// status with which the call must fail, if any. unmounted is closed when the mount ends.
func (p *points) pass(c *fileCall, after bool, unmounted <-chan struct{}) fuse.Status {
	p.mu.Lock()
	sprung := slices.ContainsFunc(p.traps, (*Trap).sprung)
	var stalled <-chan struct{}
	if at := slices.IndexFunc(p.traps, (*Trap).stalls); at >= 0 {
		stalled = p.traps[at].over
	}
	p.mu.Unlock()
	if stalled != nil && !after && c.name != CallRead {
		sched.Join(p.options.context(), stalled) // that ends with the mount, at the latest
	}
	// A thread that is killed during one request may still send the next, as from a write-back to
	// the sync that follows it.
	if sprung && !after && c.caller != 0 && c.killed() {
		return fuse.EINTR
	}
	if p.observe != nil && !after && c.name != CallRead {
		p.observe(c)
	}
	if t := p.count(c, after); t != nil {
		return t.hold(c, unmounted)
	}
	return fuse.OK
}

// count counts a call at a point, and returns the trap that has caught it, or nil.
func (p *points) count(c *fileCall, after bool) *Trap {
	p.mu.Lock()
	defer p.mu.Unlock()
	point, now := Point{after, c.name, c.general, p.stage}, p.options.now()
	t := p.tallies[point]
	counted := t != nil || len(p.tallies) < maxPoints
	if t == nil {
		if t = new(tally); p.tallies == nil {
			p.tallies = make(map[Point]*tally)
		}
		if counted {
			p.tallies[point] = t
		}
	}
	t.add(now)
	call := passed{point, c.file, c.to, *t, now.Sub(p.entered)}
	if c.name != CallRead {
		p.noteChange(c, call)
	}
	for _, trap := range p.traps {
		if (counted || len(trap.skip) == 0) && trap.catches(c, call) {
			return trap
		}
	}
	return nil
}

// noteChange makes a call the latest of those that change the disk. The points are locked.
func (p *points) noteChange(c *fileCall, call passed) {
	if last := p.tallies[p.last.point]; last != nil && p.last.point.After && (last.followed == 0 || last.next == call.point) {
		last.next, last.followed = call.point, last.followed+1
	}
	if call.point.After && c.missed != nil {
		p.recent.addSync(c.file, *c.missed)
	} else if call.point.After {
		p.recent.add(c.name, c.file, c.to)
	}
	p.most, p.last = max(p.most, call.tally.seconds), call
}

// awaitReads reports whether a trap may yet catch a read.
func (p *points) awaitReads() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.traps, (*Trap).awaitsReads)
}

// add counts a call.
func (t *tally) add(now time.Time) {
	if t.count == 0 {
		t.first = now
	}
	if now.Unix() != t.last.Unix() {
		t.seconds++
	}
	if quiet := now.Sub(t.last); quiet >= burstGap {
		t.burst, t.quiet, t.inBurst = now, quiet, 0
	}
	t.count, t.inBurst, t.inStage, t.last = t.count+1, t.inBurst+1, t.inStage+1, now
	t.longest = max(t.longest, min(t.inBurst, t.inStage))
}
