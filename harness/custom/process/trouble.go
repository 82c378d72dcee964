package process

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
)

// ErrNeverWorked is what errors.Is finds in the error of a program that has never been a client:
// each of its processes ended at once, or wrote what is no answer. It does not help to try again.
var ErrNeverWorked = errors.New("the client has never worked")

// neverWorked marks an error as ErrNeverWorked. Its text stays the same.
type neverWorked struct{ error }

func (neverWorked) Is(target error) bool { return target == ErrNeverWorked }

func (n neverWorked) Unwrap() error { return n.error }

// trouble gathers what a client's processes did that no client should do.
type trouble struct {
	client string      // its command
	worked atomic.Bool // whether one has ever answered
	served atomic.Bool // whether the set-up of the run has succeeded

	mu    sync.Mutex
	first error
	count int
}

// add takes notice of something that a process did.
func (t *trouble) add(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.first == nil {
		t.first = err
	}
	t.count++
}

// blame is add for what is against the protocol. It returns an error that names the client.
func (t *trouble) blame(err error) error {
	t.add(err)
	err = fmt.Errorf("client %q %w", t.client, err)
	if !t.worked.Load() {
		return neverWorked{err}
	}
	return err
}

// err says in one sentence what there was; nil if there was nothing. If the client was the reason
// why the set-up failed, that was said before.
func (t *trouble) err() error {
	if !t.worked.Load() && !t.served.Load() {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch t.count {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("client %q %w", t.client, t.first)
	}
	return fmt.Errorf("client %q %w; there was trouble with it %d times", t.client, t.first, t.count)
}

// reset starts over.
func (t *trouble) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.first, t.count = nil, 0
	t.worked.Store(false)
	t.served.Store(false)
}
