// Package tape records what the machines of a simulated run send, log and write to their disks.
//
// Which moments of a run matter is not known until it has been checked. So a [Tape] copies the raw
// bytes of everything, which costs little. Only a run with a violation pays for [Tape.Decode], and
// keeps an [Excerpt].
package tape

import (
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"iter"
	"net/netip"
	"os"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/wire"
)

// Limits of a tape, in bytes.
const (
	maxHead   = 4 << 10 // of a message
	chunkSize = 256 << 10
	maxSize   = 64 << 20 // beyond that, it forgets its beginning
)

// A Tape is the record of one run. The methods that record do nothing on a nil tape, and never
// affect the run. It is not safe for concurrent use.
type Tape struct {
	content
	now    func() time.Duration
	thread int
	sent   int64
}

// content is what a tape's file has.
type content struct {
	Chunks [][]byte
	Origin time.Duration
	Names  map[[4]byte]string
}

// Start makes the tape take its times from a clock.
func (t *Tape) Start(now func() time.Duration) {
	if t != nil {
		t.now, t.Names = now, make(map[[4]byte]string)
	}
}

// SetOrigin says what the clock showed at the start of the run.
func (t *Tape) SetOrigin(origin time.Duration) {
	if t != nil {
		t.Origin = origin
	}
}

// Name names the machine with an address. Excerpts leave out the messages of other machines.
func (t *Tape) Name(ip netip.Addr, name string) {
	if t != nil {
		t.Names[ip4(ip)] = name
	}
}

// SetThread says which thread causes the following events. It is 0 if that is not known.
func (t *Tape) SetThread(id int) {
	if t != nil {
		t.thread = id
	}
}

// Dialed records that a connection is being opened.
func (t *Tape) Dialed(f wire.Flow) { t.add(dialed, f, 0, nil) }

// Sent records a segment or a datagram, and returns a number for Arrived.
func (t *Tape) Sent(f wire.Flow, data []byte) int64 {
	if t == nil {
		return 0
	}
	t.sent++
	t.add(sent, f, t.sent, data)
	return t.sent
}

// Arrived records that what was sent has reached its receiver.
func (t *Tape) Arrived(f wire.Flow, number int64) { t.add(arrived, f, number, nil) }

// Read records that a thread of the receiver has read from a flow.
func (t *Tape) Read(f wire.Flow, thread int) {
	t.SetThread(thread)
	t.add(read, f, 0, nil)
	t.SetThread(0)
}

// Reset records that the receiver of a flow has learned of a reset.
func (t *Tape) Reset(f wire.Flow) { t.add(reset, f, 0, nil) }

// Closed records that the sender of a flow has closed its end.
func (t *Tape) Closed(f wire.Flow) { t.add(closed, f, 0, nil) }

// Called records a call on the disk of a machine. It ignores the call's time and node.
func (t *Tape) Called(ip netip.Addr, c history.DiskCall) {
	if t != nil {
		data := binary.AppendUvarint(nil, uint64(c.Bytes))
		t.add(called, within(ip), c.Offset, append(data, strings.Join([]string{c.Call, c.Error, c.File, c.To}, "\x00")...))
	}
}

// Log returns a writer that writes to the log of a machine, and records that.
func (t *Tape) Log(ip netip.Addr, log io.Writer) io.Writer {
	if t == nil {
		return log
	}
	return logWriter{t, ip, log}
}

type logWriter struct {
	tape *Tape
	ip   netip.Addr
	log  io.Writer
}

func (w logWriter) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; rest = rest[min(len(rest), maxHead):] {
		w.tape.add(logged, within(w.ip), 0, rest)
	}
	return w.log.Write(b)
}

// within returns the flow that stands for a machine.
func within(ip netip.Addr) wire.Flow { return wire.Flow{From: netip.AddrPortFrom(ip, 0)} }

// Save writes the tape to a file that only its owner can read, since it may have secrets.
func (t *Tape) Save(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	out := gob.NewEncoder(f)
	err = out.Encode(content{Origin: t.Origin, Names: t.Names})
	for _, chunk := range t.Chunks { // one by one, since the encoder copies each value
		err = cmp.Or(err, out.Encode(chunk))
	}
	return errors.Join(err, f.Close())
}

// Load reads what Save has written.
func (t *Tape) Load(from io.Reader) error {
	t.content = content{}
	in := gob.NewDecoder(from)
	for err := in.Decode(&t.content); !errors.Is(err, io.EOF); {
		if err != nil {
			return err
		}
		var chunk []byte
		if err = in.Decode(&chunk); err == nil {
			t.Chunks = append(t.Chunks, chunk)
		}
	}
	return nil
}

type kind byte

const (
	dialed kind = iota
	sent
	arrived
	read
	reset
	closed
	called
	logged
)

// An endpoint is an IPv4 address and a port. Simulated machines have no others.
type endpoint struct {
	ip   [4]byte
	port uint16
}

func ip4(ip netip.Addr) (b [4]byte) {
	if ip = ip.Unmap(); ip.Is4() {
		b = ip.As4()
	}
	return b
}

// An event is one record of a tape.
type event struct {
	kind     kind
	from, to endpoint
	time     time.Duration // since the start of the run
	thread   int
	number   int64 // of a segment, or the offset of a call
	wire.Segment
}

// maxHeader is the most bytes that an event has besides its data.
const maxHeader = 13 + 4*binary.MaxVarintLen64

// add appends an event, unless it is of a socket that leads to no other machine.
func (t *Tape) add(k kind, f wire.Flow, number int64, data []byte) {
	if t == nil {
		return
	}
	from, to, head := ip4(f.From.Addr()), ip4(f.To.Addr()), data[:min(len(data), maxHead)]
	if from == to || to[0] == 127 || k < called && !f.To.IsValid() {
		return
	}
	if n := len(t.Chunks); n == 0 || len(t.Chunks[n-1])+maxHeader+len(head) > chunkSize {
		if n == maxSize/chunkSize {
			t.Chunks = append(t.Chunks[1:], t.Chunks[0][:0])
		} else {
			t.Chunks = append(t.Chunks, make([]byte, 0, chunkSize))
		}
	}
	b := append(t.Chunks[len(t.Chunks)-1], byte(k))
	b = binary.BigEndian.AppendUint16(append(b, from[:]...), f.From.Port())
	b = binary.BigEndian.AppendUint16(append(b, to[:]...), f.To.Port())
	for _, n := range [...]int64{int64(t.now()), int64(t.thread), number, int64(len(data))} {
		b = binary.AppendVarint(b, n)
	}
	t.Chunks[len(t.Chunks)-1] = append(b, head...)
}

// events yields the events in order.
func (t *Tape) events() iter.Seq[event] {
	return func(yield func(event) bool) {
		for _, b := range t.Chunks {
			for len(b) > 0 {
				e := event{
					kind: kind(b[0]),
					from: endpoint{[4]byte(b[1:]), binary.BigEndian.Uint16(b[5:])},
					to:   endpoint{[4]byte(b[7:]), binary.BigEndian.Uint16(b[11:])},
				}
				b = b[13:]
				next := func() int64 {
					v, n := binary.Varint(b)
					b = b[n:]
					return v
				}
				e.time, e.thread, e.number, e.Size = time.Duration(next())-t.Origin, int(next()), next(), int(next())
				if e.Head, b = b[:min(e.Size, maxHead)], b[min(e.Size, maxHead):]; !yield(e) {
					return
				}
			}
		}
	}
}
