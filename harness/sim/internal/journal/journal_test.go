package journal

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

var calls = []Call{
	{Time: time.Millisecond, Thread: 2001, Name: "read", Arg: 7, Result: 12, Sum: 1},
	{Time: time.Second, Thread: 2001, Name: "futex", Arg: 0x7fff_0000_1000, Result: -11},
	{Time: time.Second, Thread: 2001, Name: "close", Arg: 7, Result: Unseen},
}

func written(t testing.TB, calls []Call) []byte {
	var b bytes.Buffer
	w := NewWriter(&b)
	w.Thread(2001, "kv on n1")
	for _, c := range calls {
		w.Call(c)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestCompare(t *testing.T) {
	changed := func(change func([]Call)) []Call {
		other := slices.Clone(calls)
		change(other)
		return other
	}
	const read, closed = "read(7) = 12 by kv on n1 (thread 2001) at 0.001000 s", "close(7) by kv on n1 (thread 2001) at 1.000000 s"
	for name, c := range map[string]struct {
		second []Call
		want   *Difference
	}{
		"the same":   {calls, nil},
		"other data": {changed(func(c []Call) { c[0].Sum++ }), &Difference{Number: 1, First: read, Second: read, Data: true}},
		"later": {
			changed(func(c []Call) { c[2].Time *= 2 }),
			&Difference{Number: 3, First: closed, Second: strings.Replace(closed, "1.0", "2.0", 1)},
		},
		"shorter": {calls[:2], &Difference{Number: 3, First: closed, Second: "nothing more", Shorter: true}},
	} {
		got, err := Compare(bytes.NewReader(written(t, calls)), bytes.NewReader(written(t, c.second)))
		if err != nil || (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, c.want)
		}
	}
}

func TestDamageIsNoticed(t *testing.T) {
	whole, r := written(t, calls), rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		damaged := slices.Clone(whole)
		at := len(whole) - 1 - r.IntN(20) // in the calls
		damaged[at] ^= 1 << r.IntN(7)
		if d, err := Compare(bytes.NewReader(whole), bytes.NewReader(damaged)); d == nil && err == nil {
			t.Fatalf("byte %d is %#x instead of %#x, and the journals are equal", at, damaged[at], whole[at])
		}
	}
}
