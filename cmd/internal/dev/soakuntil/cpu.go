package soakuntil

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// CPU returns the CPU time of a running process and all its descendants, living or not. It returns
// 0 on systems other than Linux.
func CPU(pid int) time.Duration { return processCPU(strconv.Itoa(pid)) }

func processCPU(pid string) (total time.Duration) {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(filepath.Join("/proc", pid, "stat"))
	if err != nil {
		return 0
	}
	// The fields after the program's name begin with the third. utime, stime, cutime and cstime are
	// the 14th to the 17th.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	for _, field := range fields[14-3 : 18-3] {
		ticks, _ := strconv.Atoi(field)
		total += time.Duration(ticks) * tick
	}
	lists, _ := filepath.Glob(filepath.Join("/proc", pid, "task", "*", "children"))
	for _, list := range lists {
		children, _ := os.ReadFile(list) // the thread may have exited
		for child := range strings.FieldsSeq(string(children)) {
			total += processCPU(child)
		}
	}
	return total
}
