package throttle

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rift/internal/base/bubble"
)

func TestFlood(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		limit, began := New(100), time.Now()
		var flood sync.WaitGroup
		for range 200 {
			flood.Go(func() { _ = limit.Wait(t.Context(), Client{IP: "a"}, 1) })
		}
		synctest.Wait()
		for _, other := range []Client{{IP: "b"}, {IP: "a", Authorization: "token"}} {
			if err := limit.Wait(t.Context(), other, 1); err != nil || time.Since(began) > 0 {
				t.Errorf("%v waited for %s: %v", other, time.Since(began), err)
			}
		}
		flood.Wait()
		if delayed, refused := limit.Delayed.Load(), limit.Refused.Load(); delayed != 100 || refused != 89 || time.Since(began) != maxDelay {
			t.Errorf("%d delayed and %d refused in %s", delayed, refused, time.Since(began))
		}
		time.Sleep(time.Second)
		if err := limit.Wait(t.Context(), Client{IP: "c"}, 500); err != nil || len(limit.due) != 1 {
			t.Errorf("a batch after the flood: %v, with %d clients remembered", err, len(limit.due))
		}
		if limit.Wait(t.Context(), Client{IP: "c"}, 1) == nil {
			t.Error("the batch counted as one request")
		}
	})
}
