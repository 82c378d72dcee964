package nemesis

import (
	"testing"
	"time"

	"rift/internal/objectstore/control"
)

func TestASweepShortensTheListingAfterEachKill(t *testing.T) {
	for seed := range int64(20) {
		plan, _ := drawObjectSweep(seed, 30*time.Second, choicesOf(t, ObjectSweep))
		kills := 0
		for i, f := range plan {
			if f.Kind != "kill" {
				continue
			}
			kills++
			if next := plan[i+1]; next.Lane != f.Lane || !next.Trigger.Follows() || next.Args["mode"] != string(control.Short) {
				t.Errorf("seed %d: %s is followed by %s", seed, f, next)
			}
		}
		if kills == 0 {
			t.Errorf("seed %d has no kill", seed)
		}
	}
}
