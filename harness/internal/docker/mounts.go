//go:build linux

package docker

import (
	"bufio"
	"fmt"
	"os"
	"strings"
)

// sharesMounts returns why containers do not see what will be mounted below a folder; nil if they
// do. They see it if the mount on which the folder lies propagates; see mount_namespaces(7).
func sharesMounts(folder string) error {
	f, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return fmt.Errorf("look for mounts: %w", err)
	}
	defer f.Close()
	longest, shared := "", false
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		// 36 35 98:0 /root /point rw,noatime shared:1 - ext3 /dev/root rw
		left, _, _ := strings.Cut(lines.Text(), " - ")
		fields := strings.Fields(left)
		if len(fields) < 6 {
			continue
		}
		point := strings.TrimSuffix(fields[4], "/")
		if len(point) >= len(longest) && strings.HasPrefix(folder+"/", point+"/") {
			longest, shared = point, strings.Contains(strings.Join(fields[6:], " "), "shared:")
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("look for mounts: %w", err)
	}
	if !shared {
		return fmt.Errorf("%s is on a mount that is not shared, so that nodes would not see their lossy disks: run `mount --make-rshared /` on the engine's machine and restart the engine, or leave out --disk and faults of disks", folder)
	}
	return nil
}
