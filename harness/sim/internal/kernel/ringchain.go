//go:build linux && amd64

package kernel

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/uring"
)

// A chain is a request with those that are linked to it. One worker serves them in order.
type chain struct {
	ring     *ring
	requests []*ringRequest
	drains   bool // it runs alone
	worker   *thread
	current  *ringRequest // nil while it waits for other chains
}

// submit starts up to n requests of the submission ring, and returns how many it has taken.
func (t *thread) submit(r *ring, n uint32) (taken uint32) {
	c := &chain{ring: r}
	for stop := false; taken < n && !stop; taken++ {
		entry, ok := r.Take()
		if !ok {
			break
		}
		q := &ringRequest{SQE: entry}
		q.invalid = t.prepareRequest(r, q)
		if c.add(q); q.Flags&(uring.Link|uring.HardLink) == 0 {
			t.startWorker(c.run)
			c, stop = &chain{ring: r}, q.invalid != 0 && !r.submitsAll
		}
	}
	if len(c.requests) > 0 {
		t.startWorker(c.run)
	}
	return taken
}

// add appends a request. A linked timeout becomes the limit of the one before it.
func (c *chain) add(q *ringRequest) {
	c.drains = c.drains || q.Flags&uring.Drain != 0
	if last := len(c.requests) - 1; q.Op == uring.LinkTimeout && q.invalid == 0 {
		if last >= 0 && c.requests[last].Op != uring.LinkTimeout {
			c.requests[last].limit, q.reported = q, q.Flags&uring.SkipSuccess != 0 // it cannot fail
		} else {
			q.invalid = unix.EINVAL
		}
	}
	c.requests = append(c.requests, q)
}

// run serves the chain. If one of its requests is invalid, none runs.
func (c *chain) run(w *thread) {
	r := c.ring
	c.worker, r.chains = w, append(r.chains, c)
	broken := slices.ContainsFunc(c.requests, func(q *ringRequest) bool { return q.invalid != 0 }) || w.await(never, c.mayBegin, &r.queue) != 0
	for _, q := range c.requests {
		switch {
		case q.reported:
		case broken || w.dead || r.closed:
			c.report(q, failure(cmp.Or(q.invalid, unix.ECANCELED)))
		case !c.step(q) && q.Flags&uring.HardLink == 0:
			broken = true
			for _, rest := range c.requests { // a request that reports only its failure speaks for them
				rest.reported = rest.reported || q.Flags&uring.SkipSuccess != 0
			}
		}
	}
	r.chains = remove(r.chains, c)
	r.notify(0)
}

func (c *chain) mayBegin() bool {
	first := c.ring.chains[0]
	return first == c || !c.drains && c.ring.chains[slices.IndexFunc(c.ring.chains, func(o *chain) bool { return o == c || o.drains })] == c
}

// step serves one request, and reports whether the chain may continue.
func (c *chain) step(q *ringRequest) (ok bool) {
	w := c.worker
	var alarm *timer
	if q.limit != nil {
		alarm = w.world.at(w.deadline(q.limit.expiry.left(w)), func() { c.expire(q.limit) })
	}
	c.current, w.sum = q, 0
	result := c.serve(q)
	if result == failure(unix.EINTR) && (w.worker.canceled || w.dead) {
		result = failure(unix.ECANCELED)
	}
	c.current, w.worker.canceled = nil, false
	w.world.cancel(alarm)
	if ok = !q.failsWith(result); !ok || q.Flags&uring.SkipSuccess == 0 {
		c.report(q, result)
	}
	if q.reported = true; q.limit != nil {
		c.report(q.limit, failure(unix.ECANCELED))
	}
	return ok
}

// report posts the last result of a request, unless it has had that.
func (c *chain) report(q *ringRequest, result int64) {
	if q.reported {
		return
	}
	if q.reported = true; q.Op == uring.Timeout && result != failure(unix.ECANCELED) {
		c.ring.expired++
	} else {
		c.ring.completed++
	}
	c.worker.recordRequest(q.Op.String(), q.FD, result)
	c.ring.post(uring.CQE{UserData: q.UserData, Result: int32(result)})
}

// expire cancels the current request, since its linked timeout has passed.
func (c *chain) expire(limit *ringRequest) {
	if !c.cancelable() {
		c.report(limit, failure(unix.EALREADY))
		return
	}
	c.report(limit, failure(unix.ETIME))
	c.cancel()
}

func (c *chain) cancelable() bool { return c.worker.worker.cancelable && !c.worker.dead }

// cancel ends the chain's wait, unless that is for the disk. It reports whether it has.
func (c *chain) cancel() bool {
	ok := c.cancelable()
	if ok {
		c.worker.cancelWait()
	}
	return ok
}

// running returns the other chains of the ring whose current request matches.
func (c *chain) running(matches func(*ringRequest) bool) []*chain {
	return slices.DeleteFunc(slices.Clone(c.ring.chains), func(o *chain) bool { return o == c || o.current == nil || !matches(o.current) })
}

// cancelFirst cancels the first of some chains, and returns the result of the request for that.
func cancelFirst(chains []*chain) int64 {
	if len(chains) == 0 {
		return failure(unix.ENOENT)
	}
	return failure(errnoUnless(chains[0].cancel(), unix.EALREADY))
}
