//go:build linux

package netspace

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// How long a stream waits for packets once all have been sent: at most firstWait for the first one,
// and after each arrival as long as the slowest packet took, plus grace.
const (
	firstWait = 2500 * time.Millisecond
	grace     = 150 * time.Millisecond
)

// Measure sends all streams at the same time, and waits until no more packets are expected. It
// returns a trace for each.
func Measure(ctx context.Context, streams []Stream) []Trace {
	traces := make([]Trace, len(streams))
	var all sync.WaitGroup
	for i, s := range streams {
		all.Go(func() { traces[i] = s.measure(ctx) })
	}
	all.Wait()
	return traces
}

func (s Stream) measure(ctx context.Context) Trace {
	in, out, err := s.sockets()
	if err != nil {
		return Trace{Err: fmt.Errorf("measure the link to %s: %w", s.Address, err)}
	}
	defer in.Close()
	defer out.Close()
	defer context.AfterFunc(ctx, func() { in.Close() })()
	flight := newFlight(s, in)
	sending := make(chan error, 1)
	go func() {
		defer flight.finish()
		sending <- flight.send(out, s.Size)
	}()
	trace := flight.receive(s)
	trace.Err = errors.Join(<-sending, ctx.Err())
	return trace
}

// Listen starts to receive the stream, which Send sends from the given address on another machine.
// The caller closes the receiver.
func (s Stream) Listen(sender netip.Addr) (*Receiver, error) {
	in, err := s.listen()
	if err != nil {
		return nil, err
	}
	f := newFlight(s, in)
	r := &Receiver{Port: portOf(in), Began: f.start, socket: in, allSent: f.finish, done: make(chan struct{})}
	if s.Greet {
		if _, err := in.WriteToUDPAddrPort([]byte(greeting), netip.AddrPortFrom(sender, r.Port)); err != nil {
			return nil, errors.Join(err, in.Close())
		}
	}
	go func() {
		defer close(r.done)
		r.trace = f.receive(s)
	}()
	return r, nil
}

// Send sends the stream to the port of a Receiver, and returns when each packet left.
func (s Stream) Send(port uint16) (sent []time.Time, err error) {
	var own uint16
	if s.Greet {
		own = port // which the receiver has greeted
	}
	out, err := s.dial(own, port)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	f := newFlight(s, nil)
	err = f.send(out, s.Size)
	for _, d := range f.sent {
		sent = append(sent, f.start.Add(d))
	}
	return sent, err
}

// sockets returns two connected sockets: out sends to in.
func (s Stream) sockets() (in, out *net.UDPConn, err error) {
	if in, err = s.listen(); err != nil {
		return nil, nil, err
	}
	if out, err = s.dial(0, portOf(in)); err != nil {
		return nil, nil, errors.Join(err, in.Close())
	}
	if s.Greet {
		if _, err := in.WriteTo([]byte(greeting), out.LocalAddr()); err != nil {
			return nil, nil, errors.Join(err, in.Close(), out.Close())
		}
	}
	return in, out, nil
}

// listen returns the receiver's socket.
func (s Stream) listen() (in *net.UDPConn, err error) {
	if !s.Address.Is4() {
		return nil, errors.New("only IPv4 can be measured")
	}
	if err := Inside(s.To, func() (err error) {
		in, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(s.Address, 0)))
		return err
	}); err != nil {
		return nil, err
	}
	if err := enlargeBuffer(in); err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return in, nil
}

// dial returns the sender's socket, from one port to another. A from of 0 means any port.
func (s Stream) dial(from, to uint16) (out *net.UDPConn, err error) {
	err = Inside(s.From, func() (err error) {
		out, err = net.DialUDP("udp4", &net.UDPAddr{Port: int(from)}, net.UDPAddrFromAddrPort(netip.AddrPortFrom(s.Address, to)))
		return err
	})
	return out, err
}

func portOf(socket *net.UDPConn) uint16 { return socket.LocalAddr().(*net.UDPAddr).AddrPort().Port() }

// enlargeBuffer gives a socket a large buffer, so that no packet is lost because this program reads
// too slowly. In a user namespace, the machine limits the buffer (net.core.rmem_max).
func enlargeBuffer(socket *net.UDPConn) error {
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var set error
	err = raw.Control(func(fd uintptr) {
		const size = 16 << 20
		if set = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, size); errors.Is(set, unix.EPERM) {
			set = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, size)
		}
	})
	return errors.Join(err, set)
}

// flight is a stream on its way.
type flight struct {
	start time.Time
	in    *net.UDPConn

	finish   func()        // reports that the sender has finished; only the first call counts
	finished chan struct{} // closed by finish
	end      time.Time     // when finish was called

	mu   sync.Mutex
	sent []time.Duration // when each packet was sent; 0: not sent yet
}

func newFlight(s Stream, in *net.UDPConn) *flight {
	f := &flight{start: time.Now(), in: in, finished: make(chan struct{}), sent: make([]time.Duration, s.Packets)}
	f.finish = sync.OnceFunc(func() {
		f.end = time.Now()
		close(f.finished)
	})
	return f
}

func (f *flight) send(out *net.UDPConn, size int) error {
	b := make([]byte, size)
	for n := range f.sent {
		f.mu.Lock()
		f.sent[n] = time.Since(f.start)
		f.mu.Unlock()
		if _, err := out.Write(fill(b, n)); err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
			return fmt.Errorf("send packet %d: %w", n, err)
		}
	}
	return nil
}

// readNow reads a packet that has already arrived, even if the deadline is over because this
// program was late.
func (f *flight) readNow(b []byte) (n int, err error) {
	_ = f.in.SetReadDeadline(time.Time{})
	raw, err := f.in.SyscallConn()
	if err != nil {
		return 0, err
	}
	var failed error
	err = raw.Read(func(fd uintptr) bool {
		n, _, failed = unix.Recvfrom(int(fd), b, unix.MSG_DONTWAIT)
		return true
	})
	return n, errors.Join(err, failed)
}

// next reads the next packet. It gives up only if the sender has finished, nothing has arrived for
// the given time since, and the queue is not late with a packet. So a busy machine loses none.
func (f *flight) next(b []byte, wait time.Duration, queue Queue) (int, error) {
	_ = f.in.SetReadDeadline(time.Now().Add(wait))
	n, err := f.in.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		<-f.finished
		_ = f.in.SetReadDeadline(f.end.Add(wait))
		n, err = f.in.Read(b)
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	if queue != nil {
		queue.Flush(firstWait)
	}
	return f.readNow(b)
}

// receive reads packets until all have arrived, or until it has waited long enough.
func (f *flight) receive(s Stream) Trace {
	trace := Trace{Sent: s.Packets}
	b, want := make([]byte, s.Size+1), make([]byte, s.Size)
	arrived := make(map[uint64]bool)
	var slowest time.Duration
	wait := firstWait
	for s.Twice || len(arrived) < s.Packets {
		n, err := f.next(b, wait, s.Queue)
		at := time.Since(f.start)
		if err != nil {
			break
		}
		number := binary.BigEndian.Uint64(b)
		if n != s.Size || number >= uint64(s.Packets) || !bytes.Equal(b[:n], fill(want, int(number))) {
			trace.Strange++
			continue
		}
		arrived[number] = true
		f.mu.Lock()
		arrival := Arrival{Packet: int(number), Sent: f.sent[number], At: at}
		f.mu.Unlock()
		trace.Arrivals = append(trace.Arrivals, arrival)
		slowest = max(slowest, arrival.Took())
		wait = grace + slowest
	}
	return trace
}
