package clientcheck

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/history/lastwrite"
	"rift/workloads"
)

// silentClient never answers.
type silentClient struct{ harness.Client }

func (silentClient) Invoke(ctx context.Context, _ history.Op) (json.RawMessage, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestOnlyInfoIsIndeterminate(t *testing.T) {
	for cause, want := range map[error]bool{errors.New("reset by peer"): true, harness.ErrDidNotHappen: false, harness.ErrMismatch: false} {
		if got := Indeterminate(&outcomeError{"write k 1", cause, "ok"}); got != want {
			t.Errorf("%v: got %t, want %t", cause, got, want)
		}
	}
	if Indeterminate(errors.New("read k returned info: 1")) {
		t.Error("a wrong value counts as indeterminate")
	}
}

func TestATimeoutNamesItsFlag(t *testing.T) {
	s := Subject{Functions: []string{"read", "write"}, Clients: []harness.Client{silentClient{}}, Timeout: time.Millisecond}
	var wrong error
	if _, err := Run(t.Context(), s, func(r Result) { wrong = r.Wrong }); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(wrong, ErrTimeout) || !strings.Contains(wrong.Error(), "--op-timeout") {
		t.Errorf("got %v", wrong)
	}
}

// modestClient keeps one set whatever the key, and refuses empty strings. If it is lossy, it
// accepts them and stores nothing.
type modestClient struct {
	harness.Client
	lossy  bool
	set    []json.RawMessage
	values map[string]json.RawMessage
}

func (c *modestClient) Invoke(_ context.Context, op history.Op) (json.RawMessage, error) {
	switch empty := string(op.Value) == `""`; {
	case empty && !c.lossy:
		return nil, harness.ErrDidNotHappen
	case empty:
	case op.F == "add":
		c.set = append(c.set, op.Value)
	case op.F == "list":
		return json.Marshal(append([]json.RawMessage{}, c.set...))
	case op.F == "read":
		return c.values[op.Key], nil
	default:
		c.values[op.Key] = op.Value
	}
	return op.Value, nil
}

func TestAClientMayHaveOneSetAndNoEmptyStrings(t *testing.T) {
	for _, lossy := range []bool{false, true} {
		c := &modestClient{lossy: lossy, values: make(map[string]json.RawMessage)}
		s := Subject{Functions: []string{"read", "write", "delete", "add", "list"}, Clients: []harness.Client{c}, Timeout: time.Minute}
		failed := false
		fit, err := Run(t.Context(), s, func(r Result) { failed = failed || r.Wrong != nil && !r.Optional })
		offers := make(map[string]bool)
		for _, w := range fit {
			offers[w.Name] = true
		}
		if err != nil || failed != lossy || offers["values"] == lossy || !offers["set"] || offers["set-full"] || offers["prefix"] {
			t.Errorf("lossy %t: failed %t, error %v, workloads %v", lossy, failed, err, offers)
		}
	}
}

// swapClient has a cas for keys that exist. For any other key, it returns an error.
type swapClient struct {
	modestClient
	onMissing error
}

func (c *swapClient) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	switch {
	case op.F != "cas" || json.Unmarshal(op.Value, &pair) != nil:
		return c.modestClient.Invoke(ctx, op)
	case c.values[op.Key] == nil:
		return nil, c.onMissing
	case string(c.values[op.Key]) != string(pair[0]):
		return nil, harness.ErrMismatch
	}
	c.values[op.Key] = pair[1]
	return op.Value, nil
}

func TestASystemFileMayHaveACasWithoutCreate(t *testing.T) {
	for onMissing, want := range map[error][]string{
		errors.Join(lastwrite.ErrNoCreate, harness.ErrDidNotHappen): nil,
		harness.ErrMismatch: {"a cas from null creates the key"},
	} {
		c := &swapClient{modestClient{values: make(map[string]json.RawMessage)}, onMissing}
		s := Subject{Functions: []string{"read", "write", "cas"}, Clients: []harness.Client{c}, Timeout: time.Minute}
		var failed []string
		_, err := Run(t.Context(), s, func(r Result) {
			if r.Wrong != nil && !r.Optional {
				failed = append(failed, r.What)
			}
		})
		if err != nil || !slices.Equal(failed, want) {
			t.Errorf("with %q: failed %q (%v), want %q", onMissing, failed, err, want)
		}
	}
}

// narrowClient does something else with a value of over a kilobyte.
type narrowClient struct {
	modestClient
	habit string
	stuck bool
}

func (c *narrowClient) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	switch large := len(op.Value) > 1000; {
	case large && c.habit == "cuts":
		op.Value = append(op.Value[:1000:1000], '"')
	case large || c.stuck:
		c.stuck = c.habit == "hangs"
		return nil, errors.New("internal error")
	}
	return c.modestClient.Invoke(ctx, op)
}

func TestLargeValuesAreOfferedOnlyIfTheyDoNoHarm(t *testing.T) {
	for habit, want := range map[string]bool{"refuses": true, "cuts": false, "hangs": false} {
		c := &narrowClient{modestClient: modestClient{values: make(map[string]json.RawMessage)}, habit: habit}
		fit, _ := Run(t.Context(), Subject{Functions: []string{"read", "write"}, Clients: []harness.Client{c}, Timeout: time.Minute}, func(Result) {})
		if got := slices.ContainsFunc(fit, func(w workloads.Workload) bool { return w.Name == "values" }); got != want {
			t.Errorf("a store that %s: offered is %t", habit, got)
		}
	}
}

// stackClient has queues that return their newest value first. It may forget an abandoned one.
type stackClient struct {
	harness.Client
	forgets bool
	queues  map[string][]json.RawMessage
}

func (c *stackClient) Invoke(_ context.Context, op history.Op) (json.RawMessage, error) {
	q := c.queues[op.Key]
	switch {
	case op.F == "enqueue":
		c.queues[op.Key] = append(q, op.Value)
		return op.Value, nil
	case op.F == "drain":
		return json.Marshal(q)
	case op.F == "dequeue" || c.forgets:
		c.queues[op.Key] = q[:len(q)-1]
	}
	return q[len(q)-1], nil
}

func TestAQueueMayLackOrderButMustDeliverAnAbandonedValueAgain(t *testing.T) {
	for _, c := range []struct{ unordered, forgets, want bool }{{true, false, true}, {false, false, false}, {true, true, false}} {
		client := &stackClient{forgets: c.forgets, queues: make(map[string][]json.RawMessage)}
		s := Subject{Functions: []string{"enqueue", "dequeue", "drain", "abandon"}, Unordered: c.unordered, Clients: []harness.Client{client}, Timeout: time.Minute}
		if fit, err := Run(t.Context(), s, func(Result) {}); err != nil || (len(fit) > 0) != c.want {
			t.Errorf("%+v: %d workloads, %v", c, len(fit), err)
		}
	}
}
