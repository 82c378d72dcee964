//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/system"
	dockerclient "github.com/docker/docker/client"
	"golang.org/x/sys/unix"

	"rift/harness/internal/tags"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/remote/sidecar"
	"rift/nemesis/netspace"
)

// Apart returns why this process cannot directly reach the processes and networks of an engine's
// containers, or "" if it probably can. It only queries the engine and starts nothing, so the
// answer is not certain until a container has started.
func Apart(ctx context.Context, engine *dockerclient.Client) (why string, err error) {
	if netspace.Able() != nil {
		return "this user has no privileges over container processes", nil
	}
	socket, local := strings.CutPrefix(engine.DaemonHost(), "unix://")
	if !local {
		return "the engine is remote", nil
	}
	if peer, err := socketPeer(socket); err == nil && peer == 0 {
		return "the engine's processes are not visible from here", nil
	}
	info, err := engine.Info(ctx)
	if err != nil {
		return "", fmt.Errorf("get engine info: %w", err)
	}
	if why := apartBy(info); why != "" {
		return why, nil
	}
	seen, err := engine.NetworkInspect(ctx, "bridge", network.InspectOptions{})
	if err != nil {
		return "", nil // an engine may be without its default network
	}
	if !hasBridge(seen) {
		return "the engine's networks are not on this machine", nil
	}
	return "", nil
}

// apartBy is Apart based on the engine's own info.
func apartBy(i system.Info) string {
	switch {
	case i.OperatingSystem == "Docker Desktop":
		return "Docker Desktop runs containers in a virtual machine"
	case slices.ContainsFunc(i.SecurityOptions, func(o string) bool { return strings.HasPrefix(o, "name=rootless") }):
		return "a rootless engine has its own networks"
	}
	return ""
}

// hasBridge reports whether the bridge of an engine's network is a device of this machine, with the
// address that the engine gave it.
func hasBridge(n network.Inspect) bool {
	device, err := net.InterfaceByName(n.Options[bridgeOption])
	if err != nil {
		return n.Options[bridgeOption] == "" // there is no name to look for
	}
	addresses, err := device.Addrs()
	if err != nil {
		return false
	}
	return len(n.IPAM.Config) == 0 || slices.ContainsFunc(addresses, func(a net.Addr) bool {
		own, err := netip.ParsePrefix(a.String())
		return err == nil && slices.ContainsFunc(n.IPAM.Config, func(c network.IPAMConfig) bool {
			given, err := netip.ParsePrefix(c.Subnet)
			return err == nil && given.Contains(own.Addr())
		})
	})
}

// socketPeer is the process that first listened on a socket; 0 if this program does not see the PID
// namespace of the process.
func socketPeer(path string) (pid int, err error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *unix.Ucred
	if failed := raw.Control(func(fd uintptr) {
		peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); failed != nil || err != nil {
		return 0, errors.Join(failed, err)
	}
	return int(peer.Pid), nil
}

// Beside runs this program with args in a container, and returns its exit code. There it sees the
// processes, networks and devices of the engine's machine, while the files it writes appear here.
// The container stops with the command, even if this process is killed.
func Beside(ctx context.Context, engine *dockerclient.Client, args []string, here sidecar.Side) (exit int, err error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)() // the command limits its own time
	c, err := startAgent(ctx, engine)
	if err != nil {
		return 0, fmt.Errorf("%w: %w; run rift as root on the engine's machine, or use --cluster local", ErrNoAgent, err)
	}
	defer func() { err = errors.Join(err, c.remove(context.WithoutCancel(ctx))) }()
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	dir, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	here.Engine = func(ctx context.Context) (net.Conn, error) { return engine.Dialer()(ctx) }
	exit, err = sidecar.Run(ctx, c, sidecar.Command{
		Program: self, Args: args, Dir: dir, Env: append(os.Environ(), tags.DataVariable+"="+c.data), There: []string{c.data, "/run/rift"},
	}, here)
	if err != nil {
		return 0, fmt.Errorf("run the command in a container next to the nodes: %w", errors.Join(err, c.standardError()))
	}
	return exit, nil
}
