//go:build !wasip1

package nodecmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// How much garbage may gather before it is collected: a share of what is in use, in percent, and at
// least garbageMin bytes. Go's own share of 100 is much for a program whose data is all in memory;
// and with little data, any share is soon reached, and the node would do little but collect.
const (
	garbageShare = 40
	garbageMin   = 16 << 20
)

// garbagePercent returns the value of GOGC for a heap of live bytes.
func garbagePercent(live uint64) int {
	return int(max(garbageShare, garbageMin*100/max(live, 1<<20)))
}

// boundGarbage sets GOGC, now and after each collection.
func boundGarbage() {
	now := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(now)
	is, should := int(now[1].Value.Uint64()), garbagePercent(now[0].Value.Uint64())
	if 10*max(is-should, should-is) > should { // a change stops the program for a moment
		debug.SetGCPercent(should)
	}
	type unused struct{ _ *int }
	runtime.AddCleanup(new(unused), func(int) { boundGarbage() }, 0) // the next collection finds it
}
