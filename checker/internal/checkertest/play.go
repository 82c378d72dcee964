package checkertest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// Played is an object that operations are carried out on.
type Played struct {
	ask   func(r *rand.Rand) (f, in string)
	Apply func(r *rand.Rand, f, in string) (out string)
}

// Performance says how a played object is used.
type Performance struct {
	Operations, Clients int
	Info                float64 // share of indeterminate operations
	Wrong               float64 // share of responses that are those of another operation
}

// Perform makes up a linearizable history: clients ask, take effect and hear of it in a random
// order.
func Perform(r *rand.Rand, o Played, p Performance) history.History {
	var h history.History
	type client struct {
		history.Op
		in, out string
		stage   int // 0: idle, 1: asked, 2: done
	}
	all := make([]client, p.Clients)
	for i := range all {
		all[i].Process = i
	}
	next, last := p.Clients, ""
	record := func(e history.Op, value string) {
		e.Index, e.Time, e.Value = len(h), time.Duration(len(h))*time.Microsecond, json.RawMessage(value)
		h = append(h, e)
	}
	for asked := 0; ; {
		c := &all[r.IntN(p.Clients)]
		switch {
		case c.stage == 0 && asked < p.Operations:
			c.F, c.in = o.ask(r)
			c.Type, c.stage, asked = history.Invoke, 1, asked+1
			record(c.Op, c.in)
		case c.stage == 1:
			c.stage = 2
			if r.Float64() >= p.Info/2 {
				c.out = o.Apply(r, c.F, c.in)
			}
		case c.stage == 2:
			c.stage, c.Type = 0, history.OK
			if r.Float64() < p.Info || c.out == "" {
				c.Type, c.Error = history.Info, "timeout"
				record(c.Op, c.in)
				*c = client{Op: history.Op{Process: next}}
				next++
				break
			}
			if c.in == "" && last != "" && r.Float64() < p.Wrong {
				c.out, last = last, c.out
			} else if c.in == "" {
				last = c.out
			}
			record(c.Op, c.out)
			c.out = ""
		case !slices.ContainsFunc(all, func(c client) bool { return c.stage > 0 }):
			return h
		}
	}
}

// PlayQueue puts each value in once, and takes out the oldest, or any.
func PlayQueue(fifo bool) Played {
	n := 0
	var there []string
	return Played{
		func(r *rand.Rand) (f, in string) {
			if r.IntN(2) == 0 {
				n++
				return "enqueue", fmt.Sprint(n)
			}
			return "dequeue", ""
		},
		func(r *rand.Rand, f, in string) string {
			if f == "enqueue" {
				there = append(there, in)
				return in
			}
			if len(there) == 0 {
				if fifo {
					return "null"
				}
				return ""
			}
			i := 0
			if !fifo {
				i = r.IntN(len(there))
			}
			out := there[i]
			there = slices.Delete(there, i, i+1)
			return out
		},
	}
}

// PlaySet adds elements, some of them again, and lists all.
func PlaySet(again int) Played {
	n := 0
	var there []string
	return Played{
		func(r *rand.Rand) (f, in string) {
			if r.IntN(2) == 0 {
				if n++; again > 0 && r.IntN(again) == 0 {
					return "add", fmt.Sprint(1 + r.IntN(n))
				}
				return "add", fmt.Sprint(n)
			}
			return "list", ""
		},
		func(_ *rand.Rand, f, in string) string {
			if f == "list" {
				return "[" + strings.Join(there, ",") + "]"
			}
			there = lists.AddOnce(there, in)
			return in
		},
	}
}
