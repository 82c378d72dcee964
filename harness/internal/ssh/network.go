//go:build linux

package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"net"
	"net/netip"
	"slices"

	"rift/harness/internal/bridge"
	"rift/internal/base/remote"
)

// Bridge returns this machine's device on the nodes' network.
func (h *hosts) Bridge() string { return tapName(h.options.Tag) }

func (h *hosts) Gateway() netip.Addr { return bridge.Gateway(h.subnet) }

func tapName(tag string) string { return bridge.Namespace(tag, "nt") }

var (
	freeSubnets = remote.NewFunc("site.subnets", func(_ context.Context, tag string) ([]netip.Prefix, error) {
		return bridge.FreeSubnets(tag)
	})
	overlayMTU = remote.NewFunc("site.mtu", func(_ context.Context, machines []netip.Addr) (int, error) {
		return bridge.OverlayMTU(machines)
	})
)

// planOverlay chooses a subnet and an MTU that suit all machines, and the nodes' addresses.
func (h *hosts) planOverlay(ctx context.Context, names []string) (o bridge.Overlay, err error) {
	if o.Machines, err = h.addresses(); err != nil {
		return o, err
	}
	subnets, err := bridge.FreeSubnets(h.options.Tag)
	if err != nil {
		return o, err
	}
	o.MTU = math.MaxInt
	for i, m := range h.machines {
		free, err := freeSubnets.Call(ctx, m.Machine, h.options.Tag)
		if err != nil {
			return o, err
		}
		subnets = slices.DeleteFunc(subnets, func(s netip.Prefix) bool { return !slices.Contains(free, s) })
		mtu, err := overlayMTU.Call(ctx, m.Machine, slices.Concat(o.Machines[:i], o.Machines[i+1:]))
		if err != nil {
			return o, err
		}
		o.MTU = min(o.MTU, mtu)
	}
	if len(subnets) == 0 {
		return o, errors.New("no subnet of 198.18.0.0/15 is free on all machines: remove routes to that range")
	}
	id := fnv.New32a()
	id.Write([]byte(h.options.Tag))
	o.ID, o.Subnet, o.Nodes = int(id.Sum32()>>8), subnets[0], make(map[string]netip.Addr)
	for i, name := range names {
		o.Nodes[name] = bridge.NodeAddr(o.Subnet, i)
	}
	return o, nil
}

// addresses returns where the machines reach each other.
func (h *hosts) addresses() (all []netip.Addr, err error) {
	const advice = "pass the address that the other machines can reach: --hosts %[1]s=ADDRESS"
	for _, m := range h.machines {
		if len(h.machines) > 1 && (!m.Addr.Is4() || m.Addr.IsLoopback()) {
			return nil, fmt.Errorf("%s has no IPv4 address that other machines can reach; "+advice, m.Name())
		}
		if i := slices.Index(all, m.Addr); i >= 0 {
			return nil, fmt.Errorf("%s has the same address as %s (%s); remove it, or "+advice, m.Name(), h.machines[i].Name(), m.Addr)
		}
		all = append(all, m.Addr)
	}
	return all, nil
}

// joinOverlay checks that the machines reach each other, and puts this one on their network.
func (h *hosts) joinOverlay(ctx context.Context, o bridge.Overlay) error {
	if err := h.each(func(_ int, m *machine) error { return tryOverlay(ctx, m, o) }); err != nil {
		return err
	}
	h.subnet = o.Subnet
	first := h.machines[0]
	conn, err := serveTap.Open(first.Machine, bridge.Tap{Name: tapName(first.info.Tag), MTU: o.MTU, Bridge: first.info.Bridge})
	if err != nil {
		return err
	}
	var failure string
	if _, err := fmt.Fscanf(conn, "%q\n", &failure); err != nil || failure != "" {
		conn.Close()
		return fmt.Errorf("%s: %w", first.Name(), cmp.Or(err, errors.New(failure)))
	}
	tap, err := bridge.Tap{Name: h.Bridge(), MTU: o.MTU, Addr: netip.PrefixFrom(h.Gateway(), o.Subnet.Bits())}.Open(ctx)
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	context.AfterFunc(h.running, func() { tap.Close() })
	h.background.Go(func() { bridge.CarryFrames(tap, conn) })
	return nil
}

// serveTap writes a line with a quoted error, which is empty if the tap was created, and then
// forwards the tap's frames.
var serveTap = remote.NewStream("site.tap", func(ctx context.Context, t bridge.Tap, conn net.Conn) error {
	tap, err := t.Open(ctx)
	if err != nil {
		fmt.Fprintf(conn, "%q\n", err)
		return err
	}
	fmt.Fprintln(conn, `""`)
	bridge.CarryFrames(tap, conn)
	return nil
})
