// Package flaky has a test that almost always passes.
package flaky

import (
	"sync"
	"sync/atomic"
	"testing"
)

type counter struct{ n atomic.Int64 }

func (c *counter) add() {
	n := c.n.Load()
	c.n.Store(n + 1) // the bug: another goroutine may have added meanwhile
}

func TestCounter(t *testing.T) {
	var c counter
	var wg sync.WaitGroup
	wg.Go(c.add)
	wg.Go(c.add)
	if wg.Wait(); c.n.Load() != 2 {
		t.Errorf("counted %d, want 2", c.n.Load())
	}
}
