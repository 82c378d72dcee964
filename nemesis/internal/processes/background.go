package processes

import (
	"context"
	"errors"
	"fmt"

	"rift/internal/base/sched"
)

// background is work that a fault starts in Inject and stops in Heal.
type background struct {
	stop  chan struct{}   // closed to stop it
	ended <-chan struct{} // closed when err is set
	err   error
}

// inBackground starts do, which must return soon after stop is closed. Its context is not canceled
// with ctx: a node that is being restarted when the main phase ends must still be started.
func inBackground(ctx context.Context, do func(ctx context.Context, stop <-chan struct{}) error) *background {
	b := &background{stop: make(chan struct{})}
	b.ended = sched.Go(ctx, func() { b.err = do(context.WithoutCancel(ctx), b.stop) })
	return b
}

// end stops the work and waits for its result, or until the context is done.
func (b *background) end(ctx context.Context) error {
	if !sched.Closed(b.stop) {
		close(b.stop)
	}
	if !sched.Wait(ctx, b.ended) {
		return fmt.Errorf("%w: %w", errStillGoing, ctx.Err())
	}
	return b.err
}

// errStillGoing reports that background work did not stop in time.
var errStillGoing = errors.New("the fault's background work has not finished")
