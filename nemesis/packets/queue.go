//go:build linux

package packets

import (
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"rift/nemesis/netspace"
)

// queue answers the kernel's questions about packets. One goroutine reads the questions and
// decides, another one answers at the right time.
type queue struct {
	number uint16
	effect Effect
	conn   *netlink.Conn
	copies int // a raw socket in the receiver's namespace; negative if the effect makes no copies

	// from read to answer, which ends when this is closed and no packet is delayed
	decided chan held
	done    chan struct{} // closed when both goroutines have ended

	// Each message of mark has an entry here, which read takes when the kernel acknowledges it.
	marking sync.Mutex
	marks   chan *flush // nil is the mark of close
}

// A flush waits for the packets that had reached the queue before it.
type flush struct {
	limit time.Duration // it does not wait for packets that are delayed by more
	done  chan struct{}
}

// Limits of the queue. If it is full, packets pass unchanged.
const (
	maxHeld       = 65536
	maxMarks      = 64 // that wait for their acknowledgement
	socketBuffer  = 8 << 20
	drainDeadline = time.Second
	flushDeadline = 10 * time.Second
)

// listen creates a queue in a network namespace, and answers its questions until it is closed.
func listen(netns string, number uint16, e Effect) (*queue, error) {
	there, err := os.Open(netns)
	if err != nil {
		return nil, fmt.Errorf("find the receiver's network namespace: %w", err)
	}
	defer there.Close()
	q := &queue{number: number, effect: e, copies: -1, decided: make(chan held, 256), done: make(chan struct{})}
	q.marks = make(chan *flush, maxMarks)
	if q.conn, err = netlink.Dial(unix.NETLINK_NETFILTER, &netlink.Config{NetNS: int(there.Fd())}); err != nil {
		return nil, fmt.Errorf("connect to the packet queue: %w", err)
	}
	if err := q.configure(); err != nil {
		return nil, errors.Join(fmt.Errorf("create packet queue %d: %w", number, err), q.conn.Close())
	}
	if e.Whole {
		if err := netspace.Inside(netns, q.openCopies); err != nil {
			return nil, errors.Join(fmt.Errorf("create a socket for copies: %w", err), q.conn.Close())
		}
	}
	go q.read()
	go q.answer()
	return q, nil
}

// configure binds the socket to the queue. If the effect only needs headers, the kernel asks about
// large packets before it splits them into segments.
func (q *queue) configure() error {
	const (
		bind, copyPacket = 1, 2
		failOpen, gso    = 1, 4
		header           = 20 // of IPv4, without options
	)
	flags, length := uint32(failOpen|gso), uint32(max(header, q.effect.Peek))
	if q.effect.Whole {
		flags, length = failOpen, wholePacket
	}
	number := func(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
	for _, attributes := range [][]netlink.Attribute{
		{{Type: configCommand, Data: []byte{bind, 0, 0, unix.AF_INET}}},
		{
			{Type: configParameters, Data: append(number(length), copyPacket)},
			{Type: configLength, Data: number(maxHeld)},
			{Type: configMask, Data: number(failOpen | gso)},
			{Type: configFlags, Data: number(flags)},
		},
	} {
		m, err := request(messageConfig, q.number, attributes...)
		if err != nil {
			return err
		}
		m.Header.Flags |= netlink.Acknowledge
		if _, err := q.conn.Execute(m); err != nil {
			return err
		}
	}
	return errors.Join(q.conn.SetReadBuffer(socketBuffer), q.conn.SetOption(netlink.NoENOBUFS, true))
}

func (q *queue) openCopies() (err error) {
	q.copies, err = unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	return err
}

// read decides on packets in the order of arrival, until the answer to close's message arrives
// after the last of them.
func (q *queue) read() {
	defer close(q.decided)
	var arrived uint64
	for {
		messages, err := q.conn.Receive()
		if errors.Is(err, unix.ENOENT) {
			// the error for a packet that the kernel has dropped with another filter's chain
			continue
		}
		if err != nil {
			return // close's deadline is over
		}
		for _, m := range messages {
			if m.Header.Type == netlink.Error {
				f := <-q.marks
				if f == nil {
					return
				}
				arrived++
				q.decided <- held{place: arrived, flush: f}
				continue
			}
			id, payload, err := parse(m.Data)
			if err != nil {
				continue // not a packet
			}
			arrived++
			now := time.Now()
			q.decided <- held{Fate: q.effect.Decide(now, payload), id: id, place: arrived, since: now, packet: payload}
		}
	}
}

// answer sends the verdicts when they are due. When the reader has ended, it sends the rest at
// once.
func (q *queue) answer() {
	defer close(q.done)
	var waiting schedule
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for open := true; open; {
		select {
		case h, more := <-q.decided:
			if open = more; more && h.gate != nil {
				h.gate.pass(func() { q.release(h) })
			} else if more {
				waiting.add(h)
			}
		case <-timer.C:
		}
		for len(waiting) > 0 && !waiting[0].Due.After(time.Now()) {
			q.release(heap.Pop(&waiting).(held))
		}
		if len(waiting) > 0 {
			timer.Reset(time.Until(waiting[0].Due))
		}
	}
	for len(waiting) > 0 {
		q.release(heap.Pop(&waiting).(held))
	}
}

// release delivers a packet. It ignores errors, since they only mean that the packet has gone, with
// its namespace or with another filter's chain.
func (q *queue) release(h held) {
	if h.flush != nil {
		close(h.flush.done)
		return
	}
	what := uint32(accept)
	if h.Drop {
		what = drop
	}
	if m, err := verdict(q.number, h.id, what, h.Payload); err == nil {
		_, _ = q.conn.Send(m)
	}
	if h.Copies > 0 && q.copies >= 0 {
		to := &unix.SockaddrInet4{Addr: destination(h.packet)}
		for range h.Copies {
			_ = unix.Sendto(q.copies, h.packet, 0, to)
		}
	}
}

// mark sends a message of the queue's own. When the kernel acknowledges it, all earlier questions
// have arrived.
func (q *queue) mark(f *flush) error {
	m, err := request(messageConfig, q.number, netlink.Attribute{Type: configLength, Data: binary.BigEndian.AppendUint32(nil, maxHeld)})
	if err != nil {
		return err
	}
	m.Header.Flags |= netlink.Acknowledge
	q.marking.Lock()
	defer q.marking.Unlock()
	select {
	case q.marks <- f:
	default:
		return errors.New("the kernel has not acknowledged earlier messages")
	}
	_, err = q.conn.Send(m)
	return err
}

// flush implements Filter.Flush. The kernel drops the acknowledgement if the socket's buffer is
// full, so the wait is bounded.
func (q *queue) flush(limit time.Duration) {
	f := &flush{limit: limit, done: make(chan struct{})}
	if q.mark(f) != nil {
		return
	}
	select {
	case <-f.done:
	case <-q.done:
	case <-time.After(limit + flushDeadline):
	}
}

// close answers all pending questions, and removes the queue. No rule may put packets into the
// queue any more.
func (q *queue) close() error {
	err := errors.Join(q.mark(nil), q.conn.SetReadDeadline(time.Now().Add(drainDeadline)))
	<-q.done
	if q.copies >= 0 {
		err = errors.Join(err, unix.Close(q.copies))
	}
	if err := errors.Join(err, q.conn.Close()); err != nil {
		return fmt.Errorf("remove packet queue %d: %w", q.number, err)
	}
	return nil
}

// Waiting asks the kernel how many packets wait in the queue of a site.
func Waiting(s Site) (n int, err error) {
	var queues []byte
	if err := netspace.Inside(s.NetNS, func() (err error) {
		queues, err = os.ReadFile("/proc/thread-self/net/netfilter/nfnetlink_queue")
		return err
	}); err != nil {
		return 0, fmt.Errorf("count the packets in queue %d: %w", s.Queue, err)
	}
	for line := range strings.Lines(string(queues)) {
		var number, listener uint32
		if _, err := fmt.Sscan(line, &number, &listener, &n); err == nil && number == uint32(s.Queue) {
			return n, nil
		}
	}
	return 0, nil
}

// held is a packet with its fate, or a flush.
type held struct {
	Fate
	id     uint32
	place  uint64    // its position in the order of arrival
	since  time.Time // when its fate was decided
	packet []byte
	flush  *flush
}

// schedule is a heap of packets, ordered by the time when they are due, then by arrival.
type schedule []held

// add schedules a packet. It puts a flush behind the last packet that it waits for.
func (s *schedule) add(h held) {
	if h.flush != nil {
		for _, p := range *s {
			if isUDP(p.packet) && p.Due.Sub(p.since) <= h.flush.limit && p.Due.After(h.Due) {
				h.Due = p.Due
			}
		}
	}
	heap.Push(s, h)
}

func isUDP(packet []byte) bool {
	const protocol = 9 // position in an IPv4 header
	return len(packet) > protocol && packet[protocol] == unix.IPPROTO_UDP
}

func (s schedule) Len() int      { return len(s) }
func (s schedule) Swap(i, j int) { s[i], s[j] = s[j], s[i] }
func (s *schedule) Push(h any)   { *s = append(*s, h.(held)) }
func (s schedule) Less(i, j int) bool {
	if !s[i].Due.Equal(s[j].Due) {
		return s[i].Due.Before(s[j].Due)
	}
	return s[i].place < s[j].place
}

func (s *schedule) Pop() any {
	last := (*s)[len(*s)-1]
	*s = (*s)[:len(*s)-1]
	return last
}
