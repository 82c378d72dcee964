//go:build !wasip1

package nodecmd

import (
	"context"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"syscall"

	_ "rift/cmd/internal/program/fdcheck" // an error instead of a crash before main
	"rift/node"
)

// Main runs a node with these arguments until it is interrupted, and then exits the process.
func Main(args []string) {
	if os.Getenv("GOGC") == "" {
		boundGarbage()
	}
	// The goroutine of signal.NotifyContext would end with the node, and hide one that has leaked.
	ctx, stop := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		for range signals {
			stop()
		}
	}()
	os.Exit(Run(ctx, node.LocalHost(), args, os.Stdout, os.Stderr))
}

// Garbage may grow to garbageShare percent of the live heap before a collection, and at least to
// garbageMin bytes. Go's default of 100 percent is wasteful when all data is in memory; without a
// minimum, a node with little data would collect constantly.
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
	if 10*max(is-should, should-is) > should { // a change briefly stops the world
		debug.SetGCPercent(should)
	}
	type unused struct{ _ *int }
	runtime.AddCleanup(new(unused), func(int) { boundGarbage() }, 0) // the next collection finds it
}
