package idle

import "testing"

type conn struct{ closed bool }

func (c *conn) Close() error {
	c.closed = true
	return nil
}

func TestAPoolKeepsOneConnectionForEachAddressUntilItIsClosed(t *testing.T) {
	ctx, pool := With(t.Context())
	var kept, second, other, late conn
	From(ctx).Put("a", &kept)
	pool.Put("a", &second)
	pool.Put("b", &other)
	if pool.Take("a") != &kept || pool.Take("a") != nil || !second.closed || other.closed {
		t.Errorf("closed: the second %t, the other %t; or the first was not taken once", second.closed, other.closed)
	}
	pool.Close()
	if pool.Put("a", &late); kept.closed || !other.closed || !late.closed {
		t.Errorf("closed: the one in use %t, the idle one %t, the late one %t", kept.closed, other.closed, late.closed)
	}
}

func TestAContextWithoutAPoolKeepsNothing(t *testing.T) {
	var c conn
	pool := From(t.Context())
	if pool.Put("a", &c); !c.closed || pool.Take("a") != nil {
		t.Error("the connection was kept")
	}
}
