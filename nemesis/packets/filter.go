//go:build linux

package packets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"rift/nemesis/netfilter"
	"rift/nemesis/netspace"
)

// Filter disturbs packets until it is closed.
type Filter struct {
	table *nftables.Table
	chain *nftables.Chain
	conn  *nftables.Conn // the table's owner
	queue *queue         // nil if the kernel alone is enough

	drained bool
}

// chance is the precision of shares: they are rounded to multiples of 1/chance.
const chance = 1_000_000

// Lose drops a share of the packets, from 0 to 1. It decides for each packet independently.
func Lose(s Site, share float64) (*Filter, error) {
	const drawn = unix.NFT_REG32_00
	f, err := open(s,
		&expr.Numgen{Register: drawn, Modulus: chance, Type: unix.NFT_NG_RANDOM},
		&expr.Byteorder{SourceRegister: drawn, DestRegister: drawn, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Cmp{Op: expr.CmpOpLt, Register: drawn, Data: binary.BigEndian.AppendUint32(nil, uint32(share*chance))},
		&expr.Counter{},
		&expr.Verdict{Kind: expr.VerdictDrop},
	)
	if err != nil {
		return nil, fmt.Errorf("lose packets: %w", err)
	}
	return f, nil
}

// Disturb applies an effect to each packet. If the queue fails later, packets pass unchanged.
func Disturb(s Site, e Effect) (*Filter, error) {
	if NoQueues.Load() {
		return nil, fmt.Errorf("disturb packets: %w", unix.EINVAL) // the error that the kernel would return
	}
	q, err := listen(s.NetNS, s.Queue, e)
	if err != nil {
		return nil, fmt.Errorf("disturb packets: %w", err)
	}
	action := []expr.Any{&expr.Counter{}, ask(s.Queue)}
	f, err := open(s, append(search(e.Only), action...)...)
	if err != nil && len(e.Only) > 0 { // the kernel may lack CONFIG_NETFILTER_XT_MATCH_STRING
		f, err = open(s, action...)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("disturb packets: %w", err), q.close())
	}
	f.queue = q
	return f, nil
}

// open creates the table in two transactions, with one rule for packets of the senders:
//
//	set senders { type ipv4_addr; }
//	chain disturb {
//		type filter hook prerouting priority -310
//		iif != lo ip saddr @senders [ip daddr TO] ACTION
//	}
//
// Packets on the loopback device are the host's own, or duplicates that the queue has sent. For
// outgoing packets, the hook is postrouting, and the rule tests oif and daddr.
func open(s Site, action ...expr.Any) (*Filter, error) {
	const (
		register = unix.NFT_REG32_00
		saddr    = 12   // position of the source in an IPv4 header
		daddr    = 16   // position of the destination
		loopback = 1    // index of lo in every network namespace
		early    = -310 // before connection tracking and the raw tables
	)
	hook, device, peer := nftables.ChainHookPrerouting, expr.MetaKeyIIF, uint32(saddr)
	if s.Outgoing {
		hook, device, peer = nftables.ChainHookPostrouting, expr.MetaKeyOIF, daddr
	}
	var elements []nftables.SetElement
	for _, from := range s.Senders {
		if !from.Is4() {
			return nil, fmt.Errorf("sender %s: only IPv4 can be disturbed", from)
		}
		elements = append(elements, nftables.SetElement{Key: from.AsSlice()})
	}
	there, err := os.Open(s.NetNS)
	if err != nil {
		return nil, fmt.Errorf("find the receiver's network namespace: %w", err)
	}
	defer there.Close()
	f := &Filter{table: &nftables.Table{Name: s.Table, Family: nftables.TableFamilyIPv4}}
	if f.conn, err = netfilter.NewOwned(f.table, nftables.WithNetNSFd(int(there.Fd()))); err != nil {
		return nil, err
	}
	// The ID must be unique in the transaction. It is set here, since the counter of
	// google/nftables is not safe for concurrent use.
	set := &nftables.Set{Table: f.table, Name: "senders", ID: 1, KeyType: nftables.TypeIPAddr}
	if err := f.conn.AddSet(set, elements); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	f.chain = f.conn.AddChain(&nftables.Chain{
		Table: f.table, Name: "disturb",
		Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityRef(early),
	})
	if s.To.Is4() {
		action = append([]expr.Any{
			&expr.Payload{DestRegister: register, Base: expr.PayloadBaseNetworkHeader, Offset: daddr, Len: 4},
			&expr.Cmp{Op: expr.CmpOpEq, Register: register, Data: s.To.AsSlice()},
		}, action...)
	}
	f.conn.AddRule(&nftables.Rule{Table: f.table, Chain: f.chain, Exprs: append([]expr.Any{
		&expr.Meta{Key: device, Register: register},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: register, Data: binary.NativeEndian.AppendUint32(nil, loopback)},
		&expr.Payload{DestRegister: register, Base: expr.PayloadBaseNetworkHeader, Offset: peer, Len: 4},
		&expr.Lookup{SourceRegister: register, SetName: set.Name, SetID: set.ID},
	}, action...)})
	if err := f.conn.Flush(); err != nil {
		return nil, errors.Join(fmt.Errorf("fill table %s: %w", s.Table, err), f.conn.CloseLasting())
	}
	return f, nil
}

// Hits returns how many packets have been dropped, or passed to the effect.
func (f *Filter) Hits() (uint64, error) {
	rules, err := f.conn.GetRules(f.table, f.chain)
	if err != nil {
		return 0, fmt.Errorf("count packets of table %s: %w", f.table.Name, err)
	}
	for _, rule := range rules {
		for _, e := range rule.Exprs {
			if counter, ok := e.(*expr.Counter); ok {
				return counter.Packets, nil
			}
		}
	}
	return 0, fmt.Errorf("count packets of table %s: it has no counter", f.table.Name)
}

// Flush waits until the filter has passed on the UDP packets that have reached it, except those
// that it delays by more than limit. It may be called concurrently with the other methods.
func (f *Filter) Flush(limit time.Duration) {
	if f.queue != nil {
		f.queue.flush(limit)
	}
}

// Drain ends the filter's effect. Delayed packets are delivered at once, in the order of their
// times. Unlike Close, it does not touch the packets that other filters delay.
func (f *Filter) Drain() error {
	if f.queue == nil || f.drained {
		return nil
	}
	f.drained = true
	f.conn.FlushChain(f.chain)
	return errors.Join(f.conn.Flush(), f.queue.close())
}

// Close ends the filter. It drains it first, since the kernel drops all delayed packets in the
// namespace when a chain's hook is removed.
func (f *Filter) Close() error {
	drained := f.Drain()
	f.conn.DelTable(f.table)
	if err := errors.Join(drained, f.conn.Flush(), f.conn.CloseLasting()); err != nil {
		return fmt.Errorf("remove table %s: %w", f.table.Name, err)
	}
	return nil
}

// Tables returns the names of all tables of filters in a network namespace that begin with the
// prefix.
func Tables(netns, prefix string) ([]string, error) {
	there, err := os.Open(netns)
	if err != nil {
		return nil, fmt.Errorf("list nftables tables: %w", err)
	}
	defer there.Close()
	conn, err := nftables.New(nftables.WithNetNSFd(int(there.Fd())))
	if err != nil {
		return nil, fmt.Errorf("list nftables tables: %w", err)
	}
	tables, err := conn.ListTablesOfFamily(nftables.TableFamilyIPv4)
	if err != nil {
		return nil, fmt.Errorf("list nftables tables: %w", err)
	}
	var names []string
	for _, t := range tables {
		if strings.HasPrefix(t.Name, prefix) {
			names = append(names, t.Name)
		}
	}
	return names, nil
}

// Able returns an error if effects do not work on this machine. It tests that in a temporary
// network namespace.
func Able() error {
	err := netspace.InNew(func() error {
		f, err := Disturb(Site{NetNS: "/proc/thread-self/ns/net", Table: "able", Queue: 1}, Delay(0, 0, nil))
		if err != nil {
			return err
		}
		return f.Close()
	})
	if err == nil {
		return nil
	}
	return fmt.Errorf("it needs root and %w: %w", ErrNoQueue, err)
}
