package runspec

import (
	"reflect"
	"testing"
	"time"

	"rift/harness/system"
)

// TestARecordedTestIsAskedForAgain has swarms that may draw faults of disks. Whether one has, its
// test is taken again as it was recorded, with the same faults.
func TestARecordedTestIsAskedForAgain(t *testing.T) {
	lossy := make(map[bool]int)
	for seed := range int64(20) {
		o := Options{System: "node", Workload: "register", Nemesis: simulatedKinds(system.Reference{}, 5), Swarm: true, Nodes: 5, Concurrency: "1n", Time: 5 * time.Second, OpTimeout: time.Second, Seed: seed}
		was, err := New(o)
		if err != nil {
			t.Fatal(err)
		}
		lossy[was.Test.Disk != ""]++
		again, err := FromTest(was.Test, "")
		if err != nil || !reflect.DeepEqual(again.Test, was.Test) || !reflect.DeepEqual(again.Faults(), was.Faults()) {
			t.Errorf("seed %d, disk %q: %v\n%+v\n%+v", seed, was.Test.Disk, err, was.Test, again.Test)
		}
	}
	if lossy[true] == 0 || lossy[false] == 0 {
		t.Errorf("lossy disks: %v; want runs with and without", lossy)
	}
}
