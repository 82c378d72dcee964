//go:build linux && amd64

package kernel

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// This file has what is special about Unix sockets: their names, and that each end knows the state
// of the other at once.

// A socketName is where a Unix socket of a machine is found.
type socketName struct {
	abstract string
	kind     int    // each kind of socket has its own abstract names
	file     fileID // if it is not abstract
}

// nameOf returns what a path means to the thread's machine.
func (t *thread) nameOf(kind int, path string) (socketName, unix.Errno) {
	if path[0] == 0 {
		return socketName{abstract: path, kind: kind}, 0
	}
	t.machine.visit(t.absolute(unix.AT_FDCWD, path), looks)
	id, ok := t.machine.identify(t.locate(unix.AT_FDCWD, path, true))
	if !ok {
		return socketName{}, unix.ENOENT
	}
	return socketName{file: id}, 0
}

// bindName serves bind. Without a path, it picks an abstract name.
func (t *thread) bindName(s *socket, path string) unix.Errno {
	m := t.machine
	switch {
	case s.local.path != "":
		return unix.EINVAL
	case path == "":
		m.lastName++
		path = fmt.Sprintf("\x00%05x", m.lastName)
	case path[0] != 0:
		m.visit(t.absolute(unix.AT_FDCWD, path), looks)
		if result := t.execute(); result != 0 { // it creates the file
			return unix.Errno(-result)
		}
	}
	name, errno := t.nameOf(s.kind, path)
	switch {
	case errno != 0:
		return errno
	case m.names[name] != nil:
		return unix.EADDRINUSE
	}
	m.names[name], s.name, s.local.path = s, name, path
	return 0
}

// findNamed returns the socket that s reaches at an address.
func (t *thread) findNamed(s *socket, a address) (*socket, unix.Errno) {
	if a.family != unix.AF_UNIX || a.path == "" {
		return nil, unix.EINVAL
	}
	name, errno := t.nameOf(s.kind, a.path)
	switch found := t.machine.names[name]; {
	case errno != 0:
		return nil, errno
	case found == nil:
		return nil, unix.ECONNREFUSED
	case found.kind != s.kind:
		return nil, unix.EPROTOTYPE
	default:
		return found, 0
	}
}

// connectNamed serves connect.
func (t *thread) connectNamed(s *socket, to address) unix.Errno {
	found, errno := t.findNamed(s, to)
	switch {
	case errno != 0:
		return errno
	case s.datagrams():
		if s.peer != nil && s.peer != found {
			s.leavePeer()
		}
		s.peer, s.remote = found, found.local
		return 0
	case found.refuses():
		return unix.ECONNREFUSED
	case s.peer != nil:
		return unix.EISCONN
	case s.listening:
		return unix.EINVAL
	}
	limit := s.timeout(unix.SO_SNDTIMEO)
	if t.file(0).nonblocking {
		limit = 0
	}
	switch errno := t.await(t.deadline(limit), func() bool { return found.refuses() || !found.crowded() }, &found.queue); {
	case errno == unix.ETIMEDOUT:
		return unix.EAGAIN
	case errno != 0:
		return errno
	case found.refuses():
		return unix.ECONNREFUSED
	}
	s.remote = found.local
	s.establish(found)
	return 0
}

// leavePeer ends the association of a datagram socket, and drops what it has not read. If that was
// anything, a peer that is connected to it gets an error.
func (s *socket) leavePeer() {
	p, lost := s.peer, len(s.messages) > 0
	s.peer = nil
	if s.discard(); lost && p.peer == s {
		p.failed = unix.ECONNRESET
		p.notify(unix.POLLERR)
	}
}

// unixRoom is room for a Unix socket.
func (s *socket) unixRoom(size int) (int, unix.Errno) {
	const reserved = 32 // bytes of the send buffer that no message can use
	stream := s.kind == unix.SOCK_STREAM
	switch {
	case s.failed != 0 && s.kind == unix.SOCK_SEQPACKET:
		return 0, s.takeError()
	case s.peer == nil && !s.datagrams():
		return 0, unix.ENOTCONN
	case !stream && size > s.window()-reserved:
		return 0, unix.EMSGSIZE
	case s.failed != 0 && !stream:
		return 0, s.takeError()
	case s.shut, !s.datagrams() && s.peer.ended:
		return 0, unix.EPIPE
	case stream:
		return s.streamRoom(size)
	}
	return size, errnoUnless(s.unacknowledged < s.window(), unix.EAGAIN)
}

// sendNamed sends a datagram. Its sender is charged for it until it is read.
func (s *socket) sendNamed(m message) (errno unix.Errno) {
	to := s.peer
	if m.address.family != unix.AF_UNSPEC {
		to, errno = s.machine.world.thread.findNamed(s, m.address)
	}
	switch {
	case errno != 0:
		return errno
	case to == nil:
		return unix.ENOTCONN
	case to.peer != nil && to.peer != s:
		return unix.EPERM
	case to.closed:
		s.disconnect()
		return unix.ECONNREFUSED
	case to.ended:
		return unix.EPIPE
	}
	if m.address, m.sender = s.local, s; s.local.path == "" {
		m.address = address{}
	}
	s.unacknowledged += m.charge()
	to.push(m)
	to.notify(unix.POLLIN)
	return 0
}

// charge returns how much of its sender's buffer a Unix datagram takes.
func (m message) charge() int {
	const overhead = 768
	return len(m.data) + overhead
}

// hangUp tells the peer of a Unix socket at once that the socket will not read, or not write.
func (s *socket) hangUp(reads, writes bool) {
	p := s.peer
	p.shut, p.ended = p.shut || reads, p.ended || writes
	p.notify(p.events())
}
