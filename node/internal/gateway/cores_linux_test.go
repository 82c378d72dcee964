package gateway_test

import (
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// pin restricts all threads of this process to a set of cores. Processes that it starts inherit
// the set.
func pin(b *testing.B, cores unix.CPUSet) {
	for changed := true; changed; { // a thread may start another one meanwhile
		changed = false
		for _, task := range must(os.ReadDir("/proc/self/task")) {
			thread := must(strconv.Atoi(task.Name()))
			var now unix.CPUSet
			if unix.SchedGetaffinity(thread, &now) != nil || now == cores {
				continue
			}
			if err := unix.SchedSetaffinity(thread, &cores); err != nil && err != unix.ESRCH {
				b.Fatal(err)
			}
			changed = true
		}
	}
}

// BenchmarkCostOnOwnCore is like BenchmarkCost, but keeps one core for the gateway and the relay.
// They then take no time from the nodes and the clients, as on a machine of their own.
func BenchmarkCostOnOwnCore(b *testing.B) {
	var all, own unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil || all.Count() < 2 {
		b.Fatalf("two cores are needed, and there are %d (error %v)", all.Count(), err)
	}
	last := len(all)*strconv.IntSize - 1
	for !all.IsSet(last) {
		last--
	}
	others := all
	others.Clear(last)
	own.Set(last)
	defer pin(b, all)

	pin(b, others)
	nodes := spawnCluster(b)
	pin(b, own)
	g, r := spawnGateway(nodes[0], "-client-rate", "0"), spawnRelay(b, nodes[0])
	pin(b, others)
	measureCost(b, nodes, g, r)
}
