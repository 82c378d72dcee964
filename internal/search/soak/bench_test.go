package soak

import (
	"context"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"rift/internal/search/trial"
)

// BenchmarkLongSoak has 64 stand-in workers perform 50,000 runs, each as long as that of a trivial
// command. Every tenth fails. It reports how busy they were, and compares the process's CPU time
// and heap late in the soak with those early in it.
func BenchmarkLongSoak(b *testing.B) {
	const runs, early, span, length = 50_000, 2000, 5000, 160 * time.Millisecond
	for b.Loop() {
		var busy atomic.Int64
		var cpu, heap [4]float64
		s := newSoak(b, &standIn{run: func(ctx context.Context, number int) (string, error) {
			if i := slices.Index([]int{early, early + span, runs - span, runs}, number); i >= 0 {
				var used syscall.Rusage
				var stats runtime.MemStats
				runtime.GC()
				runtime.ReadMemStats(&stats)
				_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used)
				cpu[i], heap[i] = float64(used.Utime.Nano()+used.Stime.Nano()), float64(stats.HeapAlloc)
			}
			took := length/2 + rand.N(length)
			time.Sleep(took)
			busy.Add(int64(took))
			return everyTenth(ctx, number)
		}}, runs, trial.MaxJobs)
		began := time.Now()
		work(b, s)
		b.ReportMetric(100*float64(busy.Load())/float64(trial.MaxJobs*time.Since(began)), "%busy")
		b.ReportMetric((cpu[3]-cpu[2])/span/1e6, "late-cpu-ms/run")
		b.ReportMetric((cpu[3]-cpu[2])/(cpu[1]-cpu[0]), "late/early-cpu")
		b.ReportMetric(heap[3]/heap[1], "late/early-heap")
	}
}
