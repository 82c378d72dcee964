//go:build linux && amd64

package tracee

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Most containers hide parts of /proc, and the kernel then refuses to mount another. The tracer
// uses the container's, which lists threads by their IDs in an outer PID namespace.

// outerIDs has those by the threads' own IDs. It is nil if /proc is that of the tracer's namespace.
var outerIDs map[int]int

// UseProc finds out to which namespace /proc belongs. A tracer must call it first.
func UseProc() error {
	self, err := os.Readlink("/proc/self")
	if outer, _ := strconv.Atoi(self); err == nil && len(namespaceIDs("/proc/self")) > 1 {
		outerIDs = map[int]int{os.Getpid(): outer}
	}
	return err
}

// ProcID returns the number under which /proc lists a thread.
func ProcID(id int) int { return cmp.Or(outerIDs[id], id) }

// Proc returns the path of a file that describes a thread.
func Proc(id int, name string) string { return fmt.Sprintf("/proc/%d/%s", ProcID(id), name) }

// Proc returns the path of a file that describes the thread.
func (t *Thread) Proc(name string) string { return Proc(t.ID, name) }

// field returns the numbers in a line of a file in /proc, or nil if that is missing.
func field(file, name string) (all []int) {
	text, _ := os.ReadFile(file) // a process may have exited
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	line, _, _ := strings.Cut(rest, "\n")
	for word := range strings.FieldsSeq(line) {
		n, _ := strconv.Atoi(word) // the kernel has written it
		all = append(all, n)
	}
	return all
}

// namespaceIDs returns the IDs of the thread with a directory in /proc, from the outermost on.
func namespaceIDs(dir string) []int { return field(dir+"/status", "NSpid") }

// innerID undoes [ProcID]. It returns 0 for a thread that is gone.
func innerID(outer int) int {
	if outerIDs == nil {
		return outer
	}
	ids := append([]int{0}, namespaceIDs(fmt.Sprint("/proc/", outer))...)
	return ids[len(ids)-1]
}

// listed returns the numbers in a directory of /proc, the highest first.
func listed(dir string) (all []int) {
	entries, _ := os.ReadDir(dir) // a process may have exited
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	slices.Reverse(all)
	return all
}

// locate finds a new thread in /proc, given the ID of the thread that has created it.
func locate(id, creator int) {
	if outerIDs == nil {
		return
	}
	if handle, err := unix.PidfdOpen(id, 0); err == nil { // it is a process
		defer unix.Close(handle)
		outerIDs[id] = field(fmt.Sprint("/proc/self/fdinfo/", handle), "Pid")[0]
		return
	}
	for _, outer := range listed(Proc(creator, "task")) {
		if innerID(outer) == id {
			outerIDs[id] = outer
			return
		}
	}
	Failf("thread %d is missing from /proc", id)
}

// Children returns the IDs of the tracer's children, including those that it has forgotten.
func Children() (ids []int) {
	self := ProcID(os.Getpid())
	for _, outer := range listed("/proc") {
		if outer != self && (outerIDs == nil || slices.Contains(field(fmt.Sprint("/proc/", outer, "/status"), "PPid"), self)) {
			ids = append(ids, innerID(outer))
		}
	}
	return ids
}

// idInPath matches the ID of a process or a thread in a path in /proc.
var idInPath = regexp.MustCompile(`/(?:proc|task)/\d+\b`)

// OuterPath returns a path in /proc with the [ProcID] of each thread.
func OuterPath(path string) string { return mapIDs(path, ProcID) }

// InnerPath undoes [OuterPath].
func InnerPath(path string) string { return mapIDs(path, innerID) }

func mapIDs(path string, to func(int) int) string {
	if outerIDs == nil {
		return path
	}
	return idInPath.ReplaceAllStringFunc(path, func(part string) string {
		dir := strings.TrimRight(part, "0123456789")
		id, _ := strconv.Atoi(part[len(dir):]) // an overflow names no thread
		return dir + strconv.Itoa(to(id))
	})
}
