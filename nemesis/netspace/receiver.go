package netspace

import (
	"context"
	"net"
	"time"
)

// Receiver is the receiving end of a stream that is sent from another machine.
type Receiver struct {
	Port  uint16
	Began time.Time // from which the times of arrivals count

	socket *net.UDPConn
	done   chan struct{}
	trace  Trace
}

// Wait returns the trace once no more packets are expected. Its arrivals lack Sent, which only the
// sender knows.
func (r *Receiver) Wait(ctx context.Context) (Trace, error) {
	select {
	case <-r.done:
		return r.trace, nil
	case <-ctx.Done():
		return Trace{}, ctx.Err()
	}
}

// Close stops receiving.
func (r *Receiver) Close() error {
	err := r.socket.Close()
	<-r.done
	return err
}
