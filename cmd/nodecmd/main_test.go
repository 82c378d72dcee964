package nodecmd

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"syscall"
	"testing"
	"time"
)

// leakOnSignal makes this process leak one goroutine for each SIGUSR1.
func leakOnSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	go func() {
		for range signals {
			go func() { select {} }()
			fmt.Fprintln(os.Stderr, "leaked one")
		}
	}()
}

func TestASingleLeakedGoroutineIsReported(t *testing.T) {
	t.Parallel()
	for leaks := range 2 {
		p := launching{role: "leaky program", patience: patience}.launch(t, "-id", "n1", "-trace", t.TempDir())
		send := func(s os.Signal, logged string) {
			t.Helper()
			if err := p.Process.Signal(s); err != nil {
				t.Fatal(err)
			}
			p.await(logged, func() bool { return strings.Contains(p.errors.String(), logged) })
		}
		if leaks == 1 {
			send(syscall.SIGUSR1, "leaked one")
		}
		send(syscall.SIGTERM, "event=stop")
		if want := fmt.Sprintf("event=stop left=%d\n", leaks); !strings.Contains(p.errors.String(), want) {
			t.Errorf("want %q in\n%s", want, p.errors.String())
		}
	}
}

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
