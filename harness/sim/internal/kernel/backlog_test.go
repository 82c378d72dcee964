//go:build linux && amd64

package kernel

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/link"
)

// arrivals sends three segments on each of two connections to a paused machine, and returns the
// order in which they take effect after the pause.
func arrivals(t *testing.T, seed int64) (order string) {
	w := &World{
		Config:  Config{Seed: seed, Conditions: link.Conditions{Latency: time.Millisecond, Spread: 1}},
		network: network{links: make(map[[2]netip.Addr]*link.Link), hosts: make(map[netip.Addr]*Machine)},
	}
	w.Rand = func(stream string) *rand.Rand { return history.Rand(seed, stream) }
	machine := func(address string) *Machine {
		return w.AddMachine(MachineConfig{Name: address, Addresses: []netip.Addr{netip.MustParseAddr(address)}})
	}
	run := func() {
		for w.runDue() || w.advance() {
		}
	}
	from, to := machine("10.0.0.1"), machine("10.0.0.2")
	to.Pause(true)
	for _, segments := range []string{"abc", "xyz"} {
		s := from.newSocket(unix.AF_INET, unix.SOCK_STREAM)
		s.local, s.remote = s.inet(netip.AddrPortFrom(from.Addresses[0], 1)), s.inet(netip.AddrPortFrom(to.Addresses[0], 1))
		s.peer = to.newSocket(unix.AF_INET, unix.SOCK_STREAM)
		for _, segment := range segments {
			s.send(nil, func() { order += string(segment) })
		}
	}
	if run(); order != "" {
		t.Fatalf("%q took effect during the pause", order)
	}
	to.Pause(false)
	run()
	return order
}

func TestConnectionsRaceAfterAPause(t *testing.T) {
	orders := make(map[string]bool)
	for seed := range int64(100) {
		order := arrivals(t, seed)
		first, second := strings.NewReplacer("x", "", "y", "", "z", "").Replace(order), strings.NewReplacer("a", "", "b", "", "c", "").Replace(order)
		if first != "abc" || second != "xyz" || order != arrivals(t, seed) {
			t.Fatalf("seed %d: the order %s breaks that of a connection, or does not repeat", seed, order)
		}
		orders[order] = true
	}
	if !orders["abcxyz"] || !orders["xyzabc"] || len(orders) < 6 {
		t.Errorf("only these orders occur: %v", orders)
	}
}
