package linear

import (
	"fmt"
	"math"
	"slices"

	"rift/checker/internal/decode"
	"rift/checker/internal/timeline"
)

// This file has the footprints of the built-in models. The output of a pending call is unknown, but
// a pass uses only the writes and the changes of such a call.

// registerFootprint returns the footprints of a register with an initial value.
func registerFootprint(first string) func(Call) footprint {
	holds := func(value any) []content { return []content{{"value", value.(string), value == first}} }
	// Each successful cas needs the register to have got its old value once more.
	stores := func(value any) change { return change{total: "writes of " + value.(string), by: 1} }
	return func(c Call) (f footprint) {
		switch in, _ := c.In.(swap); {
		case c.F == "read":
			f.sees = holds(c.Out)
		case c.F == "write":
			f.writes, f.changes = holds(c.In), []change{stores(c.In)}
		case c.F != "cas":
		case c.Pure:
			f.misses = holds(in.old)
		case in.old == in.new:
			f.sees = holds(in.old)
		default:
			replaces := change{total: stores(in.old).total, by: -1, breach: "more cas operations succeeded from a value than writes can have stored it"}
			if in.old == first {
				replaces.limit = -1
			}
			f.sees, f.writes, f.changes = holds(in.old), holds(in.new), []change{replaces, stores(in.new)}
		}
		return f
	}
}

func versionedFootprint(c Call) footprint {
	const versions = "version"
	version, told := c.Out.(int)
	if c.F == "read" {
		c.Out = c.In
	}
	f := registerFootprint(decode.Null)(c)
	told = told && version != anyVersion
	if !c.Pure {
		f.changes, version = append(f.changes, change{total: versions, by: 1}), version-1
	}
	if told {
		f.finds = []amount{{versions, version, "an operation returned a version that does not match the number of updates"}}
	}
	return f
}

// multiFootprint returns the footprints of transactions on registers with an initial state.
func multiFootprint(start items) func(Call) footprint {
	initial := start.split()
	return func(c Call) (f footprint) {
		for _, m := range *c.In.(*[]micro) {
			first, _, _ := lookUp(initial, m.key)
			now := content{m.key, m.value, m.value == first}
			switch own := slices.IndexFunc(f.writes, func(w content) bool { return w.cell == m.key }); {
			case m.write && own >= 0:
				f.writes[own] = now
			case m.write:
				f.writes = append(f.writes, now)
			case own < 0:
				f.sees = append(f.sees, now)
			}
		}
		return f
	}
}

// keyValueFootprint has two cells, so that it still knows whether the key exists after an append.
func keyValueFootprint(c Call) footprint {
	holds := func(value any) []content {
		missing := value == decode.Null
		return []content{{"value", value.(string), missing}, {"missing", fmt.Sprint(missing), missing}}
	}
	switch {
	case c.F == "get":
		return footprint{sees: holds(c.Out)}
	case c.F == "put":
		return footprint{writes: holds(c.In)}
	case c.In == decode.Null: // an empty append
		return footprint{}
	}
	return footprint{writes: holds(c.In)[1:], blurs: []string{"value"}}
}

// counterFootprint returns the footprints of a counter that starts at first.
func counterFootprint(first int) func(Call) footprint {
	const total = "sum"
	finds := func(n int) []amount {
		return []amount{{total, n - first, "an operation returned a sum that the adds around it cannot make"}}
	}
	return func(c Call) (f footprint) {
		if c.F == "read" {
			return footprint{finds: finds(c.Out.(int))}
		}
		by := c.In.(int)
		if by > math.MaxInt32 || by < math.MinInt32 { // the sums could overflow
			return footprint{blurs: []string{total}}
		}
		if out, _ := c.Out.(sum); out.told {
			f.finds = finds(out.n - by)
		}
		f.changes = []change{{total: total, by: by}}
		return f
	}
}

// containerFootprint returns the footprints of a queue or a stack with the given functions.
func containerFootprint(put, take string) func(Call) footprint {
	const size = "size"
	return func(c Call) footprint {
		switch {
		case c.F == put && c.In == decode.Null: // removing it looks like finding nothing
			return footprint{blurs: []string{size}}
		case c.F == put:
			return footprint{changes: []change{{total: size, by: 1}, {total: "copies of " + c.In.(string), by: 1}}}
		case c.Pending:
			return footprint{changes: []change{{total: size, by: -1}}}
		case c.Out == decode.Null:
			return footprint{finds: []amount{{size, 0, fmt.Sprintf("a %s found nothing, although more values were added than can have been removed", take)}}}
		}
		breach := fmt.Sprintf("a %s returned a value more often than it can have been added", take)
		return footprint{changes: []change{{total: size, by: -1}, {total: "copies of " + c.Out.(string), by: -1, breach: breach}}}
	}
}

// withoutRepeats returns the operations on a queue or a stack, except those on values that were
// added more than once. A linearizable history stays so without them.
func withoutRepeats(ops []op) (kept []timeline.Span) {
	added := make(map[any]int)
	for _, o := range ops {
		if o.In != nil {
			added[o.In]++
		}
	}
	for _, o := range ops {
		if added[o.In] <= 1 && added[o.Out] <= 1 {
			kept = append(kept, o.Span)
		}
	}
	return kept
}

// lockFootprint returns the footprints of a lock or a semaphore that can be held limit times.
func lockFootprint(limit int) func(Call) footprint {
	const held = "held"
	return func(c Call) footprint {
		permits, counted := c.In.(int)
		totals := []string{held}
		if !counted {
			permits, totals = 1, append(totals, "held by "+c.In.(string))
		} else if permits > math.MaxInt32 { // the sums could overflow
			return footprint{blurs: totals}
		}
		var f footprint
		for _, total := range totals {
			one := change{total, permits, limit, "an acquire succeeded, although too little can have been released"}
			if c.F == "release" {
				one = change{total, -permits, 0, "a release succeeded, although too little can have been acquired"}
			}
			f.changes = append(f.changes, one)
		}
		return f
	}
}
