// Package bubble runs tests in virtual time. Use it in place of [synctest.Test].
//
// In Go 1.26, all timers of a synctest bubble share one context of the race detector. If two
// threads receive from expired timers at once, they corrupt it, and the test binary crashes (Go
// issue 78156). So with the race detector, a process uses one processor while it has a bubble. The
// detector still finds races then, since it looks for missing synchronization and not for overlap.
package bubble

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

var (
	mu         sync.Mutex
	open       int // bubbles
	processors int // before the first of them
)

// Test is like [synctest.Test].
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if detectsRaces() {
		enter()
		defer leave()
	}
	synctest.Test(t, test)
}

func detectsRaces() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func enter() {
	mu.Lock()
	defer mu.Unlock()
	if open++; open == 1 {
		processors = runtime.GOMAXPROCS(1)
	}
}

func leave() {
	mu.Lock()
	defer mu.Unlock()
	if open--; open == 0 {
		runtime.GOMAXPROCS(processors)
	}
}
