// Package memory finds out how much memory this process and its children may use.
package memory

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Limit returns the size of the machine's memory in bytes, or the limit of this process's container
// or service if that is lower.
var Limit = sync.OnceValue(func() int64 {
	var machine unix.Sysinfo_t
	_ = unix.Sysinfo(&machine) // it cannot fail
	return limitIn(os.DirFS("/"), int64(machine.Totalram)*int64(machine.Unit))
})

// limitIn lowers a limit to those of this process's control group and its ancestors.
func limitIn(root fs.FS, limit int64) int64 {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // then it has none
	for _, m := range regexp.MustCompile(`(?m)^\d+:(memory|):(/.*)$`).FindAllStringSubmatch(string(groups), -1) {
		for group, child := m[2], ""; group != child; group, child = path.Dir(group), group {
			for _, name := range []string{"memory.max", "memory.limit_in_bytes"} {
				text, _ := fs.ReadFile(root, path.Join("sys/fs/cgroup", m[1], group, name))
				if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
					limit = min(limit, n)
				}
			}
		}
	}
	return limit
}
