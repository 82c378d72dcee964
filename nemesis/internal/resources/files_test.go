//go:build linux

package resources

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/reach"
)

// TestLimitForLeavesTheSpare holds the limit against trying every one.
func TestLimitForLeavesTheSpare(t *testing.T) {
	const most = 100
	r := faulttest.Random()
	for range 2000 {
		open := make(map[int]bool)
		for range r.IntN(40) {
			open[r.IntN(60)] = true
		}
		spare, highest := r.IntN(12), 0
		for limit := range most {
			leaves := 0
			for fd := range limit {
				if !open[fd] {
					leaves++
				}
			}
			if leaves != free(open, uint64(limit)) {
				t.Fatalf("open %v: %d are free under limit %d, not %d", open, leaves, limit, free(open, uint64(limit)))
			}
			if leaves == spare {
				highest = limit
			}
		}
		if got := limitFor(open, spare); got != uint64(highest) {
			t.Fatalf("open %v, spare %d: limit %d, want %d", open, spare, got, highest)
		}
	}
}

func TestFilesDoNotNeedANodeThatListens(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	h, _ := c.Host("n1")
	for h.Port++; ; h.Port++ { // the next port that nobody listens on
		k, err := reach.Connect(h, 1)
		if err != nil {
			break
		}
		k.Close()
	}
	l := &filesLimit{spare: 0}
	if _, err := l.lower(faulttest.Brief(t), h); err == nil {
		t.Error("a node that does not listen was seen to accept nothing")
	}
	if p, err := l.raise(faulttest.Brief(t), &h); err != nil || !p.Proven {
		t.Errorf("raise: %+v, error %v", p, err)
	}
}

func TestFilesRunOutInAServerThatForks(t *testing.T) {
	t.Setenv(faulttest.HandsOff, "1")
	h, _ := faulttest.NewProcessCluster(t, 1).Host("n1")
	l := &filesLimit{spare: 3}
	if p, err := l.lower(t.Context(), h); err != nil || !p.Proven || !strings.Contains(p.Saw, "got no spare descriptors") {
		t.Errorf("lower: %+v, error %v", p, err)
	}
	if p, err := l.raise(t.Context(), &h); err != nil || !p.Proven {
		t.Errorf("raise: %+v, error %v", p, err)
	}
}

func TestFilesWaitForANodeThatIsStarting(t *testing.T) {
	h, _ := faulttest.NewProcessCluster(t, 1).Host("n1")
	if !hasSocket(h.PID) {
		t.Error("a node that listens has no socket")
	}
	starting := exec.CommandContext(t.Context(), "sleep", "60")
	faulttest.Check(t, starting.Start())
	t.Cleanup(func() { _ = starting.Wait() })
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if awaitSocket(ctx, starting.Process.Pid); time.Since(began) < 50*time.Millisecond {
		t.Error("a process without a socket counts as started")
	}
}
