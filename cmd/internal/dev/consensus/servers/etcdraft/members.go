package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

// The low half of a member's ID is its IPv4 address. The high half is the index of the entry that
// added it, so a node that returns without its data has a new ID.

// firstID returns the ID of one of the first members, or 0 if ip is no IPv4 address.
func firstID(ip string) uint64 {
	if address := net.ParseIP(ip).To4(); address != nil {
		return uint64(binary.BigEndian.Uint32(address))
	}
	return raft.None
}

func ipOf(id uint64) string { return net.IP(binary.BigEndian.AppendUint32(nil, uint32(id))).String() }

// idOf returns the ID of the member at an address, or 0.
func (n *node) idOf(ip string) uint64 {
	for _, id := range slices.Concat(n.members.Voters, n.members.Learners) {
		if ipOf(id) == ip {
			return id
		}
	}
	return raft.None
}

func (n *node) Members(ctx context.Context) (members []kv.Member, err error) {
	if err := n.catchUp(ctx); err != nil {
		return nil, err
	}
	err = n.do(ctx, func() error {
		for i, id := range slices.Concat(n.members.Voters, n.members.Learners) {
			members = append(members, kv.Member{ID: strconv.FormatUint(id, 16), IP: ipOf(id), Learner: i >= len(n.members.Voters)})
		}
		return nil
	})
	return members, err
}

var changes = map[string]raftpb.ConfChangeType{
	"add": raftpb.ConfChangeAddLearnerNode, "promote": raftpb.ConfChangeAddNode, "remove": raftpb.ConfChangeRemoveNode,
}

func (n *node) Change(ctx context.Context, change, ip string) error {
	if change == "transfer" {
		return n.transfer(ctx, ip)
	}
	if err := n.catchUp(ctx); err != nil {
		return fmt.Errorf("%w: %w", kv.ErrRefused, err)
	}
	_, err := n.request(ctx, func(request []byte) error {
		kind, known := changes[change]
		id := n.idOf(ip)
		if change == "add" {
			id = firstID(ip)
		}
		if !known || id == raft.None {
			return fmt.Errorf("cannot %s %s", change, ip)
		}
		return n.raft.ProposeConfChange(raftpb.ConfChange{Type: kind, NodeID: id, Context: request})
	})
	return err
}

func (n *node) transfer(ctx context.Context, ip string) error {
	err := n.do(ctx, func() error {
		n.raft.TransferLeader(n.idOf(ip))
		return nil
	})
	for ; err == nil; err = ctx.Err() {
		if leader, _ := n.Leader(); leader == ip {
			return nil
		}
		time.Sleep(kv.Tick)
	}
	return err
}

// reconfigure applies a committed change, unless earlier ones have made it pointless or it would
// leave no voter.
func (n *node) reconfigure(change raftpb.ConfChange) {
	switch member := n.idOf(ipOf(change.NodeID)); {
	case change.Type == raftpb.ConfChangeAddLearnerNode:
		if member != raft.None {
			return
		}
		change.NodeID |= n.applied << 32
	case member != change.NodeID, slices.Equal(n.members.Voters, []uint64{member}):
		return
	}
	n.members = *n.raft.ApplyConfChange(change)
	n.snapshot() // a new member accepts only a snapshot that lists it
}

// join asks the other nodes for the ID under which this one was added, until one of them knows.
func join() uint64 {
	for ; ; time.Sleep(5 * kv.Tick) {
		for ip := range strings.SplitSeq(*kv.Peers, ",") {
			if ip == *kv.IP {
				continue
			}
			id, err := askForID(ip)
			if err == nil {
				return id
			}
			log.Printf("join through %s: %v", ip, err)
		}
	}
}

func askForID(ip string) (uint64, error) {
	client := http.Client{Timeout: kv.Timeout}
	response, err := client.Get("http://" + net.JoinHostPort(ip, kv.ClientPort) + "/members")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	var members []kv.Member
	if err := json.NewDecoder(response.Body).Decode(&members); err != nil {
		return 0, fmt.Errorf("%s: %w", response.Status, err)
	}
	for _, m := range members {
		if m.IP == *kv.IP {
			return strconv.ParseUint(m.ID, 16, 64)
		}
	}
	return 0, fmt.Errorf("%s is not a member", *kv.IP)
}
