//go:build !wasip1

package values

import "testing"

func TestACompactionIsDueWhenItPays(t *testing.T) {
	const length = 1 << 20
	for _, c := range []struct{ records, due uint64 }{
		{10, 8},   // garbageBytes
		{100, 20}, // a quarter of the 80 that are left
	} {
		g := newGarbage()
		for range c.records {
			g.noteSet(length)
		}
		for n := range c.due {
			if len(g.due) > 0 {
				t.Fatalf("due after %d of %d records, want %d", n, c.records, c.due)
			}
			g.noteRemoved(c.records-n, length)
		}
		if len(g.due) == 0 {
			t.Fatalf("not due after %d of %d records", c.due, c.records)
		}
		if first, last, ok := g.take(t.Context()); !ok || first != c.records-c.due+1 || last != c.records {
			t.Errorf("the last %d of %d records: got %d to %d, %t", c.due, c.records, first, last, ok)
		}
		if g.noteRemoved(1, length); len(g.due) > 0 {
			t.Errorf("%d records: due again after one more", c.records)
		}
	}
}
