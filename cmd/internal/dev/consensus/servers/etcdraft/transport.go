package main

import (
	"bufio"
	"encoding/binary"
	"io"
	"log"
	"net"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

const (
	peerTimeout = 2 * time.Second // for a connection or a write
	maxMessage  = 1 << 28
)

// send queues messages for their peers, and drops those that do not fit.
func (n *node) send(messages []raftpb.Message) {
	for _, m := range messages {
		queue := n.peers[m.To]
		if queue == nil {
			queue = make(chan raftpb.Message, 256)
			n.peers[m.To] = queue
			go n.stream(m.To, queue)
		}
		select {
		case queue <- m:
		default:
			go n.report(m.To, m.Type == raftpb.MsgSnap, io.ErrShortBuffer)
		}
	}
}

// stream writes the messages for a peer to a connection. Each follows its length.
func (n *node) stream(to uint64, queue chan raftpb.Message) {
	var conn net.Conn
	for first := range queue {
		batch := []raftpb.Message{first}
		for range len(queue) {
			batch = append(batch, <-queue)
		}
		var err error
		if conn == nil {
			conn, err = net.DialTimeout("tcp", net.JoinHostPort(ipOf(to), kv.PeerPort), peerTimeout)
		}
		if err == nil {
			conn.SetWriteDeadline(time.Now().Add(peerTimeout))
			if _, err = conn.Write(encode(batch)); err != nil {
				conn.Close()
				conn = nil
			}
		}
		n.report(to, slices.ContainsFunc(batch, func(m raftpb.Message) bool { return m.Type == raftpb.MsgSnap }), err)
	}
}

func encode(batch []raftpb.Message) (frames []byte) {
	for _, m := range batch {
		data, err := m.Marshal()
		must(err)
		frames = append(binary.AppendUvarint(frames, uint64(len(data))), data...)
	}
	return frames
}

// report passes the outcome of a write to the library, and says whether it had a snapshot.
func (n *node) report(to uint64, snapshot bool, err error) {
	switch {
	case err != nil && snapshot:
		n.events <- func() { n.raft.ReportSnapshot(to, raft.SnapshotFailure) }
	case err != nil:
		n.events <- func() { n.raft.ReportUnreachable(to) }
	case snapshot:
		n.events <- func() { n.raft.ReportSnapshot(to, raft.SnapshotFinish) }
	}
}

func (n *node) accept(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			log.Printf("accept a peer: %v", err)
			time.Sleep(kv.Tick)
			continue
		}
		go n.receive(conn)
	}
}

// receive passes the messages on a connection to the library, until one cannot be read.
func (n *node) receive(conn net.Conn) {
	defer conn.Close()
	for r := bufio.NewReader(conn); ; {
		size, err := binary.ReadUvarint(r)
		if err != nil || size > maxMessage {
			return
		}
		var m raftpb.Message
		data := make([]byte, size)
		if _, err := io.ReadFull(r, data); err != nil || m.Unmarshal(data) != nil {
			return
		}
		if m.To == n.status.Load().ID { // and not for an earlier member at this address
			n.events <- func() { _ = n.raft.Step(m) } // a refused message is like a lost one
		}
	}
}
