package kvmodel

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"rift/harness/internal/attempt"
)

// The functions in this file and in reads.go return a random request, or the zero one to pass.

// settle evaluates a write for which a response claims a revision. It commits the write unless it
// is refused, and returns the revision that the response must have.
func (c *Client) settle(claimed uint64, evaluate func(*draft) reply) (want reply, revision uint64) {
	d := c.begin(max(claimed, c.seen+1))
	if want = evaluate(d); want.Error.Code == "" && d.orphan {
		want = refusal(noLease)
	}
	if want.Error.Code != "" {
		return want, 0
	}
	d.commit()
	return want, c.current(claimed, d.wrote)
}

// writeKey puts or deletes one key, perhaps on a condition.
func (c *Client) writeKey() request {
	op := operation{Op: "delete", span: c.someKey(), Previous: c.chance(3)}
	r := request{Request: attempt.Request{Method: http.MethodDelete, Path: "/v1/kv/" + op.Key, Query: url.Values{}}, user: c.someUser()}
	if !c.chance(3) {
		op.Op, op.Value, op.Lease = "put", new(c.someValue()), oneOf(c, "", "", c.someLease())
		r.Method, r.Body = http.MethodPut, []byte(*op.Value)
	}
	if r.name = op.Op; op.Lease != "" {
		r.Query.Set("lease", op.Lease)
	}
	if op.Previous {
		r.Query.Set("previous", "true")
	}
	t, like, needs := txn{Then: []operation{op}}, c.someItem(op.Key), read|write
	switch c.random.IntN(5) {
	case 0:
		r.Query.Set("prev-value", like.Value)
		t.Compare = []comparison{{span: op.span, Value: &like.Value}}
	case 1:
		r.Query.Set("prev-revision", fmt.Sprint(like.Revision))
		t.Compare = []comparison{{span: op.span, Revision: &like.Revision}}
	default:
		needs = write
	}
	r.expect = func(got reply) reply {
		old := c.keys[op.Key]
		want, revision := c.settle(got.Cluster, func(d *draft) reply {
			if !d.run(&t).Succeeded {
				return refusal(compareFailed)
			}
			return reply{}
		})
		if want.Error.Code != "" {
			return want
		}
		now := c.keys[op.Key]
		want = reply{item: item{Key: op.Key, Revision: now.Revision, Created: now.Created, Version: now.Version}, Existed: old.exists(), Cluster: revision}
		if op.Previous && (r.user == c.admin || c.may(read, op.span)) {
			want.Previous = old.orNil()
		}
		return want
	}
	r = c.unlessOwned(r, c.isForeign(op.Lease))
	return c.inSession(c.guarded(r, c.may(needs, op.span) && c.mayUse(op.Lease)))
}

// someItem returns an item to compare a key with: mostly its own.
func (c *Client) someItem(key string) item {
	return oneOf(c, c.keys[key], c.keys[key], c.keys[key], c.keys[c.someKey().Key], c.at(c.someRevision())[key])
}

func (c *Client) deleteRange() request {
	op := operation{Op: "delete", span: c.someRange(), Previous: c.chance(2)}
	query := url.Values{"from": {op.Key}, "to": {op.To}, "previous": {strconv.FormatBool(op.Previous)}}
	r := request{Request: attempt.Request{Method: http.MethodDelete, Path: "/v1/kv", Query: query}, name: "delete of a range", user: c.someUser()}
	r.expect = func(got reply) reply {
		want, revision := c.settle(got.Revision, func(d *draft) reply { return *d.applyToRange(op) })
		want.Revision = revision
		return want
	}
	return c.inSession(c.guarded(r, c.mayRun(&txn{Then: []operation{op}})))
}

func (c *Client) transact() request {
	r := request{name: "transaction", user: c.someUser(), reads: c.chance(5)}
	size := 4
	if r.user != c.admin { // or it would seldom be allowed, and never for just one reason
		size = 1
	}
	t := c.someTxn(size, r.reads)
	// Watches rely on each revision having an event, which a key that is put and deleted has not.
	d := c.begin(c.seen + 1)
	if d.run(t); d.wrote && len(d.changes()) == 0 {
		return request{}
	}
	r.Request = attempt.Request{Method: http.MethodPost, Path: "/v1/txn", Body: []byte(text(t))}
	r.expect = func(got reply) reply {
		want, revision := c.settle(got.Revision, func(d *draft) reply { return d.run(t) })
		want.Revision = revision
		return want
	}
	if r = c.guarded(c.unlessOwned(r, c.attachesForeign(t)), c.mayRun(t)); t.readOnly() {
		return r
	}
	return c.inSession(r)
}

func (t *txn) readOnly() bool {
	return !slices.ContainsFunc(slices.Concat(t.Then, t.Else), func(op operation) bool {
		return op.Op != "get" && (op.Txn == nil || !op.Txn.readOnly())
	})
}

// someTxn returns a transaction with up to size operations in each branch.
func (c *Client) someTxn(size int, readOnly bool) *txn {
	t := new(txn)
	for range c.random.IntN(min(size, 3) + 1) {
		t.Compare = append(t.Compare, c.someComparison())
	}
	for range 1 + c.random.IntN(size) {
		t.Then = append(t.Then, c.someOperation(size, readOnly))
	}
	for range c.random.IntN(size) {
		t.Else = append(t.Else, c.someOperation(size, readOnly))
	}
	return t
}

func (c *Client) someComparison() comparison {
	x := comparison{span: oneOf(c, c.someKey(), c.someKey(), c.someKey(), c.someRange()), Is: oneOf(c, "", "", "", "!=", "<", ">")}
	switch like := c.someItem(x.Key); c.random.IntN(6) {
	case 0:
		x.Value = &like.Value
	case 1:
		x.Revision = &like.Revision
	case 2:
		x.Created = &like.Created
	case 3:
		x.Version = &like.Version
	case 4:
		x.Lease = &like.Lease
	default:
		x.Exists, x.Is = new(like.exists()), ""
	}
	return x
}

func (c *Client) someOperation(size int, readOnly bool) operation {
	op := operation{Op: oneOf(c, "get", "get", "put", "put", "put", "delete", "delete", "append", "add", "txn"), span: c.someKey(), Previous: c.chance(4)}
	switch {
	case op.Op == "txn" && size > 1:
		return operation{Op: op.Op, Txn: c.someTxn(size/2, readOnly)}
	case op.Op == "txn" || op.Op == "get" || readOnly:
		return oneOf(c, operation{Op: "get", span: op.span}, operation{Op: "get", span: c.someRange(), Limit: c.random.IntN(3)})
	case op.Op == "delete":
		op.span = oneOf(c, op.span, op.span, op.span, c.someRange())
	case op.Op != "put":
		op.Value = new(strconv.Itoa(c.random.IntN(19) - 9))
	default:
		if op.KeepValue = c.chance(8); !op.KeepValue {
			op.Value, op.ContentType = new(c.someValue()), oneOf(c, "", "", "text/plain")
		}
		if op.KeepLease = c.chance(8); !op.KeepLease {
			op.Lease = oneOf(c, "", "", "", c.someLease())
		}
	}
	return op
}

// useLease grants, renews, revokes or reads a lease, whether it exists or not.
func (c *Client) useLease() request {
	id := c.someLease()
	r := request{Request: attempt.Request{Method: oneOf(c, http.MethodPut, http.MethodPut, http.MethodPost, http.MethodDelete, http.MethodGet), Path: "/v1/leases/" + id}}
	r.name, r.user, r.reads = "lease", c.someUser(), r.Method == http.MethodGet
	switch r.Method {
	case http.MethodPut:
		r.Path += "?ttl=24h"
	case http.MethodPost:
		r.Path += "/keepalive"
	case http.MethodGet:
		r.user = c.admin
	}
	r.expect = func(got reply) reply {
		want, revision := c.settle(got.Revision, func(d *draft) reply { return d.changeLease(r.Method, id) })
		if want.Revision = revision; r.Method == http.MethodPut && want.Error.Code == "" {
			c.granters[id] = r.user
		}
		return want
	}
	return c.guarded(c.unlessOwned(r, c.isForeign(id) && len(c.bound(id)) == 0), c.mayUse(id))
}

func (d *draft) changeLease(method, id string) reply {
	r := reply{item: item{Lease: id}}
	switch {
	case method == http.MethodPut && d.leases[id]:
		return refusal(leaseExists)
	case method == http.MethodPut:
		d.leases[id] = true
	case !d.leases[id]:
		return refusal(noLease)
	case method == http.MethodGet:
		r.Keys = d.bound(id)
	case method == http.MethodDelete:
		d.leases[id] = false
		for _, key := range d.bound(id) {
			d.remove(key)
		}
	}
	return r
}

// compact discards history. Other clients may have got further.
func (c *Client) compact() request {
	revision := min(c.someRevision(), c.seen)
	if revision == 0 || c.chance(2) {
		return request{}
	}
	r := c.setUp(http.MethodPost, fmt.Sprint("/v1/compact?revision=", revision), "")
	r.name, r.user = "compaction", c.someUser()
	r.expect = func(got reply) reply {
		if got.Error.Code == compacted || revision <= c.compacted {
			c.compacted = max(c.compacted, revision, got.Error.Revision)
			return reply{Error: failure{Code: compacted, Revision: c.compacted}}
		}
		c.compacted = revision
		return reply{item: item{Revision: c.current(got.Revision, false)}}
	}
	return c.guarded(r, false)
}

const sequenceHeader = "Rift-Sequence"

// A session has the client's writes that it may repeat.
type session struct {
	sequence int
	latest   request // the last write, if it has succeeded; it expects the same response again
	earlier  request // one before the last that has succeeded; it expects a refusal
}

// inSession makes a third of all writes part of the session.
func (c *Client) inSession(r request) request {
	if !c.chance(3) {
		return r
	}
	s, expect := &c.session, r.expect
	before := s.latest
	s.sequence, s.latest = s.sequence+1, request{}
	r.Header = http.Header{"Rift-Session": {c.hex(0)}, sequenceHeader: {strconv.Itoa(s.sequence)}}
	r.expect = func(got reply) reply {
		want := expect(got)
		if want.Error.Code != "" || r.user != c.admin { // a user's permission for a lease may change
			return want
		}
		s.latest, s.earlier = r, before
		s.latest.expect = func(reply) reply { return want }
		if before.expect != nil {
			s.earlier.expect = func(reply) reply { return refusal(sequenceUsed) }
		}
		return want
	}
	return r
}

// retry repeats a write of the session.
func (c *Client) retry() request {
	r := oneOf(c, c.session.latest, c.session.earlier)
	r.name = "retry of a " + cmp.Or(r.name, "write")
	return r
}
