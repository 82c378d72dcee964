//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
)

// This file describes a machine's disks, mounts and network interfaces in /proc and /sys.

// numberDisks gives the machine's files the device numbers of its disks.
func (m *Machine) numberDisks() error {
	for i, path := range slices.Backward(m.files.Disks()) {
		var st unix.Stat_t
		if err := unix.Stat(path, &st); err != nil {
			return fmt.Errorf("find the disks of %s: %w", m.Name, err)
		}
		m.devices[st.Dev] = unix.Mkdev(rootfs.Disks[i].Major, rootfs.Disks[i].Minor)
	}
	return nil
}

// deviceOf returns the device number that programs see for a directory.
func (m *Machine) deviceOf(dir string) uint64 {
	var st unix.Stat_t
	_ = unix.Stat(m.root+dir, &st) // the callers know that it exists
	return number(m.devices, st.Dev)
}

// describeMounts returns the content of /proc/PID/mounts, or of mountinfo; see proc(5).
func (m *Machine) describeMounts(info bool) (text string) {
	const root = 1 // the ID of the first mount
	escape, id := strings.NewReplacer(" ", `\040`, "\t", `\011`, "\n", `\012`, `\`, `\134`), root
	add := func(device uint64, source, dir, kind string) {
		if info {
			text += fmt.Sprintf("%d %d %d:%d / %s rw,relatime - %s %s rw\n", id, root, unix.Major(device), unix.Minor(device), escape.Replace(dir), kind, source)
		} else {
			text += fmt.Sprintf("%s %s %s rw,relatime 0 0\n", source, escape.Replace(dir), kind)
		}
		id++
	}
	for _, dir := range m.files.Mounts() {
		device := m.deviceOf(dir)
		if at := slices.IndexFunc(rootfs.Disks, func(d rootfs.Disk) bool { return unix.Mkdev(d.Major, d.Minor) == device }); at >= 0 {
			add(device, "/dev/"+rootfs.Disks[at].Name, dir, "ext4")
		} else {
			add(device, "tmpfs", dir, "tmpfs")
		}
	}
	const unused = 250 // a minor number that no file has
	add(unused, "proc", "/proc", "proc")
	add(unused+1, "sysfs", "/sys", "sysfs")
	add(unused+2, "cgroup2", "/sys/fs/cgroup", "cgroup2")
	return text
}

// describeNetwork writes the files that list the machine's interfaces and routes.
func (m *Machine) describeNetwork() (err error) {
	write := func(path string, content any) {
		err = errors.Join(err, m.files.Write(path, fmt.Sprintln(content), 0o444))
	}
	counters := "Inter-|   Receive                                                |  Transmit\n" +
		" face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed"
	routes := "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT"
	for _, n := range m.interfaces() {
		write("/sys/class/net/"+n.name+"/address", net.HardwareAddr(n.mac))
		write("/sys/class/net/"+n.name+"/mtu", n.mtu)
		counters += fmt.Sprintf("\n%6s:%s", n.name, strings.Repeat(" 0", 16))
		if p := n.prefixes[0].Masked(); !p.Addr().IsLoopback() {
			const route = "\n%s\t%08X\t00000000\t0001\t0\t0\t0\t%08X\t0\t0\t0"
			order := binary.LittleEndian
			routes += fmt.Sprintf(route, n.name, 0, 0) + fmt.Sprintf(route, n.name, order.Uint32(p.Addr().AsSlice()), order.Uint32(net.CIDRMask(p.Bits(), 32)))
		}
	}
	write("/proc/net/dev", counters)
	write("/proc/net/route", routes)
	return err
}
