// Etcdraft is a key-value server on etcd-io/raft. Any node accepts requests. Writes go through the
// log, and reads use ReadIndex.
package main

import (
	"flag"
	"log"
	"net"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

var messageBytes = flag.Uint64("message-bytes", 1<<20, "the most bytes of entries in one message")

func main() {
	flag.Parse()
	n, err := open()
	if err != nil {
		log.Fatalf("start the node: %v", err)
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(*kv.IP, kv.PeerPort))
	if err != nil {
		log.Fatalf("listen for peers: %v", err)
	}
	go n.run()
	go n.accept(listener)
	log.Fatal(kv.Serve(n, &n.state))
}

// open returns the node in the data directory, and creates it if there is none.
func open() (*node, error) {
	s, err := openStorage(*kv.Dir)
	if err != nil {
		return nil, err
	}
	switch {
	case s.id != raft.None:
	case *kv.Join:
		s.create(join(), raftpb.Snapshot{})
	default:
		s.create(firstID(*kv.IP), firstSnapshot())
	}
	n := &node{
		storage: s,
		events:  make(chan func(), 256),
		peers:   make(map[uint64]chan raftpb.Message),
	}
	snapshot, _ := s.Snapshot() // it is in memory
	n.restore(snapshot)
	n.raft, err = raft.NewRawNode(&raft.Config{
		ID: s.id, Storage: s, Applied: n.applied,
		ElectionTick: *kv.Election, HeartbeatTick: 1,
		MaxSizePerMsg: *messageBytes, MaxInflightMsgs: 64, MaxUncommittedEntriesSize: 1 << 26,
		CheckQuorum: true, PreVote: *kv.PreVote, StepDownOnRemoval: true,
	})
	if err == nil {
		n.publish()
	}
	return n, err
}

// firstSnapshot returns the state with which all nodes of a new cluster begin.
func firstSnapshot() raftpb.Snapshot {
	s := raftpb.Snapshot{Data: new(kv.State).Encode(), Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1}}
	for ip := range strings.SplitSeq(*kv.Peers, ",") {
		s.Metadata.ConfState.Voters = append(s.Metadata.ConfState.Voters, firstID(ip))
	}
	return s
}
