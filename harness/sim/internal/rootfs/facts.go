//go:build linux

package rootfs

import (
	"fmt"
	"maps"
	"strings"
)

// What every machine says of itself.
const (
	Release  = "6.1.0" // of its kernel
	Memory   = 8 << 30
	MaxFiles = 1 << 20 // the hard limit on the descriptors of a process
	// MaxEvents is how many events an inotify instance queues.
	MaxEvents = 16384
)

// A Disk is a block device.
type Disk struct {
	Name         string
	Major, Minor uint32
}

// Disks lists the disks of every machine: that of its data, and that of its image.
var Disks = []Disk{{"sda", 8, 0}, {"sdb", 8, 16}}

// fixedFacts are the files that are the same on all machines. The kernel generates those that are
// empty here.
var fixedFacts = map[string]string{
	"/proc/cgroups":                                 "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpuset\t0\t1\t1\ncpu\t0\t1\t1\ncpuacct\t0\t1\t1\nmemory\t0\t1\t1\npids\t0\t1\t1\n",
	"/proc/cmdline":                                 "ro\n",
	"/proc/cpuinfo":                                 "processor\t: 0\nvendor_id\t: GenuineIntel\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\ncpu cores\t: 1\n\n",
	"/proc/filesystems":                             "nodev\tsysfs\nnodev\ttmpfs\nnodev\tproc\nnodev\tcgroup2\n\text4\n",
	"/proc/loadavg":                                 "0.00 0.00 0.00 1/1 1\n",
	"/proc/mounts":                                  "",
	"/proc/net/if_inet6":                            "00000000000000000000000000000001 01 80 10 80       lo\n",
	"/proc/net/tcp":                                 "",
	"/proc/net/tcp6":                                "",
	"/proc/net/udp":                                 "",
	"/proc/net/udp6":                                "",
	"/proc/stat":                                    "",
	"/proc/swaps":                                   "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n",
	"/proc/uptime":                                  "",
	"/proc/version":                                 "Linux version " + Release + " #1 SMP\n",
	"/proc/vmstat":                                  "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\noom_kill 0\n",
	"/proc/sys/fs/aio-max-nr":                       "1048576\n",
	"/proc/sys/fs/aio-nr":                           "0\n",
	"/proc/sys/fs/file-max":                         fmt.Sprintln(MaxFiles),
	"/proc/sys/fs/file-nr":                          fmt.Sprintf("1024\t0\t%d\n", MaxFiles),
	"/proc/sys/fs/inotify/max_queued_events":        fmt.Sprintln(MaxEvents),
	"/proc/sys/fs/inotify/max_user_instances":       fmt.Sprintln(MaxFiles),
	"/proc/sys/fs/inotify/max_user_watches":         fmt.Sprintln(MaxFiles),
	"/proc/sys/fs/nr_open":                          fmt.Sprintln(MaxFiles),
	"/proc/sys/fs/pipe-max-size":                    "1048576\n",
	"/proc/sys/kernel/osrelease":                    Release + "\n",
	"/proc/sys/kernel/ostype":                       "Linux\n",
	"/proc/sys/kernel/pid_max":                      "4194304\n",
	"/proc/sys/kernel/random/boot_id":               "",
	"/proc/sys/kernel/random/uuid":                  "",
	"/proc/sys/kernel/threads-max":                  "65536\n",
	"/proc/sys/net/core/somaxconn":                  "4096\n",
	"/proc/sys/net/ipv4/ip_local_port_range":        "32768\t60999\n",
	"/proc/sys/vm/max_map_count":                    "262144\n",
	"/proc/sys/vm/overcommit_memory":                "1\n",
	"/proc/sys/vm/swappiness":                       "0\n",
	"/sys/devices/system/cpu/cpu0/topology/core_id": "0\n",
	"/sys/devices/system/cpu/cpu0/topology/physical_package_id":  "0\n",
	"/sys/devices/system/cpu/cpu0/topology/thread_siblings":      "1\n",
	"/sys/devices/system/cpu/cpu0/topology/thread_siblings_list": "0\n",
	"/sys/devices/system/cpu/online":                             "0\n",
	"/sys/devices/system/cpu/possible":                           "0\n",
	"/sys/devices/system/cpu/present":                            "0\n",
	"/sys/fs/cgroup/cgroup.controllers":                          "cpuset cpu memory pids\n", // the root, which has no limits
	"/etc/nsswitch.conf":                                         "passwd: files\ngroup: files\nhosts: files dns\n",
	"/etc/resolv.conf":                                           "nameserver " + NameServer + "\n",
}

// facts returns the files in which a machine describes itself. The kernel adds those of its network
// and its processes. All others of /proc and /sys are missing, since the real ones differ from run
// to run.
func facts() map[string]string {
	const sectors = 1 << 27 // as statfs reports
	all := maps.Clone(fixedFacts)
	all["/proc/meminfo"] = fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n", Memory>>10, Memory>>11)
	for name := range strings.FieldsSeq("Buffers Cached SwapCached Active Inactive SwapTotal SwapFree Dirty Shmem Slab SReclaimable") {
		all["/proc/meminfo"] += name + ": 0 kB\n"
	}
	all["/proc/partitions"] = "major minor  #blocks  name\n\n"
	for _, d := range Disks {
		counters, dir := strings.Repeat(" 0", 17)+"\n", "/sys/block/"+d.Name
		all["/proc/diskstats"] += fmt.Sprintf("%4d %7d %s%s", d.Major, d.Minor, d.Name, counters)
		all["/proc/partitions"] += fmt.Sprintf("%4d %7d %10d %s\n", d.Major, d.Minor, sectors/2, d.Name)
		all[dir+"/dev"], all[dir+"/size"], all[dir+"/stat"] = fmt.Sprintf("%d:%d\n", d.Major, d.Minor), fmt.Sprintln(sectors), counters
		all[dir+"/queue/rotational"], all[dir+"/queue/logical_block_size"] = "0\n", "512\n"
	}
	return all
}
