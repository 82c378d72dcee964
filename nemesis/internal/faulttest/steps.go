package faulttest

import (
	"cmp"
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// Random returns a generator with a fixed seed.
func Random() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// MakeFault creates a fault of the given kind. Its ID defaults to 1.
func MakeFault(t *testing.T, k fault.Kind, p history.PlannedFault) fault.Fault {
	t.Helper()
	p.Kind = k.Name
	p.ID = cmp.Or(p.ID, 1)
	f, err := k.New(p)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// Brief returns a context for a step whose effect can never be seen. It spares the test from
// waiting for the whole of fault.ProofTime.
func Brief(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

// Inject injects a fault, and fails the test on an error.
func Inject(t *testing.T, f fault.Fault, c fault.Cluster) history.Evidence {
	t.Helper()
	e, err := f.Inject(t.Context(), c, Random())
	if err != nil {
		t.Fatalf("inject: %v", err)
	}
	return e
}

// Heal heals a fault, and fails the test on an error.
func Heal(t *testing.T, f fault.Fault, c fault.Cluster) history.Evidence {
	t.Helper()
	e, err := f.Heal(t.Context(), c)
	if err != nil {
		t.Fatalf("heal: %v", err)
	}
	return e
}

// PIDs are the first processes of all nodes, 0 for one that is down.
func PIDs(c *ProcessCluster) []int {
	var list []int
	for _, node := range c.Nodes() {
		h, _ := c.Host(node)
		list = append(list, h.PID)
	}
	return list
}

// KeepQuorum makes a cluster's board keep a quorum.
func KeepQuorum(c fault.Cluster) {
	c.Board().KeepQuorum(c.Nodes, func(node string) bool {
		_, up := c.Host(node)
		return up
	})
}

// Await polls a condition, and fails the test if it is not true within 30 seconds.
func Await(t *testing.T, what string, so func() bool) {
	t.Helper()
	tooLate := time.After(30 * time.Second)
	again := time.NewTicker(5 * time.Millisecond)
	defer again.Stop()
	for !so() {
		select {
		case <-again.C:
		case <-tooLate:
			t.Fatalf("timed out: %s", what)
		}
	}
}

// Check fails the test if there is an error.
func Check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
