//go:build linux && amd64

package kernel

import (
	"net/netip"

	"golang.org/x/sys/unix"
)

// A message is what one call reads or writes.
type message struct {
	data        []byte
	address     address    // of the other side of a datagram
	destination netip.Addr // of a UDP datagram
	fields      ipFields   // of a UDP datagram
	truncated   int        // bytes of a datagram that did not fit

	// Only on Unix sockets:
	files       []passedFile
	credentials unix.Ucred
	sender      *socket // which is charged for a datagram
}

// release closes the files that the message passes.
func (m message) release() {
	for _, f := range m.files {
		f.release()
	}
}

// A buffer holds messages that have not been read yet.
type buffer struct {
	messages []message
	size     int
}

func (b *buffer) push(m message) { b.messages, b.size = append(b.messages, m), b.size+len(m.data) }

func (b *buffer) unread() int { return b.size }

// next returns the first message, cut to a limit.
func (b *buffer) next(limit int, peek bool) message {
	m := b.messages[0]
	if peek {
		m.files = nil
	} else if b.messages[0], b.messages, b.size = (message{}), b.messages[1:], b.size-len(m.data); m.sender != nil {
		m.sender.acknowledge(m.charge())
	}
	m.data, m.truncated = m.data[:min(limit, len(m.data))], max(0, len(m.data)-limit)
	return m
}

// stream returns up to limit bytes, of any number of messages. It stops after one with files.
func (b *buffer) stream(limit int, peek bool) (all message) {
	for i := 0; i < len(b.messages) && len(all.data) < limit && all.files == nil; {
		m := &b.messages[i]
		n := min(limit-len(all.data), len(m.data))
		if all.data == nil {
			all.data, all.credentials = m.data[:n:n], m.credentials
		} else {
			all.data = append(all.data, m.data[:n]...)
		}
		if peek {
			i++
			continue
		}
		if all.files, m.files, m.data, b.size = m.files, nil, m.data[n:], b.size-n; len(m.data) == 0 {
			b.messages[0], b.messages = message{}, b.messages[1:]
		}
	}
	return all
}

// discard drops all messages.
func (b *buffer) discard() {
	for len(b.messages) > 0 {
		b.next(0, false).release()
	}
}
