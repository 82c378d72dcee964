package system

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
)

// transactions has the functions that use POST /v1/txn.
var transactions = map[string]func(c *referenceClient, ctx context.Context, op history.Op) (json.RawMessage, error){
	"txn":           (*referenceClient).txn,
	"predicate-txn": (*referenceClient).predicateTxn,
	"transfer":      (*referenceClient).transfer,
	"balances":      (*referenceClient).balances,
	"increment":     (*referenceClient).increment,
	"generate":      (*referenceClient).generate,
	"enqueue":       (*referenceClient).enqueue,
	"dequeue":       (*referenceClient).dequeue,
	"drain":         (*referenceClient).drain,
	"send":          (*referenceClient).send,
	"poll":          (*referenceClient).poll,
	"read-log":      (*referenceClient).readLog,
	"commit":        (*referenceClient).commitOffset,
	"committed":     (*referenceClient).committedOffset,
	"acquire":       (*referenceClient).acquire,
	"release":       (*referenceClient).release,
	"campaign":      (*referenceClient).campaign,
	"resign":        (*referenceClient).resign,
	"leader":        (*referenceClient).leader,
	"revise":        (*referenceClient).revise,
}

// transaction is the body of POST /v1/txn.
type transaction struct {
	Compare []comparison `json:"compare,omitempty"`
	Then    []step       `json:"then"`
	Else    []step       `json:"else,omitempty"`
}

// comparison is a condition. If all hold, Then is executed, or else Else.
type comparison struct {
	Key      string  `json:"key"`
	Value    *string `json:"value,omitempty"`
	Revision *uint64 `json:"revision,omitempty"` // 0: the key does not exist
}

type step struct {
	Op    string  `json:"op"` // get, put, delete, append or add
	Key   string  `json:"key"`
	Value *string `json:"value,omitempty"`
	Lease string  `json:"lease,omitempty"` // for a put: the key ends with this lease

	To       *string `json:"to,omitempty"` // the end of a range
	KeysOnly bool    `json:"keys_only,omitempty"`
	Prefix   bool    `json:"prefix,omitempty"` // all keys that begin with Key
}

func get(key string) step            { return step{Op: "get", Key: key} }
func set(op, key, value string) step { return step{Op: op, Key: key, Value: &value} }

// stepResult is the state of a key after a step.
type stepResult struct {
	Value    string `json:"value"`
	Found    bool   `json:"found"`
	Revision uint64 `json:"revision"`
	// for a get of a prefix
	Range struct{ Items []keyAt } `json:"range"`
}

// json returns the value as the workload wrote it, or null if there is none.
func (r stepResult) json() json.RawMessage {
	if !r.Found {
		return json.RawMessage("null")
	}
	return ops.AsJSON(r.Value)
}

type txnAnswer struct {
	Succeeded bool         `json:"succeeded"`
	Results   []stepResult `json:"results"`
}

// transact executes one transaction in one request.
func (c *referenceClient) transact(ctx context.Context, t transaction) (txnAnswer, error) {
	body, err := json.Marshal(t)
	if err != nil {
		return txnAnswer{}, fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
	}
	var a txnAnswer
	if err := c.decode(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/txn", Body: body}, &a, invalidJSON); err != nil {
		return txnAnswer{}, err
	}
	wanted := t.Then
	if !a.Succeeded {
		wanted = t.Else
	}
	if len(a.Results) != len(wanted) {
		return txnAnswer{}, fmt.Errorf("the node returned %d results for %d operations", len(a.Results), len(wanted))
	}
	return a, nil
}

// commit executes steps if the keys that were read before have not changed. If they have, the
// operation did not happen.
func (c *referenceClient) commit(ctx context.Context, read map[string]uint64, steps []step) ([]stepResult, error) {
	t := transaction{Then: steps}
	for _, key := range slices.Sorted(maps.Keys(read)) {
		revision := read[key]
		t.Compare = append(t.Compare, comparison{Key: key, Revision: &revision})
	}
	a, err := c.transact(ctx, t)
	if err == nil && !a.Succeeded {
		err = harness.ErrMismatch
	}
	return a.Results, err
}

// readKeys reads several keys at one revision. It changes nothing, so if it fails, the operation
// did not happen.
func (c *referenceClient) readKeys(ctx context.Context, keys ...string) (results []stepResult, read map[string]uint64, err error) {
	steps := lists.Map(keys, get)
	a, err := c.transact(ctx, transaction{Then: steps})
	if err != nil {
		return nil, nil, fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
	}
	read = make(map[string]uint64, len(keys))
	for i, r := range a.Results {
		read[keys[i]] = r.Revision
	}
	return a.Results, read, nil
}

// txn executes micro-operations.
func (c *referenceClient) txn(ctx context.Context, op history.Op) (json.RawMessage, error) {
	parts, err := ops.ParseTxn(op)
	if err != nil {
		return nil, err
	}
	steps, reads, writes := stepsOf(op, parts)
	var read map[string]uint64
	if c.optimistic && writes && len(reads) > 0 {
		if _, read, err = c.readKeys(ctx, reads...); err != nil {
			return nil, err
		}
	}
	results, err := c.commit(ctx, read, steps)
	switch {
	case err != nil && !writes:
		return nil, fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
	case err != nil:
		return nil, err
	}
	return withResults(parts, results)
}

// stepsOf returns a step for each micro-operation, the keys that they read, and whether any writes.
func stepsOf(op history.Op, parts []ops.Micro) (steps []step, reads []string, writes bool) {
	steps = make([]step, len(parts))
	for i, o := range parts {
		key := ops.AsKey(o[1])
		switch string(o[0]) {
		case ops.MicroRead:
			steps[i] = get(key)
			reads = append(reads, key)
		case ops.MicroWrite:
			steps[i], writes = set("put", key, string(o[2])), true
		case ops.MicroAppend:
			steps[i], writes = set("append", key, string(o[2])), true
		case ops.MicroSelect:
			steps[i] = step{Op: "get", Key: rowPrefix(op), Prefix: true}
		}
	}
	return steps, reads, writes
}

// withResults returns micro-operations with what their reads and selects have found.
func withResults(parts []ops.Micro, results []stepResult) (json.RawMessage, error) {
	for i, o := range parts {
		switch string(o[0]) {
		case ops.MicroRead:
			parts[i][2] = results[i].json()
		case ops.MicroSelect:
			from, to := o.Range()
			var rows []ops.Row
			for _, it := range results[i].Range.Items {
				if n, err := strconv.ParseInt(it.Value, 10, 64); err != nil || from <= n && n <= to {
					rows = append(rows, ops.Row{Key: it.Key, Value: it.Value})
				}
			}
			parts[i][2] = ops.Rows(rows)
		}
	}
	return json.Marshal(parts)
}

// transfer moves an amount between two accounts of the bank.
func (c *referenceClient) transfer(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var t struct {
		From, To string
		Amount   int
	}
	if err := json.Unmarshal(op.Value, &t); err != nil || t.From == t.To {
		return nil, ops.Unusable(op, `{"from", "to", "amount"} with two accounts`)
	}
	from, to := ops.BankPrefix+t.From, ops.BankPrefix+t.To
	if !c.optimistic {
		_, err := c.commit(ctx, nil, []step{set("add", from, strconv.Itoa(-t.Amount)), set("add", to, strconv.Itoa(t.Amount))})
		return op.Value, err
	}
	now, read, err := c.readKeys(ctx, from, to)
	if err != nil {
		return nil, err
	}
	balance := [2]int{}
	for i, r := range now {
		if !r.Found {
			continue
		}
		if balance[i], err = strconv.Atoi(r.Value); err != nil {
			return nil, fmt.Errorf("transfer: the stored value %q is not a balance (%w)", r.Value, harness.ErrDidNotHappen)
		}
	}
	_, err = c.commit(ctx, read, []step{set("put", from, strconv.Itoa(balance[0]-t.Amount)), set("put", to, strconv.Itoa(balance[1]+t.Amount))})
	return op.Value, err
}

// balances returns the balances of the named accounts at one revision. It leaves out accounts that
// do not exist yet.
func (c *referenceClient) balances(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var accounts []string
	if err := json.Unmarshal(op.Value, &accounts); err != nil || len(accounts) == 0 {
		return nil, ops.Unusable(op, "an array of accounts")
	}
	keys := lists.Map(accounts, func(a string) string { return ops.BankPrefix + a })
	results, _, err := c.readKeys(ctx, keys...)
	if err != nil {
		return nil, err
	}
	held := make(map[string]json.RawMessage)
	for i, r := range results {
		if r.Found {
			held[accounts[i]] = r.json()
		}
	}
	return json.Marshal(held)
}

// increment adds to a counter, and returns the new sum. The counter is a plain key, which "read"
// can read.
func (c *referenceClient) increment(ctx context.Context, op history.Op) (json.RawMessage, error) {
	return c.addTo(ctx, op.Key, string(op.Value))
}

// generate returns the next number.
func (c *referenceClient) generate(ctx context.Context, op history.Op) (json.RawMessage, error) {
	return c.addTo(ctx, ops.IDPrefix+op.Key, "1")
}

func (c *referenceClient) addTo(ctx context.Context, key, amount string) (json.RawMessage, error) {
	results, err := c.commit(ctx, nil, []step{set("add", key, amount)})
	if err != nil {
		return nil, err
	}
	return results[0].json(), nil
}
