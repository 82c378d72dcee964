package kv

import (
	"flag"
	"time"
)

// Tick is the time between two heartbeats.
const Tick = 100 * time.Millisecond

// The ports of each node.
const (
	ClientPort = "8080"
	PeerPort   = "9000"
)

// The flags of both servers.
var (
	IP            = flag.String("ip", "127.0.0.1", "the IPv4 address to serve on")
	Dir           = flag.String("dir", ".", "the data directory")
	Peers         = flag.String("peers", "127.0.0.1", "the addresses of all members, separated by commas")
	Join          = flag.Bool("join", false, "join a running cluster, instead of forming a new one")
	Election      = flag.Int("election", 10, "the election timeout, in ticks of 100 ms")
	PreVote       = flag.Bool("pre-vote", true, "ask for votes before raising the term")
	SnapshotEvery = flag.Uint64("snapshot-every", 200, "how many entries start a snapshot")
	Trailing      = flag.Uint64("trailing", 100, "how many entries are kept after a snapshot")
)
