// Package load bounds what is under way on a node.
package load

import (
	"context"
	"sync/atomic"

	"rift/node/internal/kv"
)

const (
	// MaxBytes bounds what all requests under way may take in memory, in bytes. Whoever comes then
	// is told to come again later. That request has certainly not changed anything, and the node
	// does not run out of memory.
	MaxBytes = 256 << 20
	// requestLoad is what each request counts for besides its body.
	requestLoad = 4 << 10
)

// A Load is what is under way on a node, and bounds it.
type Load struct {
	maxRequests int64
	Requests    atomic.Int64 // without those that only wait for something to happen
	Bytes       atomic.Int64
}

// NewLoad returns a Load that admits up to maxRequests requests at once.
func NewLoad(maxRequests int) *Load { return &Load{maxRequests: int64(maxRequests)} }

// Accept admits a request with a body of the given size, until release is called.
func (l *Load) Accept(size int) (release func(), err error) {
	if now := l.Requests.Add(1); now > l.maxRequests {
		l.Requests.Add(-1)
		return nil, kv.Definite(kv.CodeOverloaded, "%d requests are under way, and no more are allowed (-max-requests); try again later", now-1)
	}
	lighter, err := l.Weigh(size)
	if err != nil {
		l.Requests.Add(-1)
		return nil, err
	}
	return func() { lighter(); l.Requests.Add(-1) }, nil
}

// Weigh is accept for requests that do not count: only what they take in memory does.
func (l *Load) Weigh(size int) (release func(), err error) {
	weight := int64(size + requestLoad)
	if l.Bytes.Add(weight) > MaxBytes {
		l.Bytes.Add(-weight)
		return nil, kv.Definite(kv.CodeOverloaded, "the requests under way take all memory that is allowed; try again later")
	}
	return func() { l.Bytes.Add(-weight) }, nil
}

// Holding returns a function that has what the answer to a request takes in memory count as under
// way until ctx ends, which it does when the request has been answered.
func (l *Load) Holding(ctx context.Context) func(bytes int) error {
	return func(bytes int) error {
		if bytes < requestLoad { // which each request counts for anyway
			return nil
		}
		release, err := l.Weigh(bytes)
		if err == nil {
			context.AfterFunc(ctx, release)
		}
		return err
	}
}

// UnderWay returns how many requests are under way.
func (l *Load) UnderWay() uint64 { return uint64(max(0, l.Requests.Load())) }
