package workloads

import (
	"math/rand/v2"
	"testing"
)

func TestCrashSizes(t *testing.T) {
	for _, c := range []struct {
		mix, largest string
		least, most  int // of the largest value
	}{
		{CrashMix, "random", 4096, 10_000},
		{BulkMix, "random", 60_000, 64_000},
		{CrashMix, "100B", 100, 100},
		{BulkMix, "100B", 100, 100},
	} {
		p, largest := Params{Options: map[string]string{MixOption: c.mix, largestValue.Name: c.largest}}, 0
		r := rand.New(rand.NewPCG(1, 2))
		for range 1000 {
			largest = max(largest, crashSize(p, r))
		}
		if largest < c.least || largest > c.most {
			t.Errorf("%v: the largest value has %d bytes", p.Options, largest)
		}
	}
}
