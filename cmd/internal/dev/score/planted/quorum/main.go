// Quorum is a leaderless key-value store, with mistakes that can be switched on.
//
// Each key is a CASPaxos register. Any node proposes changes for its clients, and every node is an
// acceptor that keeps its state in a log-structured file.
//
//	planted-quorum -id 1 -peers 10.0.0.1,10.0.0.2,10.0.0.3 -data DIR [-bug NAME]
package main

import (
	"flag"
	"log"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	clientPort = "8080"
	peerPort   = "9000"
)

func main() {
	id := flag.Int("id", 0, "this node's position in -peers, from 1")
	peers := flag.String("peers", "", "the addresses of all nodes, separated by commas")
	dir := flag.String("data", ".", "the data directory")
	garbage := flag.Int("compact-after", 1000, "the number of records between compactions")
	timeout := flag.Duration("round-timeout", 400*time.Millisecond, "how long to wait for a majority")
	flag.Var(&planted, "bug", "the mistake to switch on")
	flag.Parse()
	log.SetFlags(0)

	hosts := strings.Split(*peers, ",")
	if *id < 1 || *id > len(hosts) {
		log.Fatalf("invalid -id %d: must be from 1 to %d", *id, len(hosts))
	}
	local := &acceptor{store: openStore(*dir, *garbage)}
	p := &proposer{id: *id, local: local, timeout: *timeout}
	for i, host := range hosts {
		if i+1 == *id {
			p.acceptors = append(p.acceptors, local)
		} else {
			p.acceptors = append(p.acceptors, newPeer(net.JoinHostPort(host, peerPort)))
		}
	}

	l, err := net.Listen("tcp", ":"+peerPort)
	check(err)
	go servePeers(l, local)
	check(http.ListenAndServe(":"+clientPort, api(p)))
}

// check exits if err is not nil. A node cannot continue once its disk has failed.
func check(err error) {
	if err != nil {
		log.Fatal("exiting: ", err)
	}
}
