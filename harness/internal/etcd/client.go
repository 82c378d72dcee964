package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"

	"google.golang.org/grpc"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/etcd/model"
	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
)

// pageSize is how many elements of a set are read at once. A larger set is read in pages, all at
// the same revision.
const pageSize = 10_000

// smallPage replaces pageSize in some reads, if requests are varied.
const smallPage = 100

// client is one connection to one etcd node.
type client struct {
	attempt.Connection
	serializable bool // reads are served from the node's local state
	varied       bool // see single
	way          int  // for the operation in progress

	revision uint64 // the newest revision that this client knows of
	// the revision up to which its watches have reported all changes; 0: it has not watched
	heard uint64

	held  map[string]claim // locks and elections, by name
	spare int64            // a lease without keys, for the next claim; 0: none

	tokens *Tokens     // nil if the client has no users
	setUp  []setupStep // those that it has completed

	model *model.Client // for random requests; nil until the first

	api     *API
	direct  unary.Conn // in place of the gateway
	dialer  *net.Dialer
	conn    *grpc.ClientConn // for requests; nil until it is needed
	stream  *stream          // for watches; likewise
	watches map[int]*watch   // by their numbers
}

// Close closes the client's connections.
func (c *client) Close() error {
	c.closeStream()
	c.direct.Close()
	if c.conn != nil {
		c.conn.Close()
	}
	return c.Connection.Close()
}

// responseHeader is part of every response. The gateway writes 64-bit numbers as strings, and omits
// zeros.
type responseHeader struct {
	Member   uint64 `json:"member_id,string"`
	Revision uint64 `json:"revision,string"`
}

// keyValue is a key with its value. Both the gateway and Go encode bytes as base64 in JSON.
type keyValue struct {
	Key      []byte `json:"key"`
	Value    []byte `json:"value"`
	Modified uint64 `json:"mod_revision,string"`
	Created  uint64 `json:"create_revision,string"`
	Version  uint64 `json:"version,string"`
}

// rangeRequest asks for a key, or for all keys from Key up to, but not including, End.
type rangeRequest struct {
	Key          []byte `json:"key"`
	End          []byte `json:"range_end,omitempty"`
	Limit        int64  `json:"limit,string,omitempty"`
	Revision     uint64 `json:"revision,string,omitempty"` // 0: now
	Serializable bool   `json:"serializable,omitempty"`
}

type rangeAnswer struct {
	Header responseHeader `json:"header"`
	KVs    []keyValue     `json:"kvs"`
	More   bool           `json:"more"`
}

// json returns the value of the key that was asked for, as the workload wrote it, or null if there
// is none.
func (a rangeAnswer) json() json.RawMessage {
	if len(a.KVs) == 0 {
		return json.RawMessage("null")
	}
	return ops.AsJSON(string(a.KVs[0].Value))
}

type putRequest struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
	Lease int64  `json:"lease,string,omitempty"`
}

// Invoke executes one operation. It sends no request twice.
func (c *client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	if c.varied {
		c.way = ops.Way(op, ways)
	}
	switch op.F {
	case "read":
		return c.read(ctx, op.Key)
	case "write":
		return op.Value, c.put(ctx, op.Key, op.Value)
	case "cas":
		return c.cas(ctx, op)
	case "add":
		return op.Value, c.put(ctx, ops.SetPrefix(op.Key)+string(op.Value), op.Value)
	case "list":
		return c.list(ctx, op.Key)
	case "txn":
		return c.txn(ctx, op)
	case "put-ttl":
		return op.Value, c.putTTL(ctx, op)
	case "revise":
		return c.revise(ctx, op)
	case "read-at":
		return c.readAt(ctx, op)
	case "compact":
		return c.compact(ctx, op)
	case "watch":
		return c.watch(ctx)
	case "delete":
		_, err := c.single(ctx, step{Delete: &deleteRequest{Key: []byte(op.Key)}})
		return nil, err
	case "change":
		return c.change(ctx, op)
	case "scan":
		return c.scan(ctx, op)
	case "flood":
		return c.flood(ctx, op)
	case "open-watch":
		return c.openWatch(ctx, op)
	case "read-watches":
		return c.readWatches(ctx, op)
	case "grant":
		return op.Value, c.grantNumbered(ctx, op)
	case "renew":
		return op.Value, c.renew(ctx, op)
	case "revoke":
		return op.Value, c.revokeNumbered(ctx, op)
	case "acquire":
		return c.take(ctx, ops.LockPrefix+op.Key, c.lock)
	case "release":
		return nil, c.give(ctx, ops.LockPrefix+op.Key, c.unlock)
	case "campaign":
		return c.take(ctx, ops.ElectionPrefix+op.Key, c.campaign)
	case "resign":
		return nil, c.give(ctx, ops.ElectionPrefix+op.Key, c.resign)
	case "leader":
		return c.leader(ctx, ops.ElectionPrefix+op.Key)
	case "set-right", "use-right", "guarded-write", "guarded-read":
		return c.invokeAsUser(ctx, op)
	case history.RandomRequestFunction:
		return c.randomRequest(ctx, op)
	}
	return nil, fmt.Errorf("unsupported function %q (%w)", op.F, harness.ErrDidNotHappen)
}

func (c *client) read(ctx context.Context, key string) (json.RawMessage, error) {
	got, err := c.single(ctx, step{Range: &rangeRequest{Key: []byte(key), Serializable: c.serializable}})
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	return got.json(), nil
}

func (c *client) put(ctx context.Context, key string, value []byte) error {
	_, err := c.single(ctx, step{Put: &putRequest{Key: []byte(key), Value: value}})
	return err
}

func (c *client) cas(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return nil, ops.Unusable(op, "[old, new]")
	}
	compare := comparison{Key: []byte(op.Key), Target: targetValue, Value: pair[0]}
	if string(pair[0]) == "null" {
		// revision 0: there is no such key
		compare = comparison{Key: []byte(op.Key), Target: targetModified}
	}
	_, err := c.transact(ctx, txnRequest{Compare: []comparison{compare}, Then: []step{{Put: &putRequest{Key: []byte(op.Key), Value: pair[1]}}}})
	return op.Value, err
}

// list reads a set. It reads a large one page by page, each at the revision of the first.
func (c *client) list(ctx context.Context, set string) (json.RawMessage, error) {
	prefix := []byte(ops.SetPrefix(set))
	ask := rangeRequest{Key: prefix, End: afterPrefix(prefix), Limit: pageSize, Serializable: c.serializable}
	if c.way == nested {
		ask.Limit = smallPage
	}
	elements := []json.RawMessage{}
	for {
		var got rangeAnswer
		if err := c.call(ctx, "kv/range", ask, &got); err != nil {
			return nil, ops.ChangedNothing(err)
		}
		for _, kv := range got.KVs {
			elements = append(elements, ops.AsJSON(string(kv.Value)))
		}
		if !got.More || len(got.KVs) == 0 {
			return json.Marshal(elements)
		}
		ask.Revision = cmp.Or(ask.Revision, got.Header.Revision)
		ask.Key = append(slices.Clone(got.KVs[len(got.KVs)-1].Key), 0)
	}
}

// afterPrefix returns the first key after all that begin with the prefix. The prefix must not end
// with byte 255.
func afterPrefix(prefix []byte) []byte {
	end := slices.Clone(prefix)
	end[len(end)-1]++
	return end
}
