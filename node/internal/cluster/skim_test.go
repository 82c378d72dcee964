package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/nodetest"
	"rift/node/internal/raftlog"
	"rift/node/internal/state"
	"rift/node/wal"
)

// skimmingRaft starts raft on a skimmed log. With puts, it is the only voter, and its log has them.
func skimmingRaft(t *testing.T, id string, puts uint64) (*raft.Raft, *state.Machine, completingTransport) {
	t.Helper()
	log, err := wal.Open(t.TempDir(), wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	skimmed := &skimmedLog{log, log.Header, 1 + puts}
	config, tr := nodetest.Config(id), completingTransport{newTransport(nodetest.Wire(t)), skimmed}
	c := raftConfig(&config, raftlog.Logger{Logger: slog.New(slog.DiscardHandler)}, nil)
	snapshots, machine := raft.NewInmemSnapshotStore(), state.NewMachine()
	if puts > 0 {
		members := raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: tr.LocalAddr()}}}
		err = raft.BootstrapCluster(c, log, log, snapshots, tr, members)
	}
	for i := range puts {
		put := command.Command{Op: command.OpPut, Key: fmt.Sprint(i), Value: strings.Repeat(fmt.Sprint(i%10), messageBytes/2)}
		err = errors.Join(err, log.StoreLog(nodetest.LogEntry(2+i, 1, 1, put)))
	}
	if err != nil {
		t.Fatal(err)
	}
	r, err := raft.NewRaft(c, completingMachine{machine, skimmed, func(err error) { t.Error(err) }}, skimmed, log, snapshots, tr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Shutdown().Error() })
	return r, machine, tr
}

func TestSkimmedEntriesAreAppliedAndReplicatedWhole(t *testing.T) {
	const puts = 12 // more than the log caches
	leader, machine, tr := skimmingRaft(t, "n1", puts)
	nodetest.Await(t, "the puts are applied", func() bool { return machine.State().Len() == puts })
	_, replica, to := skimmingRaft(t, "n2", 0)
	if err := leader.AddNonvoter("n2", to.LocalAddr(), 0, 0).Error(); err != nil {
		t.Fatal(err)
	}
	nodetest.Await(t, "the puts are replicated", func() bool { return replica.State().Digest() == machine.State().Digest() })
	if value := machine.State().ValueAt("0", puts); strings.Count(value, "0") != messageBytes/2 {
		t.Errorf("the first value has become %.20q", value)
	}

	var entry raft.Log
	if err := tr.skimmed.GetLog(2, &entry); err != nil || entry.Term != 1 || entry.Data != nil {
		t.Errorf("a skimmed entry has term %d and %d bytes: %v", entry.Term, len(entry.Data), err)
	}
	entry.Term++
	if _, err := tr.skimmed.complete([]*raft.Log{&entry}, nil); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("completing an entry that was replaced: %v", err)
	}
}
