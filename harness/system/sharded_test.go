package system

import (
	"testing"

	"rift/nemesis"
)

// ranges returns a range for each pair of bounds.
func ranges(bounds ...string) (all []nemesis.KeyRange) {
	for i := 0; i < len(bounds); i += 2 {
		all = append(all, nemesis.KeyRange{From: bounds[i], To: bounds[i+1]})
	}
	return all
}

func TestAGroupMustOwnWhatTheMapSays(t *testing.T) {
	r := ranges("", "f", "f", "m", "m", "")
	m := nemesis.ShardMap{Shards: []nemesis.Shard{{KeyRange: r[0], Group: "g1"}, {KeyRange: r[1], Group: "g1"}, {KeyRange: r[2], Group: "g2"}}}
	for _, c := range []struct {
		owned []nemesis.KeyRange
		want  bool
	}{
		{ranges("", "m"), true},
		{ranges("", "c", "c", "m"), true},
		{nil, false},
		{ranges("", "l"), false},
		{ranges("", "n"), false},
		{ranges("", "b", "c", "m"), false},
		{ranges("", "m", "x", "y"), false},
	} {
		if err := agrees(m, "g1", nemesis.Ownership{Owned: c.owned}); (err == nil) != c.want {
			t.Errorf("owning %v: %v, want agreement: %t", c.owned, err, c.want)
		}
	}
}

func TestAMapMustHaveEachKeyOnce(t *testing.T) {
	for _, c := range []struct {
		ranges []nemesis.KeyRange
		want   bool
	}{
		{ranges("", ""), true},
		{ranges("", "m", "m", ""), true},
		{nil, false},
		{ranges("a", ""), false},
		{ranges("", "m"), false},
		{ranges("", "m", "n", ""), false},
		{ranges("", "", "", ""), false},
		{ranges("", "m", "m", "c", "c", ""), false},
	} {
		var shards []nemesis.Shard
		for _, r := range c.ranges {
			shards = append(shards, nemesis.Shard{KeyRange: r})
		}
		if got := complete(shards); got != c.want {
			t.Errorf("complete(%v) = %t", c.ranges, got)
		}
	}
}
