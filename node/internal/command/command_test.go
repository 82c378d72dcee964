package command_test

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"rift/node/auth"
	. "rift/node/internal/command"
	"rift/node/internal/nodetest"
)

func TestEntriesSurviveEncoding(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		want := Entry{Term: r.Uint64(), Commands: []Command{}}
		for range r.IntN(5) {
			want.Commands = append(want.Commands, nodetest.RandomCommand(r))
		}
		b := EncodeEntry(want)
		got, err := DecodeEntry(b)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v became %+v, %v", want, got, err)
		}
		for n := range b {
			if _, err := DecodeEntry(b[:n]); err == nil {
				t.Fatalf("%d of the %d bytes of %+v were accepted", n, len(b), want)
			}
		}
	}
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add(EncodeEntry(Entry{Term: 3, Commands: []Command{{Op: OpPut, Key: "k", Value: "v", Condition: IfValue, PrevValue: "u"}}}))
	f.Add(EncodeEntry(Entry{Term: 1 << 40, Commands: []Command{{Op: OpDelete, Key: "k", Condition: IfRevision, PrevRevision: 7}}}))
	f.Add(EncodeEntry(Entry{Term: 1, Commands: []Command{{Op: OpTxn, Txn: &Transaction{
		Compare:   []Command{{Op: OpGet, Key: "k", Condition: IfExists}},
		Then:      []Command{{Op: OpAppend, Key: "k", Value: "1"}, {Op: OpAdd, Key: "n", Value: "-1"}},
		Otherwise: []Command{{Op: OpGet, Key: "k"}, {Op: OpDelete, Key: "k"}},
	}}}}))
	f.Add([]byte{1, 0, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Add([]byte{1, 0, 1, byte(OpTxn), 1, byte(OpTxn), 0, 0, 0, 0, 0}) // one in another
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := DecodeEntry(b)
		if err != nil {
			return
		}
		again, err := DecodeEntry(EncodeEntry(e))
		if err != nil || !reflect.DeepEqual(e, again) {
			t.Fatalf("%+v became %+v, %v", e, again, err)
		}
	})
}

func TestFormats(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		if c := nodetest.RandomCommand(r); c.Format() != Format1 {
			t.Fatalf("%+v has format %d", c, c.Format())
		}
	}
	txn := func(c Command) Command {
		return Command{Op: OpTxn, Txn: &Transaction{Compare: []Command{}, Then: []Command{}, Otherwise: []Command{c}}}
	}
	for _, c := range []Command{
		NewLease(7, 1),
		{Op: OpCompact, Value: "1", Flags: KeepEvents},
		ChangeAuth(&auth.Change{IfRevision: new(uint64)}),
		ChangeAuth(&auth.Change{Permissions: []auth.Permission{{From: new("a"), To: new("\x00"), Access: auth.Read}}}),
		txn(txn(Command{Op: OpGet})),
		txn(Command{Op: OpPut, Flags: ReuseValue}),
		txn(Command{Op: OpGet, Condition: IfRelation, Target: TargetLease}),
		txn(Command{Op: OpGet, Range: &Range{To: "z", Past: true, Revision: 1, Limit: 2, MaxCreated: 3, Sort: "value", Descending: true}}),
	} {
		got, err := DecodeEntry(EncodeEntry(Entry{Commands: []Command{c}}))
		if c.Format() != Format2 || err != nil || !reflect.DeepEqual(got.Commands[0], c) {
			t.Errorf("%+v has format %d, and became %+v, %v", c, c.Format(), got, err)
		}
	}
}
