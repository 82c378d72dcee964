// Package packets disturbs the packets that a host receives. It drops, delays, holds, reorders,
// duplicates or corrupts them, or limits their rate. A [Trap] catches a single message. The
// programs on the host need no changes.
//
// The kernel passes each packet to this program (NFQUEUE), which returns its verdict later, or with
// a changed packet. So each fault is just a function from a packet to its fate. The rule for that
// is in the receiver's network namespace, before all other processing. Its table has an owner: if
// this program dies, the kernel removes the table and the queue, and packets pass again. Loss needs
// no verdicts, so the kernel does it alone.
//
// The package needs root (CAP_NET_ADMIN in the namespace), nftables, and the kernel's xt_NFQUEUE
// and NFT_COMPAT. It does not use netem, which many kernels lack. It supports only IPv4.
package packets

import (
	"errors"
	"net/netip"
	"sync/atomic"
)

// ErrNoQueue is returned for effects if the kernel has no packet queues.
var ErrNoQueue = errors.New("a kernel with packet queues (CONFIG_NETFILTER_NETLINK_QUEUE, CONFIG_NETFILTER_XT_TARGET_NFQUEUE, CONFIG_NFT_COMPAT): " +
	"run rift on such a machine, or choose other faults with --nemesis; loss and partition work without them")

// NoQueues makes effects fail as on a kernel without packet queues, for tests.
var NoQueues atomic.Bool

// Site says where packets are disturbed, and which ones.
type Site struct {
	NetNS   string       // path of the receiver's network namespace
	Table   string       // name of the new table there; it must be unused
	Queue   uint16       // for effects: number of the new queue there; it must be unused
	Senders []netip.Addr // whose packets are disturbed; IPv4, without duplicates
	To      netip.Addr   // only packets to this address are; the zero value: all
	// Outgoing disturbs the packets that the host sends to Senders instead, before they leave it.
	Outgoing bool
}
