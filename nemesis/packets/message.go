//go:build linux

package packets

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Messages and attributes of the queue, from linux/netfilter/nfnetlink_queue.h.
const (
	messageVerdict = unix.NFNL_SUBSYS_QUEUE<<8 | 1
	messageConfig  = unix.NFNL_SUBSYS_QUEUE<<8 | 2

	configCommand, configParameters, configLength, configMask, configFlags = 1, 2, 3, 4, 5
	attributePacket, attributeVerdict, attributePayload                    = 1, 2, 10

	drop, accept = 0, 1 // verdicts
)

// ask returns the rule's action that puts a packet into a queue, or lets it pass if the queue has
// no listener. It uses the target of iptables, which every kernel with queues has. Some lack the
// action of nftables.
func ask(queue uint16) expr.Any {
	const bypass = 1 // NFQ_FLAG_BYPASS
	var info xt.Unknown
	// struct xt_NFQ_info_v3: number, how many, flags; aligned to 8 bytes
	for _, field := range []uint16{queue, 1, bypass, 0} {
		info = binary.NativeEndian.AppendUint16(info, field)
	}
	return &expr.Target{Name: "NFQUEUE", Rev: 3, Info: &info}
}

// search returns the part of a rule that matches packets with the first 128 of the bytes. It is
// empty if there are none.
func search(content []byte) []expr.Any {
	if len(content) == 0 {
		return nil
	}
	// struct xt_string_info: first and last offset, algorithm, pattern, its length, flags, and a
	// pointer for the kernel
	const algorithm, pattern, length, size = 4, 20, 148, 160
	info := make(xt.Unknown, size)
	binary.NativeEndian.PutUint16(info[2:], wholePacket)
	copy(info[algorithm:], "kmp") // Boyer-Moore misses matches that span two buffers
	info[length] = byte(copy(info[pattern:length], content))
	return []expr.Any{&expr.Match{Name: "string", Rev: 1, Info: &info}}
}

// request returns a message about a queue.
func request(kind netlink.HeaderType, queue uint16, attributes ...netlink.Attribute) (netlink.Message, error) {
	data, err := netlink.MarshalAttributes(attributes)
	if err != nil {
		return netlink.Message{}, err
	}
	header := binary.BigEndian.AppendUint16([]byte{unix.AF_UNSPEC, unix.NFNETLINK_V0}, queue)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: append(header, data...)}, nil
}

// verdict returns the message that decides on a packet. If the payload is not nil, it replaces the
// packet.
func verdict(queue uint16, id, what uint32, payload []byte) (netlink.Message, error) {
	decided := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, what), id)
	attributes := []netlink.Attribute{{Type: attributeVerdict, Data: decided}}
	if payload != nil {
		attributes = append(attributes, netlink.Attribute{Type: attributePayload, Data: payload})
	}
	return request(messageVerdict, queue, attributes...)
}

// parse parses a message that asks about a packet. It returns the packet's number, and the part of
// the packet that the queue copies.
func parse(data []byte) (id uint32, payload []byte, err error) {
	const general = 4 // the length of struct nfgenmsg
	if len(data) < general {
		return 0, nil, fmt.Errorf("message from the queue has %d bytes, want at least %d", len(data), general)
	}
	attributes, err := netlink.NewAttributeDecoder(data[general:])
	if err != nil {
		return 0, nil, fmt.Errorf("message from the queue: %w", err)
	}
	numbered := false
	for attributes.Next() {
		switch attributes.Type() {
		case attributePacket:
			if b := attributes.Bytes(); len(b) >= 4 {
				id, numbered = binary.BigEndian.Uint32(b), true
			}
		case attributePayload:
			payload = attributes.Bytes()
		}
	}
	if err := attributes.Err(); err != nil {
		return 0, nil, fmt.Errorf("message from the queue: %w", err)
	}
	if !numbered {
		return 0, nil, errors.New("message from the queue: the packet has no number")
	}
	return id, payload, nil
}
