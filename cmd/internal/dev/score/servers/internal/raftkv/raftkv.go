// Package raftkv is a key-value server on hashicorp/raft. By default every operation goes through
// the log, even a read.
package raftkv

import (
	"errors"
	"flag"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

var (
	id        = flag.String("id", "", "the node's ID")
	ip        = flag.String("ip", "127.0.0.1", "the address to serve on")
	dir       = flag.String("dir", "data", "the data directory")
	peers     = flag.String("peers", "", "the members of a new cluster, as ID=IP,...; empty for a node that joins one")
	threshold = flag.Uint64("snapshot-threshold", 8192, "SnapshotThreshold")
	trailing  = flag.Uint64("trailing-logs", 10240, "TrailingLogs")
	reads     = flag.String("reads", "log", "how the leader serves reads: log, lease or verify")
)

const clientPort, peerPort = "8080", "9000"

// A Log stores a node's entries and its vote.
type Log interface {
	raft.LogStore
	raft.StableStore
}

// Main parses the flags, starts a node with the log that open returns, and serves it.
func Main(open func(dir string) (Log, error)) {
	flag.Parse()
	store, err := open(*dir)
	if err != nil {
		log.Fatalf("open the log: %v", err)
	}
	var fsm raft.FSM = state{}
	handler := api.handler
	if *reads != "log" {
		local := &localReads{state: state{}}
		fsm, handler = local, local.handler
	}
	hashed := newHashing(fsm)
	node, err := start(store, hashed)
	if err != nil {
		log.Fatalf("start the node: %v", err)
	}
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*ip, clientPort), handler(api{node, hashed})))
}

// start starts a node, and bootstraps its cluster if that is new.
func start(store Log, fsm raft.FSM) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(*id), "INFO"
	config.SnapshotThreshold, config.TrailingLogs, config.SnapshotInterval = *threshold, *trailing, 2*time.Second
	snapshots, err := raft.NewFileSnapshotStore(*dir, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(string(peerAddress(*ip)), nil, 3, 10*time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	node, err := raft.NewRaft(config, fsm, store, store, snapshots, transport)
	if err != nil || *peers == "" {
		return node, err
	}
	var members raft.Configuration
	for peer := range strings.SplitSeq(*peers, ",") {
		id, ip, _ := strings.Cut(peer, "=")
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: peerAddress(ip)})
	}
	if err := node.BootstrapCluster(members).Error(); !errors.Is(err, raft.ErrCantBootstrap) {
		return node, err
	}
	return node, nil
}

func peerAddress(ip string) raft.ServerAddress {
	return raft.ServerAddress(net.JoinHostPort(ip, peerPort))
}
