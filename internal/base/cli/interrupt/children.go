package interrupt

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// descendants returns the descendants of this process that are in its process group. Each is held
// by a descriptor where the kernel has those, so a reused process ID is never signalled. Without
// Linux's /proc, it returns none.
func descendants() (found []*os.Process) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil // /proc is missing, or belongs to another PID namespace
	}
	own, _ := syscall.Getpgid(0) // cannot fail for this process
	for parents := []int{os.Getpid()}; len(parents) > 0; parents = parents[1:] {
		for _, pid := range childrenOf(parents[0]) {
			if group, err := syscall.Getpgid(pid); err != nil || group != own {
				continue
			}
			if p, err := os.FindProcess(pid); err == nil {
				found, parents = append(found, p), append(parents, pid)
			}
		}
	}
	return found
}

// childrenOf returns the children of all threads of a process.
func childrenOf(pid int) (children []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // the pattern is valid
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have exited
		for word := range strings.FieldsSeq(string(text)) {
			if child, err := strconv.Atoi(word); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}
