package soakuntil

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"rift/internal/base/atomicfile"
	"rift/reports"
)

// usageFile holds the usage of a soak, in its directory.
const usageFile = "cpu.json"

// A usage is the CPU time of a soak and its child processes, summed over resumes. That includes
// simulated nodes and shrinking, but no containers.
type usage struct {
	Total time.Duration
	Until map[int]time.Duration // by the number of a run: the total when it ended
}

// CPU returns the CPU time that the soak in a directory had used when a run ended, and in total.
func CPU(dir string, number int) (until, total time.Duration) {
	u := readUsage(dir)
	return u.Until[number], u.Total
}

// readUsage returns the usage of a soak, which is zero before it has begun.
func readUsage(dir string) usage {
	u := usage{Until: make(map[int]time.Duration)}
	if text, err := os.ReadFile(filepath.Join(dir, usageFile)); err == nil {
		_ = json.Unmarshal(text, &u) // update writes it atomically
	}
	return u
}

// update saves a new total, also as that of the runs that have ended since the last update.
func (u *usage) update(dir string, runs []reports.SoakRun, total time.Duration) error {
	u.Total = max(u.Total, total)
	for _, r := range runs {
		if _, known := u.Until[r.Number]; !known && r.Outcome != "" {
			u.Until[r.Number] = u.Total
		}
	}
	text, err := json.Marshal(u)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(filepath.Join(dir, usageFile), text, 0o644)
}

// processCPU returns the CPU time of a running process and all its descendants, living or not. It
// returns 0 on systems other than Linux.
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
