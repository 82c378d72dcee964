package kvmodel

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// canned gives one response to every request.
type canned struct {
	status int
	body   string
}

func (c *canned) Send(context.Context, attempt.Request) (int, []byte, error) {
	return c.status, []byte(c.body), nil
}

// The tests against a real node are in cmd/riftcmd.
func TestOnlyErrorsThatNoFaultCausesAreWrong(t *testing.T) {
	for name, tt := range map[string]struct {
		canned
		wrong, definite bool
	}{
		"no leader": {canned{503, `{"error":{"code":"no_leader","definite":true}}`}, false, true},
		"deposed":   {canned{503, `{"error":{"code":"leadership_lost"}}`}, false, false},
		"garbled":   {canned{502, `Bad Gateway`}, false, false},
		"denied":    {canned{403, `{"error":{"code":"permission_denied","definite":true}}`}, true, false},
	} {
		c := New(&tt.canned, 1, "root")
		c.prepare = c.prepare[1:] // the next is a write
		result, err := c.Step(t.Context(), 1)
		if (result.Wrong != nil) != tt.wrong || (err == nil) != tt.wrong || errors.Is(err, ops.ErrDidNotHappen) != tt.definite {
			t.Errorf("%s: got %+v, %v", name, result, err)
		}
	}
}

func TestATransactionIsOneRevision(t *testing.T) {
	s, a := &store{keys: table{}}, span{Key: "a"}
	put := func(value string) operation { return operation{Op: "put", span: a, Value: &value} }
	for i, tt := range []struct {
		txn
		want string // the key afterwards, or the error
	}{
		{txn{Then: []operation{put("1"), put("2")}}, `"value":"2","revision":1,"create_revision":1,"version":1`},
		{txn{Then: []operation{{Op: "add", span: a, Value: new("5")}}}, `"value":"7","revision":2,"create_revision":1,"version":2`},
		{txn{Then: []operation{put("x"), {Op: "append", span: a, Value: new("1")}}}, refused},
		{txn{Compare: []comparison{{span: a, Value: new("7"), Is: "<"}}, Else: []operation{{Op: "delete", span: a}, put("y")}}, `"create_revision":4,"version":1`},
	} {
		d := s.begin(uint64(i + 1))
		got := d.run(&tt.txn).Error.Code
		if got == "" {
			d.commit()
			got = text(s.keys["a"])
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("transaction %d: got %s, want %s", i+1, got, tt.want)
		}
	}
	if past := s.at(3)["a"]; past.Value != "7" || len(s.at(0)) > 0 {
		t.Errorf("at revision 3: %+v", past)
	}
}

func TestAWatchFromNowFailsOnlyForALaterCompaction(t *testing.T) {
	for resume, wrong := range map[int]bool{11: true, 12: false} {
		c := New(&canned{410, fmt.Sprintf(`{"error":{"code":"revision_compacted","revision":%d}}`, resume)}, 1, "root")
		c.seen, c.random = 10, rand.New(rand.NewPCG(1, 0))
		r := c.watch()
		for r.expect == nil || r.user != "root" || r.Query.Has("revision") {
			r = c.watch()
		}
		if result, err := c.do(t.Context(), r); err != nil || (result.Wrong != nil) != wrong {
			t.Errorf("resume at %d: got %+v, %v", resume, result, err)
		}
	}
}
