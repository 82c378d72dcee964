//go:build linux

package machine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/mdlayher/netlink"
	rtnetlink "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"rift/internal/base/host/scope"
	"rift/nemesis/cgroup"
	"rift/nemesis/lossyfs"
	"rift/nemesis/netfilter"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
	"rift/nemesis/vdso"
)

// Features lists what Rift needs from a machine, besides a container engine. The names appear in
// the output of `rift doctor --json`, and must not change.
var Features = []Feature{
	{Name: "kernel", Try: kernel, Get: "run rift on Linux 5.12 or later"},
	{Name: "network namespaces", Try: namespaces, Get: "run rift as root, or in a user namespace"},
	{Name: "firewall of bridges", Try: bridgeTables, Get: "use a kernel with CONFIG_NF_TABLES_BRIDGE or CONFIG_NF_TABLES_INET"},
	{Name: "packet queues", Try: packetQueues, Get: "use a kernel with CONFIG_NETFILTER_XT_TARGET_NFQUEUE and CONFIG_NFT_COMPAT"},
	{Name: "netem", Try: netem, Get: "use a kernel with CONFIG_NET_SCH_NETEM; without it, Rift uses packet queues", Spare: true},
	{Name: "clocks of processes", Try: clocks, Get: "use amd64 or arm64, and a kernel whose vDSO Rift supports"},
	{
		Name: "events of processes", Try: processEvents, Spare: true,
		Get: "run rift as root outside of any container, on a kernel with CONFIG_PROC_EVENTS; without it, Rift polls for execs",
	},
	{Name: "file systems of programs", Try: programFiles, Get: "use a kernel with CONFIG_FUSE_FS, and allow rift to open /dev/fuse and to mount"},
	{Name: "cgroups", Try: controlGroups, Get: "run rift as root, or in a login session of systemd with cgroup v2"},
}

func kernel(Trial) (string, error) {
	var u unix.Utsname
	if err := unix.Uname(&u); err != nil {
		return "", err
	}
	self, err := unix.PidfdOpen(os.Getpid(), 0)
	if err != nil {
		return "", fmt.Errorf("open a pidfd: %w", err)
	}
	unix.Close(self)
	// missing in some containers
	source, _ := os.ReadFile("/sys/devices/system/clocksource/clocksource0/current_clocksource")
	return fmt.Sprintf("%s %s, %s, clock source %s", unix.ByteSliceToString(u.Sysname[:]), unix.ByteSliceToString(u.Release[:]),
		unix.ByteSliceToString(u.Machine[:]), strings.TrimSpace(string(source))), nil
}

func namespaces(Trial) (string, error) {
	return "created a namespace", netspace.Able()
}

func bridgeTables(t Trial) (string, error) {
	cut, err := netfilter.NewCut(t.Tag+"-try", nil)
	if errors.Is(err, netfilter.ErrNoBridges) {
		return "not in this kernel; created and removed a table inside a node's namespace instead", within(t.Tag, func(path string) error {
			cut, err := netfilter.Place{NetNS: path}.NewCut(t.Tag+"-try", nil)
			if err != nil {
				return err
			}
			return cut.Close()
		})
	}
	if err != nil {
		return "", err
	}
	return "created and removed an owned table", cut.Close()
}

// within calls try with the path of a temporary network namespace.
func within(tag string, try func(path string) error) error {
	name := tag + "-n0"
	if err := netspace.Create(name); err != nil {
		return err
	}
	return errors.Join(try(netspace.Path(name)), netspace.Remove(name))
}

func packetQueues(t Trial) (string, error) {
	return "created and removed a queue and its rule", within(t.Tag, func(path string) error {
		f, err := packets.Disturb(packets.Site{NetNS: path, Table: t.Tag + "-try", Queue: 1}, packets.Delay(time.Millisecond, 0, nil))
		if err != nil {
			return err
		}
		return f.Close()
	})
}

func netem(t Trial) (string, error) {
	return "created a qdisc", within(t.Tag, func(path string) error {
		return netspace.Inside(path, func() error {
			lo, err := rtnetlink.LinkByName("lo")
			if err != nil {
				return err
			}
			attributes := rtnetlink.QdiscAttrs{LinkIndex: lo.Attrs().Index, Handle: rtnetlink.MakeHandle(1, 0), Parent: rtnetlink.HANDLE_ROOT}
			return rtnetlink.QdiscAdd(rtnetlink.NewNetem(attributes, rtnetlink.NetemQdiscAttrs{Latency: 1000}))
		})
	})
}

func clocks(Trial) (string, error) {
	return "this process's vDSO can be patched", vdso.Able()
}

// processEvents subscribes to process events, and waits for the kernel's response.
func processEvents(Trial) (string, error) {
	const (
		connector = 11 // NETLINK_CONNECTOR
		group     = 1  // CN_IDX_PROC
		listen    = 1  // PROC_CN_MCAST_LISTEN
		limit     = 2 * time.Second
	)
	conn, err := netlink.Dial(connector, &netlink.Config{Groups: group})
	if err != nil {
		return "", err
	}
	defer conn.Close()
	// struct cn_msg: idx, val, seq, ack, len, flags; then the operation.
	ask := []byte{group, 0, 0, 0, group, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, listen, 0, 0, 0}
	if err := conn.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return "", err
	}
	if _, err := conn.Send(netlink.Message{Header: netlink.Header{Type: unix.NLMSG_DONE}, Data: ask}); err != nil {
		return "", err
	}
	if _, err := conn.Receive(); err != nil {
		return "", fmt.Errorf("the kernel did not respond: %w", err)
	}
	return "the proc connector responded", nil
}

func programFiles(t Trial) (string, error) {
	o := lossyfs.Options{Backing: filepath.Join(t.Dir, "backing"), Mountpoint: filepath.Join(t.Dir, "mounted"), Tag: t.Tag, Log: slog.New(slog.DiscardHandler)}
	if err := errors.Join(os.Mkdir(o.Backing, 0o755), os.Mkdir(o.Mountpoint, 0o755)); err != nil {
		return "", err
	}
	f, err := lossyfs.Mount(o)
	if err != nil {
		return "", err
	}
	return "mounted and unmounted a file system through /dev/fuse", f.Close()
}

// controlGroups creates a group where those of nodes would be, and tries the controllers that
// faults use.
func controlGroups(t Trial) (saw string, err error) {
	parent := scope.Group()
	g, err := cgroup.Open(parent + "/" + t.Tag + "-try")
	if err != nil {
		return "", err
	}
	if err := g.Make(); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, g.Remove(context.Background())) }()
	for _, c := range []cgroup.Controller{cgroup.CPU, cgroup.Memory, cgroup.Freezer} {
		if err := g.Able(c); err != nil {
			return "", fmt.Errorf("use the %s controller: %w", c, err)
		}
	}
	saw = "version 1: created and removed groups"
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		saw = "version 2: created and removed groups"
	}
	if parent != "" {
		saw += " in a scope that systemd delegated"
	}
	return saw, nil
}
