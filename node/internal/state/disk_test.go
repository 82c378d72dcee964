package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/harness/need"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/lsm"
	"rift/node/internal/nodetest"
)

// diskMachine returns a machine whose state is in an LSM store.
func diskMachine(t *testing.T, limits diskLimits) *Machine {
	t.Helper()
	store, err := OpenStore(StoreOptions{Dir: t.TempDir(), LSM: true}, func(err error) { t.Errorf("the disk fails: %v", err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	store.limits = limits
	m := NewMachine()
	m.KeepIn(store)
	return m
}

func applyNext(m *Machine, commands ...command.Command) []Result {
	return m.Apply(nodetest.LogEntry(m.State().Index+1, 1, 1, commands...)).([]Result)
}

func restoreFrom(t *testing.T, m *Machine, snapshot []byte) {
	t.Helper()
	if err := m.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		t.Fatal(err)
	}
}

func holdAny(int) error { return nil }

func txnOf(steps ...command.Command) command.Command {
	return command.Command{Op: command.OpTxn, Txn: &command.Transaction{Then: steps}}
}

func drawKey(r *rand.Rand) string { return fmt.Sprintf("k%02d", r.IntN(100)) }

// drawRevision returns a revision that s can read.
func drawRevision(r *rand.Rand, s *State) uint64 {
	return s.Compacted() + r.Uint64N(s.Revision-s.Compacted()+1)
}

// drawCommand adds many keys, long values, ranges, leases and sessions to nodetest.RandomCommand.
func drawCommand(r *rand.Rand, s *State) command.Command {
	id, ttl := 1+r.Uint64N(3), time.Duration(1+r.IntN(4))*time.Second
	length := []int{0, 3, longValue - 1, longValue, 2 * longValue}[r.IntN(5)]
	put := command.Command{Op: command.OpPut, Key: drawKey(r), Value: strings.Repeat(fmt.Sprint(r.IntN(10)), length)}
	switch r.IntN(20) {
	case 0:
		return []command.Command{command.GrantLease(id, ttl), command.KeepLease(id), command.RevokeLease(id)}[r.IntN(3)]
	case 1:
		return []command.Command{command.OpenSession(id, ttl), command.EndSession(id)}[r.IntN(2)]
	case 2:
		return (&command.Attempt{Session: id, Sequence: 1 + s.Index/2, Previous: true}).Once(put)
	case 3:
		c := command.Compact((s.Compacted()*3 + drawRevision(r, s)) / 4)
		c.Flags = command.KeepEvents.If(r.IntN(2) == 0)
		return c
	case 4:
		return txnOf(
			command.Command{Op: command.OpDelete, Key: put.Key, Range: &command.Range{To: put.Key[:2] + "9"}, Flags: command.WithPrevious},
			put,
			command.Command{Op: command.OpGet, Key: drawKey(r), Range: &command.Range{Limit: 3, Past: r.IntN(2) == 0, Revision: drawRevision(r, s)}},
		)
	case 5, 6, 7, 8, 9:
		return nodetest.RandomCommand(r)
	case 10, 11, 12:
		put.Lease = id
	}
	return put
}

// readAtRandom returns the answers of a machine to reads that depend only on the seed.
func readAtRandom(t *testing.T, m *Machine, seed uint64) string {
	t.Helper()
	r, s := rand.New(rand.NewPCG(seed, 0)), m.State()
	revision := drawRevision(r, s)
	q := &Query{From: drawKey(r), To: drawKey(r), Limit: r.IntN(5), Sort: []string{"", "version", "value"}[r.IntN(3)], Descending: r.IntN(3) == 0}
	answer, queryErr := s.Query(q, revision, holdAny)
	lease, _ := s.Lease(1 + r.Uint64N(3))
	leases, leaseErr := s.LeaseIDs(t.Context())
	var events []Event
	for c := range s.ChangesAfter(revision) {
		events = append(events, c.Event(true))
	}
	b, err := json.Marshal([]any{
		answer, lease, leases, events, s.KeyHistory(q.From, revision, 5), s.ValueAt(q.From, revision),
		s.HashAt(revision), s.fingerprint(), s.Len(), s.Expires(), s.Sessions(), s.LastChange(),
	})
	if err := errors.Join(queryErr, leaseErr, err); err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestLSMAgreesWithMemory applies the same entries to both storages, and compares results, reads,
// hashes and snapshots. The buffers are flushed at every write, often, or as in a node.
func TestLSMAgreesWithMemory(t *testing.T) {
	need.Full(t)
	for _, buffered := range []uint64{0, 4 << 10, bufferBytes} {
		t.Run(fmt.Sprint(buffered), func(t *testing.T) {
			r := rand.New(rand.NewPCG(buffered, 1))
			memory, disk := NewMachine(), diskMachine(t, diskLimits{buffered, maxDiskKeys})
			var readers sync.WaitGroup
			defer readers.Wait()
			past := map[*State][]byte{}
			for round := range need.Rounds(25) {
				for range 70 {
					applyToBoth(t, r, memory, disk)
				}
				s, want := disk.State(), snapshotBytes(t, memory.State())
				past[s] = want
				readers.Go(func() { // while the machine goes on
					if !bytes.Equal(snapshotBytes(t, s), want) {
						t.Errorf("entry %d: the snapshots differ", s.Index)
					}
				})
				if got, err := CheckSnapshot(bytes.NewReader(want)); got.Revision != s.Revision || got.Keys != s.Len() || got.Keys == 0 {
					t.Errorf("CheckSnapshot = %d, %d, %v; want %d, %d", got.Revision, got.Keys, err, s.Revision, s.Len())
				}
				restoreFrom(t, []*Machine{memory, disk}[round%2], want)
			}
			for s, want := range past {
				if !bytes.Equal(snapshotBytes(t, s), want) {
					t.Errorf("the state of entry %d has changed", s.Index)
				}
			}
		})
	}
}

func applyToBoth(t *testing.T, r *rand.Rand, memory, disk *Machine) {
	t.Helper()
	commands := make([]command.Command, 1+r.IntN(6))
	for i := range commands {
		commands[i] = drawCommand(r, memory.State())
	}
	disk.State().Guess()(commands) // must leave no trace
	want, got := applyNext(memory, commands...), applyNext(disk, commands...)
	encode := func(r *Result) string {
		return fmt.Sprint(string(appendDetails(appendResult(nil, r, true), r)), r.Refusal())
	}
	index := disk.State().Index
	for i := range want {
		if got, want := encode(&got[i]), encode(&want[i]); got != want {
			t.Fatalf("entry %d: %+v:\n got %q\nwant %q", index, commands[i], got, want)
		}
	}
	if got, want := readAtRandom(t, disk, index), readAtRandom(t, memory, index); got != want {
		t.Fatalf("reads after entry %d:\n got %s\nwant %s", index, got, want)
	}
}

// storedRows returns the number of rows that each table has in the store.
func storedRows(s *State) (rows []int) {
	for id := lsm.Table(0); id <= valuesTable; id++ {
		rows = append(rows, 0)
		for c := s.keys.Table().Base().Scan(id, "", ""); c.Next(); {
			rows[id]++
		}
	}
	return rows
}

func TestLSMKeepsEverythingAndLeaksNothing(t *testing.T) {
	m := diskMachine(t, diskLimits{0, maxDiskKeys})
	long := strings.Repeat("v", longValue)
	applyNext(m, command.GrantLease(1, time.Second),
		command.Command{Op: command.OpPut, Key: "a", Value: long, Lease: 1},
		command.Command{Op: command.OpPut, Key: "b", Value: long}, command.Compact(2),
		command.Command{Op: command.OpDelete, Key: "b"})
	restoreFrom(t, m, snapshotBytes(t, m.State()))
	if got, want := storedRows(m.State()), []int{1, 1, 1, 1, 1, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("rows: %v, want %v", got, want)
	}
	applyNext(m, command.Elapse(time.Hour), command.Compact(4))
	if got := storedRows(m.State()); slices.Max(got) > 0 {
		t.Errorf("rows of an empty state: %v", got)
	}
}

func TestLSMSurvivesAFailedRestore(t *testing.T) {
	m, other := diskMachine(t, diskLimits{0, maxDiskKeys}), NewMachine()
	applyNext(m, command.Command{Op: command.OpPut, Key: "a", Value: "mine"})
	applyNext(other, command.Command{Op: command.OpPut, Key: "a"}, command.Command{Op: command.OpPut, Key: "b"})
	whole := snapshotBytes(t, other.State())
	if err := m.Restore(io.NopCloser(bytes.NewReader(whole[:len(whole)-1]))); err == nil {
		t.Error("a snapshot that is cut off was restored")
	}
	applyNext(m, command.Command{Op: command.OpPut, Key: "c"})
	if items := itemsOf(m.State()); len(items) != 2 || !items["a"].value.Is("mine") {
		t.Errorf("the state has become %v", items)
	}
}

func TestNothingIsAppliedOrSavedAfterTheLSMStoreFails(t *testing.T) {
	m := diskMachine(t, diskLimits{bufferBytes, maxDiskKeys})
	if err := m.store.Close(); err != nil {
		t.Fatal(err)
	}
	answer := m.Apply(nodetest.LogEntry(1, 1, 1, command.Command{Op: command.OpPut, Key: "a"}))
	if _, failed := answer.(error); !failed || m.State().Index != 0 {
		t.Errorf("got %v, at entry %d", answer, m.State().Index)
	}
	if snapshot, err := m.Snapshot(); err == nil && snapshot.Persist(new(raft.DiscardSnapshotSink)) == nil {
		t.Error("a snapshot without the entry was written")
	}
}

func TestLSMBoundsTheKeysOfARequest(t *testing.T) {
	const keys, limit = 5 * minSorted, 10
	m := diskMachine(t, diskLimits{bufferBytes, limit})
	for i := range keys {
		applyNext(m, command.Command{Op: command.OpPut, Key: fmt.Sprintf("%04d", i)})
	}
	s := m.State()
	for r, want := range map[command.Range]bool{
		{}:                               true,
		{To: "0010"}:                     false,
		{To: "0011"}:                     true,
		{Limit: limit}:                   false,
		{Limit: limit + 1}:               true,
		{Limit: limit, Descending: true}: false,
		{Limit: 1, Sort: "value"}:        true,
		{CountOnly: true}:                false,
		{Past: true, Revision: limit}:    false,
	} {
		get := command.Command{Op: command.OpGet, Range: &r}
		_, err := s.Range(&get, holdAny)
		inTxn := s.Evaluate(txnOf(txnOf(get)).Txn).Refused
		if (err != nil) != want || (inTxn != nil) != want || want && inTxn.Code != kv.CodeTooLarge {
			t.Errorf("%+v: %v, and in a transaction %v; want refused: %t", r, err, inTxn, want)
		}
	}
	for sort, want := range map[string]string{"revision": fmt.Sprint(keys - 1), "version": "0000"} {
		a, err := s.Query(&Query{Sort: sort, Descending: true, Limit: 1}, s.Revision, holdAny)
		if err != nil || !a.More || len(a.Items) != 1 || a.Items[0].Key != want {
			t.Errorf("the first by %s: %+v, %v; want %s", sort, a, err, want)
		}
	}
	busy := errors.New("overloaded")
	if _, err := s.Query(&Query{KeysOnly: true, Descending: true, Limit: 1}, s.Revision, func(int) error { return busy }); err != busy {
		t.Errorf("many keys were read without memory for them: %v", err)
	}
	deleteAll := txnOf(command.Command{Op: command.OpDelete, Range: &command.Range{}})
	if s.CheckRanges([]command.Command{new(command.Attempt).Once(deleteAll)}) == nil {
		t.Error("a delete of all keys may be proposed")
	}
	if applyNext(m, deleteAll); m.State().Len() != 0 {
		t.Error("a delete that is in the log was not applied")
	}
}
