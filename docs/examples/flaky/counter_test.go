// Package flaky has a test that almost always passes.
package flaky

import (
	"sync/atomic"
	"testing"
	"time"
)

func TestCounter(t *testing.T) {
	var count atomic.Int64
	jobs := make(chan int64)
	defer close(jobs)
	go func() {
		for n := range jobs {
			time.Sleep(time.Millisecond) // its work
			count.Add(n)
		}
	}()
	for want := int64(1); want <= 50; want++ {
		jobs <- 1
		time.Sleep(20 * time.Millisecond) // the bug: nothing says that this is long enough
		if got := count.Load(); got != want {
			t.Fatalf("counted %d, want %d", got, want)
		}
	}
}
