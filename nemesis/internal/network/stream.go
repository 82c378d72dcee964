package network

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// stream is a series of packets whose ends may be on any machines.
type stream struct {
	netspace.Stream
	Sender   netip.Addr
	from, to *remote.Machine
	filter   *remote.Ref[*packets.Filter] // on the receiver's machine; nil if there is none
}

// measureStreams sends all streams at the same time, and returns a trace for each. Between two
// machines, latencies have the errors of both remote.Machine.Offset.
func measureStreams(ctx context.Context, streams []stream) []netspace.Trace {
	offsets := make(map[*remote.Machine]time.Duration)
	for _, s := range streams {
		for _, m := range []*remote.Machine{s.from, s.to} {
			if _, known := offsets[m]; !known {
				offsets[m], _ = m.Offset(ctx) // the streams of a lost machine fail, too
			}
		}
	}
	traces := make([]netspace.Trace, len(streams))
	var wg sync.WaitGroup
	for i, s := range streams {
		wg.Go(func() { traces[i] = s.measure(ctx, offsets[s.to]-offsets[s.from]) })
	}
	wg.Wait()
	return traces
}

// measure sends the stream. The receiver's remote.Uptime is ahead of the sender's by the offset.
func (s stream) measure(ctx context.Context, offset time.Duration) netspace.Trace {
	if s.from == nil && s.to == nil {
		if s.filter != nil {
			s.Queue = s.filter.Value()
		}
		return netspace.Measure(ctx, []netspace.Stream{s.Stream})[0]
	}
	receiver, err := s.listen(ctx)
	if err != nil {
		return netspace.Trace{Err: err}
	}
	defer receiver.Close()
	at, err := describeReceiver.Get(receiver)
	if err != nil {
		return netspace.Trace{Err: err}
	}
	sent, err := send.Call(ctx, s.from, sendRequest{s.Stream, at.Port})
	if err != nil {
		return netspace.Trace{Err: err}
	}
	trace, err := awaitTrace.Call(ctx, receiver, remote.None{})
	for i, a := range trace.Arrivals {
		trace.Arrivals[i].Sent = min(a.At, sent[a.Packet]+offset-at.Began)
	}
	trace.Err = err
	return trace
}

// listen starts to receive the stream.
func (s stream) listen(ctx context.Context) (remote.Ref[*netspace.Receiver], error) {
	if s.filter != nil {
		return listenBehind.Call(ctx, *s.filter, s)
	}
	return listen.Call(ctx, s.to, s)
}

// listenHere is listen on the receiver's machine.
func listenHere(ctx context.Context, s stream) (remote.Ref[*netspace.Receiver], error) {
	r, err := s.Listen(s.Sender)
	if err != nil {
		return remote.Ref[*netspace.Receiver]{}, err
	}
	return remote.Keep(ctx, r, r.Close), nil
}

type receiverInfo struct {
	Port  uint16
	Began time.Duration // as remote.Uptime
}

type sendRequest struct {
	netspace.Stream
	Port uint16
}

var (
	listen       = remote.NewFunc("stream.listen", listenHere)
	listenBehind = remote.NewMethod("filter.listen", func(f *packets.Filter, ctx context.Context, s stream) (remote.Ref[*netspace.Receiver], error) {
		s.Queue = f
		return listenHere(ctx, s)
	})
	describeReceiver = remote.NewGetter("stream.describe", func(r *netspace.Receiver) (receiverInfo, error) {
		return receiverInfo{r.Port, remote.Uptime(r.Began)}, nil
	})
	send = remote.NewFunc("stream.send", func(_ context.Context, r sendRequest) (sent []time.Duration, err error) {
		times, err := r.Send(r.Port)
		for _, t := range times {
			sent = append(sent, remote.Uptime(t))
		}
		return sent, err
	})
	awaitTrace = remote.NewMethod("stream.await", func(r *netspace.Receiver, ctx context.Context, _ remote.None) (netspace.Trace, error) {
		return r.Wait(ctx)
	})
)
