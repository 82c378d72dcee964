package client_test

import (
	"testing"

	"rift/node/rpc"
)

func TestRangesAndChosenLeases(t *testing.T) {
	c, ctx := newCluster(t, 1), t.Context()
	k, conn := c.client(c.addresses...), dial(t, c.addresses[0])
	const id = "00000000000000aa"
	if _, err := rpc.NewLeasesClient(conn).Grant(ctx, &rpc.GrantRequest{Lease: id, TtlMs: 3_600_000}); err != nil {
		t.Fatal(err)
	}
	done, err := k.Txn(ctx, &rpc.TxnRequest{
		Compare: []*rpc.Compare{{Key: "a", RangeEnd: []byte("b"), Target: rpc.Compare_LEASE}},
		Then: []*rpc.Operation{
			{Kind: rpc.Operation_PUT, RawKey: []byte("a\xff"), Lease: id},
			{Kind: rpc.Operation_TXN, Txn: &rpc.TxnRequest{Then: []*rpc.Operation{{Key: "a", RangeEnd: []byte(rpc.ToTheEnd)}}}},
		},
	})
	if err != nil || done.Results[1].Txn.Results[0].Range.Kvs[0].Lease != id {
		t.Fatalf("transaction: %v, %v", done, err)
	}
	bulk := rpc.NewBulkClient(conn)
	if all, err := bulk.ListLeases(ctx, &rpc.ListLeasesRequest{}); err != nil || len(all.Leases[0].RawKeys) != 1 {
		t.Errorf("leases: %v, %v", all, err)
	}
	deleted, err := bulk.DeleteRange(ctx, &rpc.DeleteRangeRequest{Key: "a", RangeEnd: []byte("b"), Previous: true})
	if err != nil || deleted.Count != 1 || string(deleted.Kvs[0].RawKey) != "a\xff" {
		t.Errorf("delete: %v, %v", deleted, err)
	}
}
