//go:build linux

package lossyfs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/nemesis/internal/proc"
)

// Only a program's parent can give it the filter of [FS.FilterCalls]. For other programs, such as
// those in containers, the kernel counts the calls of sync(2) and syncfs(2) that have returned; see
// perf_event_open(2). The file system looks at that count before each change and before a power
// failure. If it has grown, everything so far becomes durable. That is as good as syncing at once,
// since nothing has changed in between.

// A syncCounter counts those calls in some processes.
type syncCounter struct {
	mu     sync.Mutex
	events []int  // one for each call and thread; the threads and processes that those start add to it
	seen   uint64 // their sum at the last look
	used   bool   // any process has made such a call
	missed bool   // a call may have been made before the counting began
}

// CountSyncs makes sync(2) and syncfs(2) work in a running process, the other processes of its PID
// namespace, and all that they start. It replaces the processes of an earlier call. Unlike
// [FS.FilterCalls], it also takes a syncfs of another file system for one of this. It needs
// CAP_SYS_ADMIN, and a kernel with tracepoints for system calls.
func (f *FS) CountSyncs(pid int) error {
	events, err := openSyncEvents(pid)
	if err != nil {
		return fmt.Errorf("count the calls of sync and syncfs: %w", err)
	}
	f.syncs.replace(events)
	return nil
}

// replace closes the counter's events, and takes others.
func (c *syncCounter) replace(events []int) {
	c.mu.Lock()
	grown := c.grown()
	// A program that uses these calls may have made one since it started.
	old := c.events
	c.events, c.seen, c.missed = events, 0, grown || c.used
	c.mu.Unlock()
	closeAll(old)
}

// grown reports whether there may have been a call since the last look. The lock must be held.
func (c *syncCounter) grown() bool {
	var sum uint64
	for _, event := range c.events {
		var count [8]byte
		_, _ = unix.Read(event, count[:]) // it cannot fail, even after the thread has exited
		sum += binary.NativeEndian.Uint64(count[:])
	}
	grown := sum > c.seen || c.missed
	c.seen, c.missed, c.used = sum, false, c.used || grown
	return grown
}

// catchUp does the work of the calls since the last look.
func (c *syncCounter) catchUp(v *volume) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.grown() {
		_ = v.syncAll() // only that of an intercepted volume can fail
	}
}

func closeAll(events []int) {
	for _, event := range events {
		unix.Close(event)
	}
}

// openSyncEvents opens the events for each thread of a process's family. It repeats that until it
// finds no new thread, since a thread may start another before it has its own events.
func openSyncEvents(pid int) (events []int, err error) {
	const maxRounds = 5 // for a program that starts threads all the time
	tracepoints, err := syncTracepoints()
	if err != nil {
		return nil, err
	}
	opened := make(map[int]bool)
	for round, before := 0, -1; round < maxRounds && len(opened) > before; round++ {
		before = len(opened)
		threads, err := threadsOf(pid)
		if err != nil {
			closeAll(events)
			return nil, err
		}
		for _, thread := range threads {
			for i := 0; i < len(tracepoints) && !opened[thread]; i++ {
				attr := unix.PerfEventAttr{Type: unix.PERF_TYPE_TRACEPOINT, Config: tracepoints[i], Bits: unix.PerfBitInherit}
				attr.Size = uint32(unsafe.Sizeof(attr))
				if event, err := unix.PerfEventOpen(&attr, thread, -1, -1, unix.PERF_FLAG_FD_CLOEXEC); err == nil {
					events = append(events, event)
				} else if err != unix.ESRCH { // the thread has exited
					closeAll(events)
					return nil, os.NewSyscallError("perf_event_open", err)
				}
			}
			opened[thread] = true
		}
	}
	return events, nil
}

// threadsOf returns the threads of a process's family.
func threadsOf(pid int) (threads []int, _ error) {
	family, err := proc.Family(pid)
	for _, member := range family {
		tasks, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", member)) // it may have exited
		for _, task := range tasks {
			if id, err := strconv.Atoi(task.Name()); err == nil {
				threads = append(threads, id)
			}
		}
	}
	return threads, err
}

// syncTracepoints returns the IDs of the tracepoints at the return from sync(2) and syncfs(2).
var syncTracepoints = sync.OnceValues(func() ([]uint64, error) {
	ids, err := readTracepoints("/sys/kernel/tracing")
	if !errors.Is(err, fs.ErrNotExist) {
		return ids, err
	}
	// This mount is attached nowhere, and vanishes with its descriptor.
	config, err := unix.Fsopen("tracefs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("mount tracefs: %w", err)
	}
	defer unix.Close(config)
	if err := unix.FsconfigCreate(config); err != nil {
		return nil, fmt.Errorf("mount tracefs: %w", err)
	}
	root, err := unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, unix.MOUNT_ATTR_RDONLY)
	if err != nil {
		return nil, fmt.Errorf("mount tracefs: %w", err)
	}
	defer unix.Close(root)
	return readTracepoints(fmt.Sprint("/proc/self/fd/", root))
})

// readTracepoints reads those IDs from a mount of tracefs.
func readTracepoints(dir string) (ids []uint64, _ error) {
	for _, call := range []string{"sync", "syncfs"} {
		text, err := os.ReadFile(dir + "/events/syscalls/sys_exit_" + call + "/id")
		if err != nil {
			return nil, fmt.Errorf("find the kernel's tracepoint for %s: %w", call, err)
		}
		id, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}
