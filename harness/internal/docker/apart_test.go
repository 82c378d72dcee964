//go:build linux

package docker

import (
	"net"
	"path/filepath"
	"testing"

	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/system"
	"golang.org/x/sys/unix"
)

func TestEnginesThatAreApart(t *testing.T) {
	for _, c := range []struct {
		about string
		info  system.Info
		apart bool
	}{
		{"an engine of this machine", system.Info{OperatingSystem: "Debian GNU/Linux 12 (bookworm)", SecurityOptions: []string{"name=seccomp,profile=default"}}, false},
		{"Docker Desktop", system.Info{OperatingSystem: "Docker Desktop"}, true},
		{"a rootless engine", system.Info{OperatingSystem: "Ubuntu 24.04", SecurityOptions: []string{"name=seccomp,profile=builtin", "name=rootless"}}, true},
	} {
		if why := apartBy(c.info); (why != "") != c.apart {
			t.Errorf("%s is apart: %q", c.about, why)
		}
	}
}

func TestABridgeIsKnownByItsAddress(t *testing.T) {
	bridge := func(device, subnet string) network.Inspect {
		return network.Inspect{Options: map[string]string{bridgeOption: device}, IPAM: network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet}}}}
	}
	if !hasBridge(bridge("lo", "127.0.0.0/8")) {
		t.Error("a device with an address in the network is not known")
	}
	if hasBridge(bridge("lo", "198.51.100.0/24")) || hasBridge(bridge("nosuch0", "127.0.0.0/8")) {
		t.Error("another machine's bridge is taken for this one's")
	}
}

func TestAListenerIsKnownByItsProcess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "socket")
	l, err := net.Listen("unix", path)
	must(t, err)
	defer l.Close()
	if peer, err := socketPeer(path); err != nil || peer != unix.Getpid() {
		t.Errorf("the listener is process %d, error %v; want this one, %d", peer, err, unix.Getpid())
	}
}
