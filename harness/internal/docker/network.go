//go:build linux

package docker

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/docker/docker/api/types/network"
	dockerclient "github.com/docker/docker/client"
	mobynetwork "github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	tcnetwork "github.com/testcontainers/testcontainers-go/network"

	"rift/harness/internal/bridge"
	"rift/harness/internal/host"
	"rift/harness/internal/tags"
)

// bridgeOption is the option of a network that names its bridge.
const bridgeOption = "com.docker.network.bridge.name"

// createNetwork tries subnets until the engine accepts one, since it may have networks to which
// this machine has no route.
func (d *Hosts) createNetwork(ctx context.Context) error {
	return bridge.WithSubnet(d.tag, d.shared, func(subnet netip.Prefix) (err error) {
		d.network, err = tcnetwork.New(ctx,
			tcnetwork.WithDriver("bridge"), tcnetwork.WithInternal(),
			tcnetwork.WithLabels(map[string]string{labelTag: d.tag, labelKeeper: tags.Keeper()}),
			tcnetwork.WithIPAM(&mobynetwork.IPAM{Config: []mobynetwork.IPAMConfig{{Subnet: subnet, Gateway: bridge.Gateway(subnet)}}}),
			bridgeNamed(d.tag), sharedMTU(d.shared))
		if err == nil {
			d.subnet = subnet
			d.bridge, err = bridgeOf(ctx, d.engine, d.network.ID)
			return err
		}
		if strings.Contains(err.Error(), "overlap") {
			err = fmt.Errorf("%w: %w", bridge.ErrSubnetTaken, err)
		}
		return fmt.Errorf("create a Docker network: %w", err)
	})
}

// bridgeNamed gives the network's bridge a name that faults and sweeps can know. It turns IPv6 off,
// which an engine may give to networks by default, and over which nodes would bypass faults.
func bridgeNamed(name string) tcnetwork.CustomizeNetworkOption {
	return func(o *client.NetworkCreateOptions) error {
		o.Options = map[string]string{bridgeOption: name}
		o.EnableIPv6 = new(bool)
		return nil
	}
}

// sharedMTU gives the network the MTU of the one that spans machines, if there is one.
func sharedMTU(shared *host.Network) tcnetwork.CustomizeNetworkOption {
	return func(o *client.NetworkCreateOptions) error {
		if shared != nil {
			o.Options["com.docker.network.driver.mtu"] = strconv.Itoa(shared.MTU)
		}
		return nil
	}
}

// AddNames lets nodes resolve the names of a node on another machine, which the engine does not
// know. It is called before Prepare.
func (d *Hosts) AddNames(node string, names []string) {
	for _, name := range append([]string{node}, names...) {
		d.others = append(d.others, name+":"+d.shared.Nodes[node].String())
	}
}

// bridgeOf returns the name of a network's bridge. The engine generates one if none was given.
func bridgeOf(ctx context.Context, engine *dockerclient.Client, id string) (string, error) {
	n, err := engine.NetworkInspect(ctx, id, network.InspectOptions{})
	if err != nil {
		return "", fmt.Errorf("find the network's bridge: %w", err)
	}
	if name := n.Options[bridgeOption]; name != "" {
		return name, nil
	}
	return "br-" + n.ID[:12], nil
}
