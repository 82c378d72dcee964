package state

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"rift/node/auth"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/values"
)

// A slowState is the state machine written down as plainly as possible. It keeps all that keys ever
// held, by revision.
type slowState struct {
	revision  uint64
	clock     uint64
	compacted uint64
	items     map[string]item
	past      map[uint64]map[string]item // what there was at each revision
}

func newSlowState() *slowState {
	return &slowState{items: map[string]item{}, past: map[uint64]map[string]item{0: {}}}
}

// write puts a value under a key.
func (s *slowState) write(c command.Command, value string, revision uint64) {
	it := item{value: values.Of(value), contentType: c.ContentType, created: revision, revision: revision, version: 1}
	if old, exists := s.items[c.Key]; exists {
		it.created, it.version = old.created, old.version
		if old.revision < revision {
			it.version++
		}
		if c.Op == command.OpAppend || c.Op == command.OpAdd {
			it.contentType = old.contentType
		}
	}
	if c.Span > 0 {
		it.expires = s.clock + uint64(c.Span) + uint64(ttlGrace)
	}
	s.items[c.Key] = it
}

func (s *slowState) apply(c command.Command) (applied bool) {
	defer func() { s.past[s.revision] = maps.Clone(s.items) }()
	old, exists := s.items[c.Key]
	switch {
	case c.Op == command.OpElapse:
		s.clock += uint64(c.Span)
		for s.expire() {
			s.past[s.revision] = maps.Clone(s.items)
		}
	case c.Op == command.OpCompact:
		revision, _ := strconv.ParseUint(c.Value, 10, 64)
		if revision <= s.compacted || revision > s.revision {
			return false
		}
		s.compacted = revision
	case c.Op == command.OpTxn:
		_, applied = s.transact(c.Txn)
		return applied
	case !slowlyHolds(c, old, exists):
		return false
	case c.Op == command.OpPut:
		s.revision++
		s.write(c, c.Value, s.revision)
	case c.Op == command.OpDelete && exists:
		s.revision++
		delete(s.items, c.Key)
	}
	return true
}

// expire removes the key whose time has come first, if there is one.
func (s *slowState) expire() bool {
	first := ""
	var when uint64
	for _, key := range slices.Sorted(maps.Keys(s.items)) {
		if it := s.items[key]; it.expires > 0 && it.expires <= s.clock && (when == 0 || it.expires < when) {
			first, when = key, it.expires
		}
	}
	if when == 0 {
		return false
	}
	s.revision++
	delete(s.items, first)
	return true
}

// slowlyHolds reports whether the condition of a command holds.
func slowlyHolds(c command.Command, old item, exists bool) bool {
	number := map[command.Target]uint64{command.TargetRevision: old.revision, command.TargetCreated: old.created, command.TargetVersion: old.version}[c.Target]
	switch c.Condition {
	case command.IfValue:
		return exists && old.value.Is(c.PrevValue)
	case command.IfRevision:
		return exists && old.revision == c.PrevRevision || !exists && c.PrevRevision == 0
	case command.IfExists:
		return exists
	case command.IfRelation:
		if c.Target == command.TargetValue {
			return exists && map[command.Relation]bool{
				command.RelationEqual: old.value.Is(c.PrevValue), command.RelationUnequal: !old.value.Is(c.PrevValue),
				command.RelationLess: old.value.String() < c.PrevValue, command.RelationGreater: old.value.String() > c.PrevValue,
			}[c.Relation]
		}
		return map[command.Relation]bool{
			command.RelationEqual: number == c.PrevRevision, command.RelationUnequal: number != c.PrevRevision,
			command.RelationLess: number < c.PrevRevision, command.RelationGreater: number > c.PrevRevision,
		}[c.Relation]
	}
	return true
}

// plain is an item without what only the fast state keeps with it.
func plain(it *item) item {
	copied := *it
	copied.hash, copied.link = 0, 0
	return copied
}

func itemsOf(s *State) map[string]item { return itemsAt(s, s.Revision) }

func itemsAt(s *State, revision uint64) map[string]item {
	items := map[string]item{}
	s.walk(kv.Range{}, revision, func(key string, it *item) bool { items[key] = plain(it); return true })
	return items
}

func hashOf(items map[string]item) (sum uint64) {
	for _, key := range slices.Backward(slices.Sorted(maps.Keys(items))) { // any order will do
		it := items[key]
		sum += hashItem(key, &it)
	}
	return sum
}

// compare finds a difference between the fast state and the slow one, at any revision that is not
// compacted.
func (s *slowState) compare(fast *State) string {
	if fast.Revision != s.revision || fast.clock != s.clock || fast.log.compacted != s.compacted || fast.hash != hashOf(s.items) {
		return fmt.Sprintf("revision %d, time %d, compacted to %d, hash %x; want %d, %d, %d, %x",
			fast.Revision, fast.clock, fast.log.compacted, fast.hash, s.revision, s.clock, s.compacted, hashOf(s.items))
	}
	for revision := s.compacted; revision <= s.revision; revision++ {
		if got := itemsAt(fast, revision); !maps.Equal(got, s.past[revision]) {
			return fmt.Sprintf("at revision %d of %d: %v, want %v", revision, s.revision, got, s.past[revision])
		}
	}
	expiring := 0
	for key, it := range s.items {
		if at := fast.at(key, s.revision); at == nil || plain(at) != it {
			return fmt.Sprintf("%q holds %v, want %v", key, at, it)
		}
		if it.expires > 0 {
			expiring++
		}
	}
	if fast.expiring.Len() != expiring {
		return fmt.Sprintf("%d keys expire, want %d", fast.expiring.Len(), expiring)
	}
	return s.compareLog(fast)
}

// compareLog replays the changelog on what there was at the last compaction.
func (s *slowState) compareLog(fast *State) string {
	now := maps.Clone(s.past[s.compacted])
	revision := s.compacted
	for place := fast.log.first; place < fast.log.next; place++ {
		c := fast.log.at(place)
		if c.now.revision != revision && (!maps.Equal(now, s.past[revision]) || c.now.revision < revision) {
			return fmt.Sprintf("the changes up to revision %d lead to %v, want %v", revision, now, s.past[revision])
		}
		revision = c.now.revision
		before, existed := now[c.key]
		if got, ok := c.before.copy(); ok != existed || ok && plain(&got) != before {
			return fmt.Sprintf("the change of %q at revision %d says that it was %v, want %v", c.key, revision, c.before, before)
		}
		if now[c.key] = plain(c.now); c.now.version == 0 {
			delete(now, c.key)
		}
	}
	if !maps.Equal(now, s.items) {
		return fmt.Sprintf("all changes lead to %v, want %v", now, s.items)
	}
	return ""
}

func TestStateIsWhatTheSlowStateIs(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for run := range 25 {
		s, slow := newState(), newSlowState()
		for step := range 200 {
			tr := s.transition()
			for range 1 + r.IntN(3) {
				c := nodetest.RandomCommand(r)
				if c.Op == command.OpCompact {
					// sometimes too far
					c = command.Compact(slow.compacted + r.Uint64N(slow.revision-slow.compacted+2))
				} else if c.Op == command.OpMember || c.Op == command.OpCluster {
					c.Op = command.OpPut
				}
				if got, want := tr.apply(&c), slow.apply(c); got.Applied != want {
					t.Fatalf("run %d, step %d: %+v: %+v, want applied %v", run, step, c, got, want)
				}
			}
			before, digest := itemsOf(s), s.fingerprint()
			next := tr.commit()
			if !maps.Equal(itemsOf(s), before) || s.fingerprint() != digest {
				t.Fatal("a published state changed")
			}
			s = next
			if step%40 == 39 {
				if s = roundTrip(t, s); s.fingerprint() != next.fingerprint() {
					t.Fatalf("run %d, step %d: another state after a snapshot", run, step)
				}
			}
			if difference := slow.compare(s); difference != "" {
				t.Fatalf("run %d, step %d: %s", run, step, difference)
			}
		}
	}
}

func TestAFailedComparisonTellsWhatIsThere(t *testing.T) {
	tr := newState().transition()
	tr.apply(&command.Command{Op: command.OpPut, Key: "k", Value: "v"})
	got := tr.apply(&command.Command{Op: command.OpPut, Key: "k", Value: "w", Condition: command.IfRevision, PrevRevision: 0})
	if want := (Result{Existed: true, value: values.Of("v"), Revision: 1, Cluster: 1, before: got.before}); got != want || !got.before.value.Is("v") {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func snapshotBytes(t testing.TB, s *State) []byte {
	var b bytes.Buffer
	if err := s.WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func roundTrip(t testing.TB, s *State) *State {
	again, err := ReadSnapshot(bytes.NewReader(snapshotBytes(t, s)), nil)
	if err != nil {
		t.Fatal(err)
	}
	return again
}

func TestSnapshotsKeepEverything(t *testing.T) {
	s := newState()
	tr := s.transition()
	for i, id := range []string{"a", "b", "c"} {
		tr.keepRecord("kind", id, fmt.Sprint(i))
		tr.keepRecord("kinds", id, "another's")
	}
	tr.keepRecord("kind", "a", "")
	tr.dropRecord("kind", "b")
	s = tr.commit()
	s.Index, s.Cluster, s.Members = 77, "c", map[string]string{"n1": "1.2.3.4:5", "n2": ""}
	again := roundTrip(t, s)
	got := ""
	again.eachRecord("kind", func(id, v string) bool { got += id + "=" + v + " "; return true })
	if again.Index != 77 || again.Cluster != "c" || !maps.Equal(again.Members, s.Members) || got != "a= c=2 " || again.fingerprint() != s.fingerprint() {
		t.Errorf("%+v became %+v", s, again)
	}
	b := snapshotBytes(t, s)
	for n := range b {
		if _, err := ReadSnapshot(bytes.NewReader(b[:n]), nil); err == nil {
			t.Errorf("the first %d of %d bytes were accepted", n, len(b))
		}
		flipped := bytes.Clone(b)
		flipped[n] ^= 1 << (n % 8)
		if _, err := ReadSnapshot(bytes.NewReader(flipped), nil); err == nil {
			t.Errorf("a flipped bit in byte %d of %d was accepted", n, len(b))
		}
		if _, err := CheckSnapshot(bytes.NewReader(flipped)); err == nil {
			t.Errorf("a flipped bit in byte %d of %d passed the check", n, len(b))
		}
	}
}

func FuzzReadSnapshot(f *testing.F) {
	s := newState().transition()
	s.apply(&command.Command{Op: command.OpPut, Key: "k", Value: "v"})
	s.apply(&command.Command{Op: command.OpMember, Key: "n1", Value: "1.2.3.4:5"})
	f.Add(snapshotBytes(f, s.commit()))
	f.Add([]byte(snapshotMagic + "\x00\x00\x00\x00\xff\xff\xff\xff\x0f"))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := ReadSnapshot(bytes.NewReader(b), nil)
		if err != nil {
			return
		}
		if again := roundTrip(t, s); again.hash != s.hash || !maps.Equal(itemsOf(again), itemsOf(s)) {
			t.Fatal("not the same after another round")
		}
	})
}

func TestDropNewestDropsTheNewest(t *testing.T) {
	for _, test := range []struct{ keys, kept int }{{0, 0}, {3, 0}, {20, 15}, {200, 190}} {
		tr := newState().transition()
		for i := range test.keys {
			tr.apply(&command.Command{Op: command.OpPut, Key: fmt.Sprint(i%7*1000 + i)})
		}
		s := tr.commit()
		s.dropNewest()
		kept := itemsOf(s)
		if len(kept) != test.kept || s.hash != hashOf(kept) {
			t.Errorf("of %d keys %d were kept, want %d", test.keys, len(kept), test.kept)
		}
		for key, it := range kept {
			if it.revision > uint64(test.kept) {
				t.Errorf("of %d keys, %s of revision %d was kept", test.keys, key, it.revision)
			}
		}
	}
}

func BenchmarkApply(b *testing.B) {
	s := newState()
	c := command.Command{Op: command.OpPut, Value: "value"}
	for i := 0; b.Loop(); i++ {
		tr := s.transition()
		for k := range 100 {
			c.Key = fmt.Sprint(i % 100 * k)
			tr.apply(&c)
		}
		s = tr.commit()
	}
}

// TestAnEndedLeaseLeavesNothingBehind has leases end in both ways, with a key bound to each.
func TestAnEndedLeaseLeavesNothingBehind(t *testing.T) {
	m := NewMachine()
	m.Apply(nodetest.LogEntry(1, 1, 1, command.GrantLease(1, time.Second), command.GrantLease(2, time.Second)))
	m.Apply(nodetest.LogEntry(2, 1, 1, command.Command{Op: command.OpPut, Key: "a", Lease: 1}, command.Command{Op: command.OpPut, Key: "b", Lease: 2}))
	if s := m.State(); s.records.Len() != 2 || s.bound.Len() != 2 {
		t.Fatalf("%d leases, %d bound keys", s.records.Len(), s.bound.Len())
	}
	m.Apply(nodetest.LogEntry(3, 1, 1, command.RevokeLease(1), command.Elapse(time.Hour)))
	if s := m.State(); s.records.Len() != 0 || s.bound.Len() != 0 || s.Len() != 0 || s.Expires() {
		t.Errorf("left are %d leases, %d bound keys, %d keys", s.records.Len(), s.bound.Len(), s.Len())
	}
}

// TestUsersSurviveSnapshots holds that a snapshot has them, and that replicas compare them.
func TestUsersSurviveSnapshots(t *testing.T) {
	hash := []byte("hash")
	first, second := newState().transition(), newState().transition()
	put := auth.Change{Action: auth.PutUser, User: "root", Hash: hash, Roles: []string{"root"}}
	enable := auth.Change{Action: auth.Enable, Secret: auth.NewSecret()}
	addRoot, switchOn := command.ChangeAuth(&put), command.ChangeAuth(&enable)
	first.authorized(&addRoot)
	first.authorized(&switchOn)
	second.authorized(&addRoot)
	before, other := first.commit(), second.commit()
	if before.fingerprint() == other.fingerprint() {
		t.Error("the hash does not tell states with different users apart")
	}
	var b bytes.Buffer
	if err := before.WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	after, err := ReadSnapshot(&b, nil)
	if err != nil || after.fingerprint() != before.fingerprint() || !after.Auth.On() {
		t.Errorf("%v, %+v", err, after)
	}
}
