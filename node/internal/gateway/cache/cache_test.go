package cache

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"rift/internal/base/bubble"
	"rift/node/internal/kv"
)

// counting returns a fetch whose value is the number of its calls.
func counting() Fetch {
	calls := 0
	return func(context.Context) Result { calls++; return Result{Value: calls} }
}

func TestWhatIsCached(t *testing.T) {
	key, prefix := Read{Keys: kv.OneKey("a"), Stale: true}, Read{Keys: kv.Range{From: "a", To: "b"}, Stale: true}
	for _, test := range []struct {
		name    string
		read    Read
		between func(*Cache, *Read)
		cached  bool
	}{
		{"young", key, func(*Cache, *Read) { time.Sleep(time.Second - 1) }, true},
		{"old", key, func(*Cache, *Read) { time.Sleep(time.Second) }, false},
		{"linearizable", Read{}, func(*Cache, *Read) {}, false},
		{"another token", key, func(_ *Cache, r *Read) { r.Authorization = "other" }, false},
		{"another key written", key, func(c *Cache, _ *Read) { c.Invalidate(kv.OneKey("b")) }, true},
		{"key written", key, func(c *Cache, _ *Read) { c.Invalidate(key.Keys) }, false},
		{"range written", key, func(c *Cache, _ *Read) { c.Invalidate(prefix.Keys) }, false},
		{"key of a range written", prefix, func(c *Cache, _ *Read) { c.Invalidate(key.Keys) }, false},
	} {
		bubble.Test(t, func(t *testing.T) {
			c, fetch := New(time.Second, 1<<20), counting()
			c.Get(t.Context(), test.read, fetch)
			test.between(c, &test.read)
			if cached := c.Get(t.Context(), test.read, fetch).Value == 1; cached != test.cached {
				t.Errorf("%s: cached = %v", test.name, cached)
			}
		})
	}
}

func TestWriteDuringFetch(t *testing.T) {
	c, r := New(time.Hour, 1<<20), Read{Keys: kv.OneKey("a"), Stale: true}
	c.Get(t.Context(), r, func(context.Context) Result { c.Invalidate(r.Keys); return Result{Value: "old"} })
	if got := c.Get(t.Context(), r, counting()).Value; got != 1 {
		t.Errorf("got %v after the write", got)
	}
}

func TestMaxBytes(t *testing.T) {
	c := New(time.Hour, 4096)
	for i := range 100 {
		c.Get(t.Context(), Read{Request: fmt.Sprint(i), Stale: true}, counting())
	}
	if n := c.Bytes(); n < 3000 || n > 4096 {
		t.Errorf("the cache has %d bytes", n)
	}
}

func TestCallersShareOnlyALaterFetch(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c, count := New(0, 0), counting()
		results := make([]Result, 5)
		for i := range results {
			timeout := time.Minute
			if i == 1 { // it opens the second round, and leaves in the middle of it
				timeout = 1500 * time.Millisecond
			}
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			go func() {
				results[i] = c.Get(ctx, Read{}, func(ctx context.Context) Result {
					time.Sleep(time.Second)
					return Result{Value: count(ctx).Value, Err: ctx.Err()}
				})
			}()
			synctest.Wait()
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		for i, want := range []any{1, nil, 2, 2, 2} {
			if got := results[i]; got.Value != want || (got.Err != nil) != (want == nil) {
				t.Errorf("caller %d got %+v, want %v", i, got, want)
			}
		}
		if len(c.rounds) > 0 {
			t.Error("a round is left")
		}
	})
}
