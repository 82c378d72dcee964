// Hashicorp is a key-value server on hashicorp/raft. Every operation goes through the log, even a
// read.
package main

import (
	"flag"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

var messageEntries = flag.Int("message-entries", 64, "the most entries in one message")

func main() {
	flag.Parse()
	n, err := open()
	if err != nil {
		log.Fatalf("start the node: %v", err)
	}
	log.Fatal(kv.Serve(n, &n.state))
}

// open starts a node from its data directory.
func open() (*node, error) {
	snapshots, err := openSnapshots(*kv.Dir)
	if err != nil {
		return nil, err
	}
	store, err := openStore(*kv.Dir, snapshots.latest())
	if err != nil {
		return nil, err
	}
	if last, _ := store.LastIndex(); last == 0 && snapshots.latest().Index == 0 && !*kv.Join {
		if err := bootstrap(store); err != nil {
			return nil, err
		}
	}
	network, err := raft.NewTCPTransport(string(address(*kv.IP)), nil, 3, 2*time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	n := &node{store: store, snapshots: snapshots, transfers: make(map[string]uint64)}
	n.transport = &transport{network: network, node: n, rpcs: make(chan raft.RPC)}
	if err := n.start(); err != nil {
		return nil, err
	}
	go n.transport.receive()
	return n, nil
}

// bootstrap writes the first configuration. Unlike [raft.BootstrapCluster], it can be repeated
// after a crash between its two writes.
func bootstrap(s *store) error {
	var members raft.Configuration
	for ip := range strings.SplitSeq(*kv.Peers, ",") {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(ip), Address: address(ip)})
	}
	if err := s.SetUint64([]byte(termKey), 1); err != nil {
		return err
	}
	return s.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)})
}

func config() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID, c.LogLevel = raft.ServerID(*kv.IP), "INFO"
	c.ElectionTimeout = time.Duration(*kv.Election) * kv.Tick
	c.HeartbeatTimeout, c.LeaderLeaseTimeout, c.CommitTimeout = c.ElectionTimeout, c.ElectionTimeout, 2*kv.Tick
	c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = *kv.SnapshotEvery, *kv.Trailing, time.Second
	c.MaxAppendEntries, c.PreVoteDisabled = *messageEntries, !*kv.PreVote
	return c
}

func address(ip string) raft.ServerAddress {
	return raft.ServerAddress(net.JoinHostPort(ip, kv.PeerPort))
}
