package diskmodel

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

func TestExactLossesAreReadAsTheyAreWritten(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		groups, tears := [][]int64{{r.Int64N(3)}}, false
		for range r.IntN(4) {
			file := []int64{r.Int64N(4), r.Int64(), r.Int64N(2)}[:1+r.IntN(3)]
			groups, tears = append(groups, file), tears || file[0] >= 2
		}
		if l := exact(int(groups[0][0]), groups[1:]...); !reflect.DeepEqual(l.groups(), groups) || !l.Valid() || l.Tears() != tears {
			t.Fatalf("%v becomes %s, and then %v", groups, l, l.groups())
		}
	}
	for _, l := range []Loss{"", "exact", "exact-", "exact--1", "exact-1.", "exact-+1", "exact-0-a", "exact-9223372036854775808"} {
		if l.Valid() {
			t.Errorf("%q is valid", l)
		}
	}
}

func TestExploreSaysWhetherItHasTriedEverySeries(t *testing.T) {
	const all = 1 + 2 + 3
	for limit := 1; limit <= all+1; limit++ {
		seen := make(map[[2]int64]bool)
		complete := explore(limit, func(c *choices) {
			first := c.next(3)
			seen[[2]int64{first, c.next(first + 1)}] = true
		})
		if len(seen) != min(limit, all) || complete != (limit >= all) {
			t.Errorf("with a limit of %d, it tries %v, and complete is %t", limit, seen, complete)
		}
	}
}
