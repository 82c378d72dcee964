//go:build linux

package podagent

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"rift/internal/base/remote"
	"rift/nemesis/netfilter"
)

// Isolation describes how to cut a machine off from its cluster.
type Isolation struct {
	Table   string
	Kubelet netip.AddrPort // stays open: the harness reaches the agent through it
}

// Isolate drops all other packets on the interface with the kubelet's address, until the result is
// closed. The kernel removes the rules if the agent exits.
var Isolate = remote.NewFunc("pod.isolate", func(ctx context.Context, i Isolation) (ref remote.Ref[*nftables.Conn], err error) {
	link, err := linkOf(i.Kubelet.Addr())
	if err != nil {
		return ref, err
	}
	table := &nftables.Table{Name: i.Table, Family: nftables.TableFamilyINet}
	conn, err := netfilter.NewOwned(table)
	if err != nil {
		return ref, err
	}
	for _, d := range directions {
		chain := conn.AddChain(&nftables.Chain{
			Table: table, Name: d.name, Type: nftables.ChainTypeFilter, Hooknum: d.hook, Priority: nftables.ChainPriorityRaw,
		})
		for _, rule := range d.rules(link, i.Kubelet.Port()) {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: rule})
		}
	}
	if err := conn.Flush(); err != nil {
		return ref, errors.Join(err, conn.CloseLasting())
	}
	return remote.Keep(ctx, conn, conn.CloseLasting), nil
})

// direction is that of packets which enter or leave a machine.
type direction struct {
	name string
	hook *nftables.ChainHook
	link expr.MetaKey
	port uint32 // the offset of the machine's own port in a TCP header
}

var directions = []direction{
	{"receive", nftables.ChainHookPrerouting, expr.MetaKeyIIF, 2},
	{"send", nftables.ChainHookPostrouting, expr.MetaKeyOIF, 0},
}

// rules accept the packets of a TCP port, and drop all others of an interface.
func (d direction) rules(link int, port uint16) [][]expr.Any {
	return [][]expr.Any{{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: d.port, Len: 2},
		&expr.Cmp{Register: 1, Data: binary.BigEndian.AppendUint16(nil, port)},
		&expr.Verdict{Kind: expr.VerdictAccept},
	}, {
		&expr.Meta{Key: d.link, Register: 1},
		&expr.Cmp{Register: 1, Data: binary.NativeEndian.AppendUint32(nil, uint32(link))},
		&expr.Verdict{Kind: expr.VerdictDrop},
	}}
}

// linkOf returns the index of the interface that has an address.
func linkOf(ip netip.Addr) (int, error) {
	addresses, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return 0, err
	}
	for _, a := range addresses {
		if a.IP.Equal(ip.AsSlice()) {
			return a.LinkIndex, nil
		}
	}
	return 0, fmt.Errorf("no interface has the address %s", ip)
}
