//go:build linux && amd64

package snapshot

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A mount is a line of mountinfo; see proc_pid_mountinfo(5).
type mount struct {
	device, root, target string
	readOnly             bool
	kind                 string // tmpfs or overlay if package rootfs has created it, and else empty
	upper, lower, work   string // the directories of an overlay
}

var escaped = regexp.MustCompile(`\\[0-7]{3}`)

func unescape(path string) string {
	if !strings.Contains(path, `\`) {
		return path
	}
	return escaped.ReplaceAllStringFunc(path, func(code string) string {
		n, _ := strconv.ParseUint(code[1:], 8, 8) // the kernel has written it
		return string([]byte{byte(n)})
	})
}

// listMounts returns the tracer's mounts. Those that are older come first.
func listMounts() (all []mount) {
	for line := range strings.Lines(readFile("/proc/self/mountinfo")) {
		own, system, _ := strings.Cut(strings.TrimSpace(line), " - ")
		f, s := strings.Split(own, " "), strings.Split(system, " ")
		m := mount{device: f[2], root: unescape(f[3]), target: unescape(f[4]), readOnly: strings.HasPrefix(f[5], "ro")}
		if s[1] == "rift" {
			m.kind = s[0]
		}
		for option := range strings.SplitSeq(s[len(s)-1], ",") {
			switch name, dir, _ := strings.Cut(option, "="); name {
			case "upperdir":
				m.upper = unescape(dir)
			case "lowerdir":
				m.lower = unescape(dir)
			case "workdir":
				m.work = unescape(dir)
			}
		}
		all = append(all, m)
	}
	return all
}

// ownMounts returns those of some mounts that the simulation has made. The others are copies of the
// host's, which vanish whenever the host removes their directories, as it does for a container.
func ownMounts(all []mount) (own []mount) {
	for _, m := range all {
		if m.kind != "" || slices.ContainsFunc(own, m.below) {
			own = append(own, m)
		}
	}
	return own
}

func (m mount) below(other mount) bool { return strings.HasPrefix(m.target+"/", other.target+"/") }

// stale reports whether what was mounted has been removed.
func (m mount) stale() bool { return strings.HasSuffix(m.root, "//deleted") }

// unmountOthers removes all mounts but the wanted ones, and returns which of its own are missing.
func unmountOthers(wanted []mount) (missing []mount) {
	left := make(map[mount]int)
	for _, m := range wanted {
		left[m]++
	}
	var others []mount
	for _, m := range listMounts() {
		if left[m] > 0 && !slices.ContainsFunc(others, m.below) {
			left[m]--
		} else {
			others = append(others, m)
		}
	}
	for _, m := range slices.Backward(others) {
		// It fails if the mount has gone with its parent.
		_ = unix.Unmount(m.target, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
	}
	return slices.DeleteFunc(ownMounts(wanted), func(m mount) bool { return left[m] == 0 || m.stale() })
}

// bindAgain repeats a mount of a machine's own file or directory, such as a volume.
func (m mount) bindAgain(all []mount) {
	whole := slices.IndexFunc(all, func(o mount) bool { return o.device == m.device && o.root == "/" })
	if m.kind != "tmpfs" || all[whole] == m {
		tracee.Failf("%s is no longer mounted", m.target)
	}
	attributes := unix.MountAttr{Attr_set: unix.MOUNT_ATTR_NODEV}
	if m.readOnly {
		attributes.Attr_set |= unix.MOUNT_ATTR_RDONLY
	}
	check(unix.Mount(all[whole].target+m.root, m.target, "", unix.MS_BIND, ""), "mount %s", m.target)
	check(unix.MountSetattr(unix.AT_FDCWD, m.target, 0, &attributes), "mount %s", m.target)
}
