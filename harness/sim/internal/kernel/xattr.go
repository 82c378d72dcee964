//go:build linux && amd64

package kernel

import (
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// Before Linux 6.6, the real files cannot have extended attributes. So each machine keeps them.

// attributes holds the extended attributes of a file, by their names.
type attributes map[string][]byte

// An attributeCall is a call on the extended attributes of a file.
type attributeCall struct {
	operand
	id   fileID
	kind uint32 // of the file
}

// HasAttributes reports whether the machine's programs have set an extended attribute. A copy of
// its files would lack those.
func (m *Machine) HasAttributes() bool { return len(m.attributes) > 0 }

// onAttributes returns a handler for a call whose first argument names a file.
func onAttributes(u use, handle func(*thread, attributeCall) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		c, errno := attributeCall{operand: t.operand()}, unix.Errno(0)
		if c.id, c.kind, errno = t.inspect(c.operand, u); errno != 0 {
			return failure(errno)
		}
		return handle(t, c)
	}
}

// attributeName returns the name of the attribute that the current call reads (R_OK) or changes
// (W_OK), and an error unless the thread may do so; see xattr(7).
func (t *thread) attributeName(c attributeCall, permission uint64) (string, unix.Errno) {
	const longest = 255
	name, denied := t.LoadString(t.args[1]), unix.ENODATA
	if permission == unix.W_OK {
		denied = unix.EPERM
	}
	space, rest, dotted := strings.Cut(name, ".")
	switch errno := t.permit(c.operand, permission); {
	case name == "" || len(name) > longest:
		return "", unix.ERANGE
	case errno == unix.EROFS:
		return "", errno
	case !dotted || space != "user" && space != "trusted" && space != "security":
		return "", unix.ENOTSUP
	case space == "user" && c.kind != unix.S_IFREG && c.kind != unix.S_IFDIR,
		t.process.uid != 0 && (space == "trusted" || space == "security" && permission == unix.W_OK):
		return "", denied
	case space == "user" && errno != 0:
		return "", errno
	case rest == "":
		return "", unix.EINVAL
	}
	return name, 0
}

func (t *thread) setAttribute(c attributeCall) int64 {
	const largest = 64 << 10
	size, flags, all := t.args[3], t.int(4), t.machine.attributes
	name, errno := t.attributeName(c, unix.W_OK)
	switch _, exists := all[c.id][name]; {
	case flags&^(unix.XATTR_CREATE|unix.XATTR_REPLACE) != 0:
		return failure(unix.EINVAL)
	case size > largest:
		return failure(unix.E2BIG)
	case errno != 0:
		return failure(errno)
	case exists && flags&unix.XATTR_CREATE != 0:
		return failure(unix.EEXIST)
	case !exists && flags&unix.XATTR_REPLACE != 0:
		return failure(unix.ENODATA)
	}
	value, errno := t.gather(&transfer{spans: []tracee.Span{{Addr: t.args[2], Len: size}}}, int(size))
	if errno != 0 {
		return failure(errno)
	}
	if all[c.id] == nil {
		all[c.id] = make(attributes)
	}
	all[c.id][name] = value
	return 0
}

func (t *thread) removeAttribute(c attributeCall) int64 {
	name, errno := t.attributeName(c, unix.W_OK)
	if _, exists := t.machine.attributes[c.id][name]; errno == 0 && !exists {
		errno = unix.ENODATA
	}
	delete(t.machine.attributes[c.id], name)
	return failure(errno)
}

func (t *thread) getAttribute(c attributeCall) int64 {
	name, errno := t.attributeName(c, unix.R_OK)
	switch value, exists := t.machine.attributes[c.id][name]; {
	case errno != 0:
		return failure(errno)
	case !exists:
		return failure(unix.ENODATA)
	default:
		return t.deliver(value, tracee.Span{Addr: t.args[2], Len: t.args[3]})
	}
}

func (t *thread) listAttributes(c attributeCall) int64 {
	var list []byte
	for _, name := range slices.Sorted(maps.Keys(t.machine.attributes[c.id])) {
		if t.process.uid == 0 || !strings.HasPrefix(name, "trusted.") {
			list = append(append(list, name...), 0)
		}
	}
	return t.deliver(list, tracee.Span{Addr: t.args[1], Len: t.args[2]})
}

// deliver stores a value in a buffer, and returns its length. An empty buffer only asks for that.
func (t *thread) deliver(value []byte, buffer tracee.Span) int64 {
	switch {
	case buffer.Len == 0:
	case buffer.Len < uint64(len(value)):
		return failure(unix.ERANGE)
	case t.scatter(&transfer{spans: []tracee.Span{buffer}}, value) != 0:
		return failure(unix.EFAULT)
	}
	return int64(len(value))
}
