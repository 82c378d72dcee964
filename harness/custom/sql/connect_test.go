package sql

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/bubble"
)

func TestAStartingServerGetsOneConnectionAtATime(t *testing.T) {
	first, second := harness.Node{IP: netip.MustParseAddr("10.0.0.1")}, harness.Node{IP: netip.MustParseAddr("10.0.0.2")}
	bubble.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		var refusal error = &pgconn.PgError{Code: "57P03"}
		d := &Driver{dialect: dialect{dial: func(context.Context, account, harness.Node) (connection, error) {
			dials.Add(1)
			time.Sleep(time.Millisecond)
			return nil, refusal
		}}}
		// read lets some new clients read at once, and returns how many of them have connected.
		read := func(n harness.Node, clients int) int64 {
			before := dials.Load()
			for range clients {
				go func() {
					c := &client{driver: d, node: n}
					if _, err := c.Invoke(t.Context(), history.Op{F: "read"}); !errors.Is(err, harness.ErrDidNotHappen) || !errors.Is(err, refusal) {
						t.Errorf("a refused read returned %v", err)
					}
				}()
			}
			time.Sleep(2 * time.Millisecond)
			synctest.Wait()
			return dials.Load() - before
		}
		if at, soon, other := read(first, 1), read(first, 20), read(second, 1); at != 1 || soon != 0 || other != 1 {
			t.Errorf("%d connections at first, %d right after the refusal, and %d to another node; want 1, 0 and 1", at, soon, other)
		}
		time.Sleep(refusalTime)
		if later := read(first, 20); later != 1 {
			t.Errorf("%d connections after the wait, want 1", later)
		}
		time.Sleep(refusalTime)
		refusal = errors.New("connection refused") // the kernel's refusals are cheap
		if one, all := read(first, 1), read(first, 20); one != 1 || all != 20 {
			t.Errorf("%d and %d connections to a server that is down, want 1 and 20", one, all)
		}
	})
}
