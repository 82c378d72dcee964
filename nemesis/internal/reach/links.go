// Package reach tells which links between nodes partitions cut, and connects to nodes from inside
// their own network namespace, where nothing is cut. Start with CutLinks and Connect.
package reach

import (
	"errors"
	"os"
	"time"

	"rift/nemesis/internal/fault"
	"rift/nemesis/netfilter"
)

// UpTime bounds how long a node that was started may take to answer its peers. All of it must fit
// into the time that a fault has to heal.
const UpTime = 15 * time.Second

// CutLinks are the links that partitions of this run cut at the moment. A simulated cluster knows
// them itself.
func CutLinks(c fault.Cluster) (map[netfilter.Link]bool, error) {
	own, ok := c.(interface{ CutLinks() [][2]string })
	if !ok {
		return Blocked(c)
	}
	cut := make(map[netfilter.Link]bool)
	for _, l := range own.CutLinks() {
		cut[Address(c, l)] = true
	}
	return cut, nil
}

// Address is the link between two nodes, from one and to the other, by their addresses.
func Address(c fault.Cluster, l [2]string) netfilter.Link {
	return netfilter.Link{From: c.Peer(l[0]).Addr(), To: c.Peer(l[1]).Addr()}
}

// Blocked are the links that partitions of this run cut at the moment. It asks the kernel.
func Blocked(c fault.Cluster) (map[netfilter.Link]bool, error) {
	all := make(map[netfilter.Link]bool)
	for _, p := range Places(c) {
		links, err := p.Links(c.Tag() + "-")
		if err != nil && !errors.Is(err, os.ErrNotExist) { // that node has ended just now
			return nil, err
		}
		for _, l := range links {
			all[l] = true
		}
	}
	return all, nil
}
