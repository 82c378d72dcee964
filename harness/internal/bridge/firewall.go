//go:build linux

package bridge

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"rift/harness/internal/host"
	"rift/nemesis/netspace"
)

// bridgedSetting makes the kernel pass bridged traffic through the IP firewall. Firewalls and
// container engines set it.
const bridgedSetting = "net.bridge.bridge-nf-call-iptables"

// errFirewall means that the host's firewall blocks traffic between nodes. An accept rule in one
// table does not override a drop in another.
var errFirewall = fmt.Errorf("this machine's firewall drops bridged traffic (%s is 1, and a forward chain drops packets): "+
	"run `sysctl -w %[1]s=0`, or allow forwarding within %s", bridgedSetting, testRange)

// seesBridged reports whether the firewall sees what bridges forward.
func seesBridged() bool {
	b, err := os.ReadFile("/proc/sys/" + strings.ReplaceAll(bridgedSetting, ".", "/"))
	return err == nil && strings.TrimSpace(string(b)) != "0"
}

// passFirewall makes sure that the nodes reach each other. Docker has the FORWARD chain of iptables
// drop what it does not know; only where that is so, a rule for this bridge is added.
func passFirewall(ctx context.Context, tag string, nodes []host.Node) error {
	if len(nodes) < 2 || reaches(ctx, tag, nodes) {
		return nil
	}
	out, err := exec.CommandContext(ctx, "iptables", forwardRule("-I", tag)...).CombinedOutput()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return fmt.Errorf("%w; or install iptables, which is not in $PATH: Rift uses it to let nodes through Docker's rules", errFirewall)
	case err != nil:
		return fmt.Errorf("%w; iptables could not add such a rule: %w: %s", errFirewall, err, bytes.TrimSpace(out))
	case !reaches(ctx, tag, nodes):
		return errFirewall
	}
	return nil
}

// reaches reports whether the first node's namespace gets a response from the second's. Nothing
// listens there yet, but a refused connection counts.
func reaches(ctx context.Context, tag string, nodes []host.Node) bool {
	const timeout = 500 * time.Millisecond
	from := netspace.Path(Namespace(tag, nodes[0].Name))
	return netspace.Try(ctx, []netspace.Probe{{From: from, To: netip.AddrPortFrom(nodes[1].IP, 1)}}, timeout)[0].Answered
}

// forwardRule is a command to iptables about the rule that lets a bridge forward. It waits for the
// table's lock.
func forwardRule(command, bridge string) []string {
	return []string{"-w", command, "FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT"}
}

// TryFirewall checks that the firewall lets hosts on a bridge reach each other, using two temporary
// namespaces named after tag.
func TryFirewall(ctx context.Context, tag, device string, subnet netip.Prefix) (err error) {
	if !seesBridged() {
		return nil
	}
	bridge, err := netlink.LinkByName(device)
	if err != nil {
		return fmt.Errorf("find bridge %s: %w", device, err)
	}
	// A sweep knows such names, and no node has these addresses.
	hosts := []host.Node{{Name: "nx1", IP: addr(subnet, 253)}, {Name: "nx2", IP: addr(subnet, 254)}}
	defer func() {
		for _, h := range hosts {
			err = errors.Join(err, removeNode(Namespace(tag, h.Name)))
		}
	}()
	if err := (network{tag, bridge, subnet}).add(ctx, hosts); err != nil {
		return err
	}
	if !reaches(ctx, tag, hosts) {
		return errFirewall
	}
	return nil
}

// TryForwarding checks that the firewall lets the nodes of a local cluster reach each other, using
// a temporary two-node network named after tag.
func TryForwarding(ctx context.Context, tag string) (err error) {
	defer func() {
		_, failed := Remove(context.WithoutCancel(ctx), tag)
		err = errors.Join(err, failed)
	}()
	return WithSubnet(tag, nil, func(subnet netip.Prefix) error {
		return Create(ctx, tag, subnet, []host.Node{{Name: "n1", IP: NodeAddr(subnet, 0)}, {Name: "n2", IP: NodeAddr(subnet, 1)}})
	})
}
