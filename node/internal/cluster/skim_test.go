package cluster

import (
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/nodetest"
	"rift/node/internal/raftlog"
	"rift/node/internal/state"
	"rift/node/wal"
)

// Skimming relies on the order of the steps in raft.NewRaft, which a new version may change.
func TestRaftSkimsTheLogOnlyWhileItStarts(t *testing.T) {
	log, err := wal.Open(t.TempDir(), wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	config, tr := nodetest.Config("n1"), newTransport(nodetest.Wire(t))
	c := raftConfig(&config, raftlog.Logger{Logger: slog.New(slog.DiscardHandler)}, nil)
	snapshots, machine := raft.NewInmemSnapshotStore(), state.NewMachine()
	members := raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: tr.LocalAddr()}}}
	if err := raft.BootstrapCluster(c, log, log, snapshots, tr, members); err != nil {
		t.Fatal(err)
	}
	if err := log.StoreLog(nodetest.LogEntry(2, 1, 1, command.Command{Op: command.OpPut, Key: "x"})); err != nil {
		t.Fatal(err)
	}
	skimmed := &skimmedLog{log, log.Header}
	var entry raft.Log
	if err := skimmed.GetLog(2, &entry); err != nil || entry.Term != 1 || entry.Data != nil {
		t.Errorf("a skimmed entry: %+v, %v", entry, err)
	}
	r, err := raft.NewRaft(c, machine, skimmed, log, snapshots, startingTransport{tr, skimmed})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Shutdown().Error() }()
	nodetest.Await(t, "the put is applied", func() bool { return machine.State().Len() == 1 })
}
