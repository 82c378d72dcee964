//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// This file has the control messages of sendmsg and recvmsg; see cmsg(3).

// A passedFile is a descriptor on its way to another process.
type passedFile struct {
	file *file // holds a reference; nil if the kernel serves it alone
	fd   int   // of this process, for the real file or the placeholder
}

func (p passedFile) release() {
	if unix.Close(p.fd); p.file != nil {
		p.file.release()
	}
}

// ipFields are the fields of an IP header that a program can set and see.
type ipFields struct{ hops, class int32 }

// annotate adds to a message what the socket's options and the control messages of a sendmsg say.
// The caller must release the message, also after an error.
func (t *thread) annotate(m *message, s *socket, h header) unix.Errno {
	const longest, defaultHops = 128 << 10, 64
	if m.credentials = t.process.ucred(); s.isIP() && s.datagrams() {
		m.fields.hops = cmp.Or(max(0, s.setting(unix.IPPROTO_IP, unix.IP_TTL), s.setting(unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS)), defaultHops)
		m.fields.class = max(s.setting(unix.IPPROTO_IP, unix.IP_TOS), s.setting(unix.IPPROTO_IPV6, unix.IPV6_TCLASS))
	}
	if h.ControlLen > longest {
		return unix.ENOBUFS
	}
	for control := tracee.ReadAll[byte](t.Thread, h.Control, int(h.ControlLen)); len(control) >= unix.SizeofCmsghdr; {
		c := decode[unix.Cmsghdr](control)
		if c.Len < unix.SizeofCmsghdr || c.Len > uint64(len(control)) {
			return unix.EINVAL
		}
		data := control[unix.SizeofCmsghdr:c.Len]
		if errno := t.obey(m, s, option{int(c.Level), int(c.Type)}, data); errno != 0 {
			return errno
		}
		control = control[min(unix.CmsgSpace(len(data)), len(control)):]
	}
	return 0
}

// obey applies one control message.
func (t *thread) obey(m *message, s *socket, kind option, data []byte) unix.Errno {
	switch kind {
	case option{unix.SOL_SOCKET, unix.SCM_RIGHTS}:
		if s.family == unix.AF_UNIX {
			return t.passFiles(m, data)
		}
	case option{unix.SOL_SOCKET, unix.SCM_CREDENTIALS}:
		if m.credentials = decode[unix.Ucred](data); m.credentials != t.process.ucred() && !t.process.maySetIDs() {
			return unix.EPERM
		}
	case option{unix.IPPROTO_IP, unix.IP_TTL}, option{unix.IPPROTO_IPV6, unix.IPV6_HOPLIMIT}:
		m.fields.hops = orDefault(decode[int32](data), m.fields.hops)
	case option{unix.IPPROTO_IP, unix.IP_TOS}, option{unix.IPPROTO_IPV6, unix.IPV6_TCLASS}:
		m.fields.class = orDefault(decode[int32](data), m.fields.class)
	case option{unix.IPPROTO_IP, unix.IP_PKTINFO}, option{unix.IPPROTO_IPV6, unix.IPV6_PKTINFO}:
	default:
		if kind.level == unix.SOL_SOCKET || s.isIP() && s.datagrams() {
			t.refuse(fmt.Sprintf("control message %d of level %d", kind.name, kind.level), 0)
			return unix.EINVAL
		}
	}
	return 0
}

// passFiles adds the files of a list of descriptors to a message.
func (t *thread) passFiles(m *message, fds []byte) unix.Errno {
	const most = 253
	if len(m.files)+len(fds)/4 > most {
		return unix.EINVAL
	}
	for ; len(fds) >= 4; fds = fds[4:] {
		fd := int(decode[int32](fds))
		own, err := t.share(fd)
		if err == unix.EBADF {
			return unix.EBADF
		} else if err != nil {
			t.world.Fail(fmt.Errorf("pass a descriptor of %s: %w", t, err))
			return unix.ETOOMANYREFS
		}
		p := passedFile{t.process.fds[fd].file, own}
		if m.files = append(m.files, p); p.file != nil {
			p.file.refs++
		}
	}
	return 0
}

// takeFiles gives the thread descriptors for passed files, as far as it can open any more. They
// travel through a real pair of sockets.
func (t *thread) takeFiles(files []passedFile, flags uint64) (fds []int32) {
	const controlAt = tracee.Scratch + unix.SizeofMsghdr
	if len(files) == 0 || t.Inject(unix.SYS_SOCKETPAIR, unix.AF_UNIX, unix.SOCK_DGRAM, 0, tracee.Scratch) != 0 {
		return nil
	}
	pair := load[[2]uint32](t, tracee.Scratch)
	defer t.Inject(unix.SYS_CLOSE, uint64(pair[0]))
	sender, err := t.share(int(pair[1]))
	if t.Inject(unix.SYS_CLOSE, uint64(pair[1])); err == nil {
		defer unix.Close(sender)
	}
	for _, p := range files {
		if err == nil {
			err = unix.Sendmsg(sender, nil, unix.UnixRights(p.fd), nil, 0)
		}
		if err != nil {
			t.world.Fail(fmt.Errorf("pass a descriptor to %s: %w", t, err))
			break
		}
		store(t, tracee.Scratch, header{Control: controlAt, ControlLen: uint64(unix.CmsgLen(4))})
		t.Inject(unix.SYS_RECVMSG, uint64(pair[0]), tracee.Scratch, unix.MSG_DONTWAIT|flags&unix.MSG_CMSG_CLOEXEC)
		if load[header](t, tracee.Scratch).ControlLen == 0 {
			break
		}
		fd := load[int32](t, controlAt+unix.SizeofCmsghdr)
		if fds = append(fds, fd); p.file != nil && flags&unix.MSG_CMSG_CLOEXEC != 0 {
			t.process.install(int(fd), p.file, unix.O_CLOEXEC)
		} else if p.file != nil {
			t.process.install(int(fd), p.file, 0)
		}
	}
	return fds
}

// controlFor returns the control messages that a recvmsg gets, and whether it lacks room for some.
func (t *thread) controlFor(s *socket, x transfer, m message) (control []byte, truncated bool) {
	left := func() int { return int(min(x.header.ControlLen, unlimited)) - len(control) }
	add := func(level, kind int32, data []byte) {
		if truncated = truncated || left() < unix.CmsgLen(len(data)); left() >= unix.SizeofCmsghdr {
			c := unix.Cmsghdr{Len: uint64(min(unix.CmsgLen(len(data)), left())), Level: level, Type: kind}
			padded := slices.Concat(bytesOf(c), data, make([]byte, unix.CmsgSpace(len(data))-unix.CmsgLen(len(data))))
			control = append(control, padded[:min(len(padded), left())]...)
		}
	}
	report := func(level, wanted, kind int, data []byte) {
		if s.setting(level, wanted) != 0 {
			add(int32(level), int32(kind), data)
		}
	}
	to := m.destination
	if s.family == unix.AF_UNIX {
		report(unix.SOL_SOCKET, unix.SO_PASSCRED, unix.SCM_CREDENTIALS, bytesOf(m.credentials))
	}
	if to.IsValid() {
		report(unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, unix.IPV6_PKTINFO, bytesOf(unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(interfaceOf(to))}))
	}
	if to.Is6() {
		report(unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT, unix.IPV6_HOPLIMIT, bytesOf(m.fields.hops))
		report(unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS, unix.IPV6_TCLASS, bytesOf(m.fields.class))
	}
	if to.Is4() {
		report(unix.IPPROTO_IP, unix.IP_PKTINFO, unix.IP_PKTINFO, bytesOf(unix.Inet4Pktinfo{Ifindex: interfaceOf(to), Spec_dst: to.As4(), Addr: to.As4()}))
		report(unix.IPPROTO_IP, unix.IP_RECVTTL, unix.IP_TTL, bytesOf(m.fields.hops))
		report(unix.IPPROTO_IP, unix.IP_RECVTOS, unix.IP_TOS, []byte{byte(m.fields.class)})
	}
	fds := t.takeFiles(m.files[:min(len(m.files), max(0, left()-unix.SizeofCmsghdr)/4)], x.flags)
	if len(fds) > 0 {
		add(unix.SOL_SOCKET, unix.SCM_RIGHTS, tracee.Bytes(fds))
	}
	return control, truncated || len(fds) < len(m.files)
}

// describe stores what recvfrom and recvmsg report besides the data.
func (t *thread) describe(s *socket, x transfer, m message) {
	const nameLen, controlLen, flagsAt = 8, 40, 48 // offsets in a header
	switch h := x.header; t.nr {
	case unix.SYS_RECVFROM:
		t.storeAddress(m.address, h.Name, h.NameLen)
	case unix.SYS_RECVMSG:
		t.storeAddress(m.address, h.Name, t.args[1]+nameLen)
		control, truncated := t.controlFor(s, x, m)
		flags := uint32(x.flags & unix.MSG_CMSG_CLOEXEC)
		if truncated {
			flags |= unix.MSG_CTRUNC
		}
		if m.truncated > 0 {
			flags |= unix.MSG_TRUNC
		}
		t.Store(h.Control, control)
		store(t, t.args[1]+controlLen, uint64(len(control)))
		store(t, t.args[1]+flagsAt, flags)
	}
}

// orDefault returns a field of a packet's header, where -1 stands for the socket's value.
func orDefault(value, sockets int32) int32 {
	if value == -1 {
		return sockets
	}
	return value
}
