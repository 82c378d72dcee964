package sim

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/lossyfs"
)

// A flush is an fsync in progress.
type flush struct {
	*descriptor
	until   time.Duration                  // when the disk would be done without faults
	delayed map[*malfunction]time.Duration // when it would be done with each of them
	polled  time.Duration                  // when the program last asked
}

// stallPoll is how often a delayed fsync checks whether its fault has been healed.
const stallPoll = 20 * time.Millisecond

// beginFlush begins an fsync of the file that the first argument names. It returns nil if that is
// no file.
func (c call) beginFlush() *flush {
	d, disk := c.file(0), c.machine.disk
	if d == nil || d.file == nil {
		return nil
	}
	if c.dies() {
		panic(errEnded)
	}
	f := &flush{descriptor: d, until: disk.world.now + disk.syncTime, delayed: make(map[*malfunction]time.Duration)}
	for _, m := range disk.faults {
		if m.delay > 0 && m.hit(callSync, d.path) {
			f.delayed[m] = f.until + m.delay
		}
	}
	return f
}

// left returns how long to wait before asking again, or 0 if the fsync may complete.
func (f *flush) left(d *disk) time.Duration {
	left := max(0, f.until-d.world.now)
	for m, until := range f.delayed {
		if slices.Contains(d.faults, m) {
			left = max(left, min(until-d.world.now, stallPoll))
		}
	}
	return left
}

// complete ends the fsync, and returns its result.
func (f *flush) complete(d *disk) errno {
	if refused := d.failure(callSync, f.path); refused != success {
		d.failSync(f.file)
		return refused
	}
	d.sync(f.file)
	return success
}

func (c call) completeFlush(f *flush) errno {
	return c.record(history.DiskCall{Call: lossyfs.CallSync, File: f.file.path}, f.complete(c.machine.disk))
}

// sync is fd_sync, which blocks the whole process.
func (c call) sync() errno {
	f, disk := c.beginFlush(), c.machine.disk
	if f == nil {
		return errBadFD
	}
	for left := f.left(disk); left > 0; left = f.left(disk) {
		c.waitFor(left)
	}
	return c.completeFlush(f)
}

// pollSync is scheduler.SyncFunction, which lets the process run on.
func (c call) pollSync() int64 {
	number, disk := c.number(1), c.machine.disk
	f := c.flushes[number]
	if f == nil {
		if f = c.beginFlush(); f == nil {
			return -int64(errBadFD)
		}
		c.flushes[number] = f
	} else if f.polled == disk.world.now { // its sleep was so short that reading the clock ended it
		c.waitFor(min(f.left(disk), time.Microsecond))
	}
	f.polled = disk.world.now
	if left := f.left(disk); left > 0 {
		return int64(left)
	}
	delete(c.flushes, number)
	return -int64(c.completeFlush(f))
}
