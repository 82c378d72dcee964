package sim

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/internal/scheduler"
	"rift/internal/diskmodel"
)

// threadsOutput builds testdata/threads with the patched runtime. The result runs it.
func threadsOutput(t *testing.T) func(seed int64, env ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "threads.wasm")
	c := exec.Command("go", "run", "-trimpath", "./engine", "-schedule", t.TempDir(), "-trimpath", "-buildvcs=false", "-o", path, "./testdata/threads")
	c.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	wasm, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	program, err := LoadProgram(t.Context(), wasm, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = program.Close(context.Background()) })
	return func(seed int64, env ...string) string {
		var out strings.Builder
		w, ip := newWorld(t.Context(), history.Test{Seed: seed}, calm), netip.AddrFrom4([4]byte{10, 0, 0, 1})
		m := &machine{world: w, program: program, name: "n1", env: env, output: &out, host: w.net.join(ip.String()), disk: newDisk(w, diskmodel.Ext4, 0, time.Second)}
		m.start()
		if err := w.until(func() bool { return m.process == nil }); err != nil || w.now < time.Second {
			t.Fatalf("after %s: %v", w.now, err)
		}
		return out.String()
	}
}

func TestThePatchedRuntimeSyncsConcurrentlyAndDelaysGoroutines(t *testing.T) {
	need.Full(t)
	run := threadsOutput(t)
	if got := run(1); !strings.HasPrefix(got, "concurrent true\ndelayed false\n") {
		t.Errorf("without delays: %s", got)
	}
	delayed := 0
	for seed := range int64(10) {
		if strings.Contains(run(seed, scheduler.DelayVariable+"=2"), "delayed true") {
			delayed++
		}
	}
	if delayed == 0 || delayed == 10 {
		t.Errorf("%d of 10 seeds have a slow place", delayed)
	}
}
