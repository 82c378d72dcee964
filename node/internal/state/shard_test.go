package state_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/need"
	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/shard"
	"rift/node/internal/state"
	"rift/node/internal/watch"
)

// A testGroup is the state machine of a group.
type testGroup struct {
	machine *state.Machine
	hub     *watch.Hub
	name    string
}

func newGroup(t *testing.T, name string) testGroup {
	m := state.NewMachine()
	hub := watch.NewHub(m)
	var running sync.WaitGroup
	running.Go(func() { hub.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return testGroup{m, hub, name}
}

// newGroups returns two groups. The first owns all keys.
func newGroups(t *testing.T, hash bool) (a, b testGroup) {
	a, b = newGroup(t, "a"), newGroup(t, "b")
	a.step(shard.Step{Action: shard.Assign, Hash: hash, Spans: []shard.Span{{}}})
	b.step(shard.Step{Action: shard.Assign, Hash: hash})
	return a, b
}

func (g testGroup) state() *state.State { return g.machine.State() }

func (g testGroup) transfer() shard.Transfer { return g.state().Shards.Transfer }

func (g testGroup) do(c command.Command) state.Result {
	return g.machine.Apply(nodetest.LogEntry(g.state().Index+1, 1, 1, c)).([]state.Result)[0]
}

func (g testGroup) put(key, value string) state.Result {
	return g.do(command.Command{Op: command.OpPut, Key: key, Value: value})
}

func (g testGroup) step(s shard.Step) *kv.Error {
	s.Group = g.name
	encoded, _ := json.Marshal(s)
	return g.do(command.Command{Op: command.OpShard, Value: string(encoded)}).Refused()
}

func (g testGroup) read(key string, revision uint64) ([]kv.Item, error) {
	a, err := g.state().QueryOwned(&state.Query{From: key, To: key + "\x00", Revision: revision}, shard.Span{}, func(int) error { return nil })
	if err != nil {
		return nil, err
	}
	return a.Items, nil
}

// A testMove is a move that a test carries out step by step.
type testMove struct {
	shard.Move
	source, target testGroup
}

func newMove(id uint64, span shard.Span, source, target testGroup) testMove {
	return testMove{shard.Move{ID: id, Span: span, Source: source.name, Target: target.name}, source, target}
}

// next returns the step that a controller would send now. It has no action if the move is over.
func (v testMove) next() (testGroup, shard.Step) {
	x := v.target.transfer()
	b, err := v.source.state().Export(v.Move, x.Cursor)
	to, s := v.target, shard.Step{Move: v.Move}
	switch source := v.source.transfer(); {
	case x.Move.ID != v.ID:
		s.Action = shard.Receive
	case x.Phase == shard.Done && source.Phase.Active():
		to, s.Action = v.source, shard.Clear
	case !x.Phase.Active():
	case source.Move.ID == v.ID && source.Phase == shard.Cancelled:
		s.Action = shard.Clear
	case err != nil:
		to, s.Action = v.source, shard.Cancel
	case b.CaughtUp:
		to, s.Action, s.Revision = v.source, shard.Freeze, x.Cursor.Revision
	default:
		s.Action, s.Batch = shard.Import, *b
	}
	return to, s
}

// runUntil applies the steps before an action, or all for "". It returns their number.
func (v testMove) runUntil(t *testing.T, action shard.Action) (steps int) {
	t.Helper()
	for to, s := v.next(); s.Action != action; to, s = v.next() {
		if err := to.step(s); err != nil {
			t.Fatalf("%s: %v", s.Action, err)
		}
		steps++
	}
	return steps
}

// A shardedModel is two groups, and what their clients were told.
type shardedModel struct {
	*testing.T
	groups  map[string]testGroup
	history map[string][]state.Event
}

// write sends a command to both groups. At most one may accept it.
func (m *shardedModel) write(c command.Command) {
	owners := 0
	for _, g := range m.groups {
		r := g.do(c)
		if r.Refused() != nil {
			continue
		}
		past := append([]state.Event{{}}, m.history[c.Key]...)
		last := past[len(past)-1]
		if owners++; owners > 1 || r.Existed != (last.Type == "put") || r.Existed && *r.Previous(c.Key) != last.Item || r.Cluster < last.Revision {
			m.Fatalf("%s: %d owners, %+v after %+v", c.Key, owners, r, last)
		}
		if c.Op == command.OpPut {
			m.history[c.Key] = append(past[1:], state.Event{Type: "put", Item: r.After(c.Key)})
		} else if r.Existed {
			m.history[c.Key] = append(past[1:], state.Event{Type: "delete", Item: kv.Item{Key: c.Key, Revision: r.Cluster}})
		}
	}
}

// replay watches a span from a revision, and follows redirects as a gateway does.
func (m *shardedModel) replay(group string, span shard.Span, revision uint64, heard map[string][]state.Event) {
	w, err := m.groups[group].hub.WatchWithin(watch.Request{Revision: revision}, span)
	for more := true; more && err == nil; {
		var part *watch.Events
		if part, more, err = w.Poll(m.Context(), shard.Now); err == nil {
			for _, e := range part.Events {
				heard[e.Key] = append(heard[e.Key], e)
			}
		}
	}
	if err == nil {
		return
	}
	e := kv.ErrorOf(err)
	moved, _ := span.Intersect(shard.Span{From: e.Shard.From, To: e.Shard.To})
	m.replay(e.Shard.Group, moved, e.Revision, heard)
	for _, rest := range span.Without(moved) {
		m.replay(group, rest, e.Revision, heard)
	}
}

// check compares watches and reads of the past with the history.
func (m *shardedModel) check() {
	heard := map[string][]state.Event{}
	if m.replay("a", shard.Span{}, 1, heard); !reflect.DeepEqual(heard, m.history) {
		m.Fatalf("heard\n%v\nwant\n%v", heard, m.history)
	}
	live := 0
	for key, events := range m.history {
		for i, e := range events[1:] {
			got, err := m.groups["a"].read(key, e.Revision-1)
			if err != nil {
				got, err = m.groups["b"].read(key, e.Revision-1)
			}
			if want := events[i]; err != nil || (want.Type == "put") != (len(got) == 1) || len(got) == 1 && got[0] != want.Item {
				m.Fatalf("%s at %d: %v, %v, want %v", key, e.Revision-1, got, err, want)
			}
		}
		if events[len(events)-1].Type == "put" {
			live++
		}
	}
	if kept := m.groups["a"].state().Len() + m.groups["b"].state().Len(); kept != live {
		m.Fatalf("the groups keep %d keys, want %d", kept, live)
	}
}

// TestMovesWithLateAndRepeatedSteps sends each step at any later time, and any number of times, as
// controllers do that pause, crash and compete.
func TestMovesWithLateAndRepeatedSteps(t *testing.T) {
	outcomes := map[shard.Phase]int{}
	for seed := range uint64(need.Rounds(50)) {
		r := rand.New(rand.NewPCG(seed, 18))
		a, b := newGroups(t, seed%2 == 1)
		if seed%5 == 0 { // one group switches to the LSM store
			b.machine.SwitchToLSM(t)
		}
		m := &shardedModel{t, map[string]testGroup{"a": a, "b": b}, map[string][]state.Event{}}
		spans := []shard.Span{{}, {To: "4"}, {To: "8"}, {From: "4", To: "8"}, {From: "4"}, {From: "8"}}
		var sent []func()
		for id := uint64(1); id < 30; id++ {
			v := newMove(id, spans[r.IntN(len(spans))], a, b)
			if a, b = b, a; v.source.state().CheckOwned("", "", v.Span) != nil {
				continue
			}
			for to, s := v.next(); s.Action != ""; to, s = v.next() {
				if r.IntN(25) == 0 {
					to, s = v.source, shard.Step{Action: shard.Cancel, Move: v.Move}
				}
				group, step := to, s
				sent = append(sent, func() { group.step(step) })
				op := []command.Op{command.OpPut, command.OpPut, command.OpDelete}[r.IntN(3)]
				m.write(command.Command{Op: op, Key: fmt.Sprintf("%x", r.IntN(12)), Value: fmt.Sprint(len(sent))})
				sent[max(0, len(sent)-1-r.IntN(3))]()
				sent[r.IntN(len(sent))]()
			}
			outcomes[v.target.transfer().Phase]++
			if s, again := a.state(), state.RoundTrip(t, a.state()); again.Fingerprint() != s.Fingerprint() || !reflect.DeepEqual(again.Shards, s.Shards) {
				t.Fatalf("seed %d: a snapshot has changed the state", seed)
			}
		}
		m.check()
	}
	if outcomes[shard.Done] < 20 || outcomes[shard.Cancelled] < 5 {
		t.Errorf("too few moves: %v", outcomes)
	}
}

func TestLargeShardIsCopiedBeforeTheFreeze(t *testing.T) {
	a, b := newGroups(t, false)
	writeAll := func(value string) { // one revision that fills several batches
		x := &command.Transaction{}
		for i := range state.MaxScan + 100 {
			x.Then = append(x.Then, command.Command{Op: command.OpPut, Key: fmt.Sprint("\xff", i), Value: strings.Repeat(value, 100)})
		}
		a.do(command.Command{Op: command.OpTxn, Txn: x})
	}
	v := newMove(1, shard.Span{}, a, b)
	writeAll("x")
	v.runUntil(t, shard.Freeze)
	writeAll("y")
	catchUp := v.runUntil(t, shard.Freeze)
	if frozen := v.runUntil(t, shard.Clear); catchUp < 2 || frozen != 2 {
		t.Errorf("%d steps to catch up, %d without service", catchUp, frozen)
	}
	v.runUntil(t, "")
	moved, err := b.state().Query(&state.Query{}, b.state().Revision, func(int) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	for _, it := range moved.Items {
		if it.Version != 2 {
			t.Fatalf("%q has version %d", it.Key, it.Version)
		}
	}
	if a.state().Len() != 0 || b.state().Len() != state.MaxScan+100 {
		t.Errorf("%d keys stay, %d have moved", a.state().Len(), b.state().Len())
	}
}

func TestWaitingWatcherFollowsItsShard(t *testing.T) {
	a, b := newGroups(t, false)
	w, _ := a.hub.Watch(watch.Request{From: "x", Revision: 1})
	w.Poll(t.Context(), shard.Now)
	newMove(1, shard.Span{From: "m"}, a, b).runUntil(t, "")
	_, err := w.NextBefore(t.Context(), time.After(nodetest.Patience))
	if e := kv.ErrorOf(err); e.Revision != 1 || *e.Shard != (kv.Redirect{From: "m", Group: "b", MapVersion: 1}) {
		t.Errorf("got %+v", e)
	}
}

func TestKeysThatEndDuringAMoveAreDeletedOnce(t *testing.T) {
	a, b := newGroups(t, false)
	for id := range uint64(3) {
		a.do(command.GrantLease(id+1, time.Hour))
		b.do(command.GrantLease(id+1, time.Hour))
	}
	for _, c := range []command.Command{
		{Key: "revoked before", Lease: 1},
		{Key: "revoked during", Lease: 2},
		{Key: "leased", Lease: 3},
		{Key: "short", Span: time.Second},
		{Key: "rewritten", Span: time.Second},
		{Key: "long", Span: time.Minute},
	} {
		c.Op = command.OpPut
		a.do(c)
	}
	v := newMove(1, shard.Span{}, a, b)
	b.do(command.RevokeLease(1))
	v.runUntil(t, shard.Freeze)
	b.do(command.RevokeLease(2))
	b.do(command.Elapse(10 * time.Second))
	last := a.put("rewritten", "").Revision
	v.runUntil(t, shard.Import)
	a.do(command.RevokeLease(2))
	v.runUntil(t, "")
	m := &shardedModel{T: t, groups: map[string]testGroup{"a": a, "b": b}}
	wantDeleted := func(keys ...string) {
		t.Helper()
		heard := map[string][]state.Event{}
		m.replay("a", shard.Span{}, last+1, heard)
		if len(heard) != len(keys) || slices.ContainsFunc(keys, func(key string) bool { return len(heard[key]) != 1 || heard[key][0].Type != "delete" }) {
			t.Errorf("heard %v, want deletions of %q", heard, keys)
		}
		last = b.state().Revision
	}
	b.do(command.Elapse(50 * time.Second))
	wantDeleted("revoked before", "revoked during", "short")
	b.do(command.Elapse(2 * state.TTLGrace))
	b.do(command.RevokeLease(3))
	wantDeleted("long", "leased")
}

func TestRetryAfterAMoveIsNotDoneTwice(t *testing.T) {
	a, b := newGroups(t, false)
	write := func(g testGroup, session, sequence uint64) state.Result {
		attempt := command.Attempt{Session: session, Sequence: sequence}
		return g.do(attempt.Once(command.Command{Op: command.OpPut, Key: "x"}))
	}
	for id := uint64(1); id <= 2; id++ {
		a.do(command.EnsureSession(id, time.Hour))
		b.do(command.EnsureSession(id, time.Hour))
		write(a, id, 1)
	}
	a.do(command.EndSession(2))
	a.do(command.EnsureSession(1, time.Hour))
	newMove(1, shard.Span{From: "m"}, a, b).runUntil(t, "")
	if r := write(b, 1, 1); r.Revision != 1 {
		t.Errorf("the retry: %+v", r)
	}
	b.do(command.KeepSession(2, time.Hour))
	if r := write(b, 2, 1); r.Refused() == nil || r.Refused().Code != kv.CodeSessionExpired {
		t.Errorf("a retry that the source has forgotten: %+v", r)
	}
	write(a, 1, 2) // refused, and not recorded
	second := write(b, 1, 2)
	newMove(2, shard.Span{To: "m"}, a, b).runUntil(t, "")
	if r := write(b, 1, 2); r.Revision != second.Revision || r.After("x").Version != 3 {
		t.Errorf("after an older answer has arrived: %+v", r)
	}
}

func TestCompactionAndQuotaStopAMoveOnlyBeforeTheFreeze(t *testing.T) {
	a, b := newGroups(t, false)
	v := newMove(1, shard.Span{}, a, b)
	v.runUntil(t, shard.Freeze)
	_, freeze := v.next()
	a.do(command.Compact(a.put("x", "1").Revision))
	if err := a.step(freeze); err == nil || err.Code != kv.CodeCompacted {
		t.Fatalf("a freeze without the history: %v", err)
	}
	v.runUntil(t, "")

	v.ID++
	v.runUntil(t, shard.Freeze)
	revision := a.put("x", "2").Revision
	v.runUntil(t, shard.Import)
	a.do(command.Compact(revision))
	b.do(state.QuotaCommand(1))
	v.runUntil(t, "")
	b.do(state.QuotaCommand(0))
	if r := b.do(command.Command{Op: command.OpPut, Key: "x", Condition: command.IfRevision, PrevRevision: revision}); !r.Applied {
		t.Errorf("a comparison with the revision from before the move: %+v", r)
	}
	if h := b.state().KeyHistory("x", b.state().Revision, 10); len(h.Events) != 2 || h.Events[1].Revision != revision {
		t.Errorf("history: %+v", h)
	}
}

func TestGroupRefusesTransactionsWithAForeignKey(t *testing.T) {
	a, b := newGroups(t, false)
	newMove(1, shard.Span{From: "m"}, a, b).runUntil(t, "")
	for to, foreign := range map[string]bool{"m": false, "m\x00": true, "": true} {
		inner := &command.Transaction{Compare: []command.Command{{Op: command.OpGet, Key: "a", Range: &command.Range{To: to}}}}
		x := &command.Transaction{Otherwise: []command.Command{{Op: command.OpTxn, Txn: inner}}}
		written, read := a.do(command.Command{Op: command.OpTxn, Txn: x}).Refused(), a.state().Evaluate(x).Refused
		if (written != nil) != foreign || (read != nil) != foreign {
			t.Errorf("up to %q: %v, %v", to, written, read)
		}
	}
}

func TestOlderUsersAreAdoptedOnlyAfterARestore(t *testing.T) {
	a, _ := newGroups(t, false)
	offer := func(cluster string, revision uint64) uint64 {
		p := auth.Policy{Revision: revision}
		a.step(shard.Step{Action: shard.SetPolicy, Policy: shard.Policy{Cluster: cluster, Encoded: p.Marshal()}})
		return a.state().Auth.Revision
	}
	got := []uint64{offer("meta", 5), offer("meta", 4), offer("restored meta", 3)}
	restored, _ := a.state().Transplanted("restored group", 0)
	a.machine.Publish(restored)
	if got = append(got, offer("restored meta", 2)); !slices.Equal(got, []uint64{5, 5, 3, 2}) {
		t.Errorf("revisions of the policy: %v", got)
	}
}

// The source is restored from a backup that is older than what the target has copied.
func TestCopyOfLostChangesIsNotContinued(t *testing.T) {
	a, b := newGroups(t, false)
	a.put("x", "kept")
	backup := a.state()
	a.put("x", "lost")
	v := newMove(2, shard.Span{}, a, b)
	v.runUntil(t, shard.Freeze)
	restored, _ := backup.Transplanted("restored", 1000)
	if _, err := restored.Export(b.transfer().Move, b.transfer().Cursor); !kv.HasCode(err, kv.CodeCompacted) {
		t.Errorf("the copy continues: %v", err)
	}
}

func TestSkippedRevisionsAreNoHistory(t *testing.T) {
	a, _ := newGroups(t, false)
	for range 3 {
		a.put("x", "")
	}
	a.step(shard.Step{Action: shard.Raise, Revision: 1000})
	if two, all := a.state().RevisionsFor(2), a.state().RevisionsFor(3); two != 999 || all != 1000 {
		t.Errorf("%d revisions for two changes, %d for all", two, all)
	}
}
