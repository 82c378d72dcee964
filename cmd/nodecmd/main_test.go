package nodecmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

func TestGarbageIsBounded(t *testing.T) {
	for live, want := range map[uint64]int{0: 1600, 8 << 20: 200, 40 << 20: 40, 4 << 30: 40} {
		if got := garbagePercent(live); got != want {
			t.Errorf("%d bytes in use: GOGC %d, want %d", live, got, want)
		}
	}
	data := make([]byte, 100<<20)
	runtime.GC()
	boundGarbage()
	debug.SetGCPercent(1000) // the next collection must correct it; a small difference would stay
	now := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(time.Millisecond) {
		runtime.GC()
		if metrics.Read(now); now[0].Value.Uint64() == garbageShare {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("GOGC is %d with 100 MiB in use, want %d", now[0].Value.Uint64(), garbageShare)
		}
	}
	runtime.KeepAlive(data)
}
