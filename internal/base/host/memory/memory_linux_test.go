package memory

import (
	"testing"
	"testing/fstest"
)

func TestTheLowestLimitCounts(t *testing.T) {
	for name, c := range map[string]struct {
		groups, file, content string
		want                  int64
	}{
		"a container":         {"0::/\n", "memory.max", "20\n", 20},
		"a service's slice":   {"0::/a.slice/b.service\n", "a.slice/memory.max", "30\n", 30},
		"another slice":       {"0::/a.slice/b.service\n", "c.slice/memory.max", "30\n", 100},
		"no limit":            {"0::/\n", "memory.max", "max\n", 100},
		"Docker on cgroup v1": {"3:cpu:/x\n2:memory:/docker/1f\n", "memory/memory.limit_in_bytes", "40\n", 40},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.groups)}, "sys/fs/cgroup/" + c.file: {Data: []byte(c.content)}}
		if got := limitIn(root, 100); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
