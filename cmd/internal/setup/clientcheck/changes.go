package clientcheck

import (
	"encoding/json"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// invoke calls a function with an argument, and decodes its result unless result is nil.
func (t *trial) invoke(f string, argument, result any) error {
	value, _ := json.Marshal(argument) // cannot fail for plain data
	got, err := t.call(step{f: f, value: string(value)})
	if err != nil {
		return &outcomeError{f, err, "ok"}
	}
	if result != nil && json.Unmarshal(got, result) != nil {
		return fmt.Errorf("%s returned %.200s; expected the format in docs/reference/streams.md", f, got)
	}
	return nil
}

// putAndDelete puts the keys a and b in a range, and then deletes a. It returns the revision of
// the put.
func (t *trial) putAndDelete(r keyspace.Range) (uint64, error) {
	var put, deleted keyspace.Changed
	a, b := r.From+"a", r.From+"b"
	if err := t.invoke("change", keyspace.Change{Put: map[string]string{a: "x", b: ""}}, &put); err != nil {
		return 0, err
	}
	if err := t.invoke("change", keyspace.Change{Delete: &keyspace.Range{From: r.From, To: b}}, &deleted); err != nil {
		return 0, err
	}
	if put.Revision == 0 || deleted.Revision <= put.Revision || len(deleted.Deleted) != 1 || deleted.Deleted[0] != a {
		return 0, fmt.Errorf(`two changes returned revisions %d and %d, and deleted %q; expected rising revisions, and %q in "deleted"`,
			put.Revision, deleted.Revision, deleted.Deleted, a)
	}
	return put.Revision, nil
}

// keyRange returns a range that has no keys yet.
func (t *trial) keyRange() keyspace.Range {
	k := t.key()
	return keyspace.Range{From: k + "/", To: k + "0"}
}

// expectScan scans a range, and compares the items, without their versions.
func (t *trial) expectScan(r keyspace.Range, want ...keyspace.Item) error {
	var got keyspace.Scanned
	if err := t.invoke("scan", keyspace.Scan{Range: r}, &got); err != nil {
		return err
	}
	return sameItems("scan", got.Items, append([]keyspace.Item{}, want...))
}

func sameItems(f string, got, want []keyspace.Item) error {
	for i := range got {
		got[i].Version = 0
	}
	a, _ := json.Marshal(got) // they were decoded from JSON
	b, _ := json.Marshal(want)
	if !same(string(a), string(b)) {
		return fmt.Errorf("%s returned %.300s; expected %s", f, a, b)
	}
	return nil
}

func tryScan(t *trial) error {
	r := t.keyRange()
	revision, err := t.putAndDelete(r)
	if err != nil {
		return err
	}
	return t.expectScan(r, keyspace.Item{Key: r.From + "b", Value: json.RawMessage(`""`), Revision: revision})
}

func tryStream(t *trial) error {
	r := t.keyRange()
	var start uint64
	var events []keyspace.Item
	await := func(what string, done func() bool) error {
		for began := time.Now(); !done(); {
			if time.Since(began) > t.Timeout {
				return fmt.Errorf("read-watches did not return %s within %s", what, t.Timeout)
			}
			var messages []keyspace.Message
			if err := t.invoke("read-watches", keyspace.Read{}, &messages); err != nil {
				return err
			}
			for _, m := range messages {
				start, events = max(start, m.Start), append(events, m.Events...)
			}
		}
		return nil
	}
	if err := t.invoke("open-watch", keyspace.Watch{Range: keyspace.Range{From: r.From + "a"}}, nil); err != nil {
		return err
	}
	if err := await(`a message with "start"`, func() bool { return start > 0 }); err != nil {
		return err
	}
	revision, err := t.putAndDelete(r)
	if err != nil {
		return err
	}
	if err := await("two events", func() bool { return len(events) >= 2 }); err != nil {
		return err
	}
	return sameItems("read-watches", events, []keyspace.Item{
		{Key: r.From + "a", Value: json.RawMessage(`"x"`), Revision: revision}, {Key: r.From + "a", Revision: max(revision+1, events[1].Revision)},
	})
}

func tryLease(t *trial) error {
	r, lease := t.keyRange(), time.Now().UnixMicro() // no earlier check has used it
	if err := t.invoke("grant", keyspace.Grant{Lease: lease, TTL: history.Duration(time.Minute)}, nil); err != nil {
		return err
	}
	if err := t.invoke("change", keyspace.Change{Put: map[string]string{r.From: "x"}, Lease: lease}, nil); err != nil {
		return err
	}
	if err := t.invoke("revoke", lease, nil); err != nil {
		return err
	}
	return t.expectScan(r)
}
