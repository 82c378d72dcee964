package remote

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/yamux"
)

// Machine is the connection to an agent. It is safe for concurrent use.
type Machine struct {
	name    string
	conn    *watchedConn
	session *yamux.Session
	pinging sync.WaitGroup

	exchange Exchange // replaces the fields above; see Direct
}

// functions returns a hash of the names of all functions, which tells builds apart.
var functions = NewFunc("remote.functions", func(context.Context, None) (string, error) {
	names := strings.Join(slices.Sorted(maps.Keys(handlers)), " ")
	return fmt.Sprintf("%x", sha256.Sum256([]byte(names))), nil
})

// Connect performs the handshake with the agent at the other end of conn. name is used in messages.
// Connect takes ownership of conn, even if it fails. Closing conn must interrupt its reads and
// writes.
func Connect(ctx context.Context, name string, conn io.ReadWriteCloser) (_ *Machine, err error) {
	m := &Machine{name: name, conn: watch(conn)}
	if m.session, err = yamux.Client(m.conn, muxConfig()); err != nil {
		return nil, errors.Join(err, m.conn.Close())
	}
	defer context.AfterFunc(ctx, func() { m.session.Close() })()
	theirs, err := functions.Call(ctx, m, None{})
	if ours, _ := functions.Call(ctx, nil, None{}); err == nil && theirs != ours {
		err = fmt.Errorf("%s: its agent is a different build of rift; run the same build on both sides", name)
	}
	if err != nil {
		m.session.Close()
		return nil, cmp.Or(ctx.Err(), err)
	}
	m.pinging.Go(m.ping)
	return m, nil
}

// ping keeps the connection from being silent.
func (m *Machine) ping() {
	tick := time.NewTicker(pingInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			_, _ = m.session.Ping() // a missing response counts as silence
		case <-m.Done():
			return
		}
	}
}

// Name returns the name that Connect was given.
func (m *Machine) Name() string { return m.name }

// Done returns a channel that is closed when the connection closes.
func (m *Machine) Done() <-chan struct{} { return m.session.CloseChan() }

// Err returns an error that wraps ErrLost if the connection has closed, and nil otherwise.
func (m *Machine) Err() error {
	switch {
	case !m.session.IsClosed():
		return nil
	case m.conn.silent.Load():
		return fmt.Errorf("%s: %w after %v of silence", m.name, ErrLost, Silence)
	}
	return fmt.Errorf("%s: %w", m.name, ErrLost)
}

// Close tells the agent to release all its values and exit, and returns any errors from that.
func (m *Machine) Close() error {
	err := m.call(context.Background(), request{Mode: modeEnd}, None{}, &None{})
	m.session.Close()
	m.pinging.Wait()
	return err
}

func (m *Machine) call(ctx context.Context, r request, arg, result any) error {
	if m.exchange != nil {
		return m.callDirectly(ctx, r, arg, result)
	}
	stream, err := m.open(r, arg)
	if err != nil {
		return err
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, func() { stream.Close() })()
	return m.await(stream, result)
}

// open sends a request on a new stream.
func (m *Machine) open(r request, arg any) (stream net.Conn, err error) {
	if r.Arg, err = json.Marshal(arg); err != nil {
		return nil, fmt.Errorf("argument of %s: %w", r.Name, err)
	}
	if stream, err = m.session.Open(); err != nil || writeMessage(stream, r) != nil {
		return nil, m.drop()
	}
	return stream, nil
}

// await reads the response to a request.
func (m *Machine) await(stream net.Conn, result any) error {
	var r response
	if readMessage(stream, &r) != nil {
		return m.drop()
	}
	return m.decode(r, result)
}

// decode stores the result of a response, and returns its error.
func (m *Machine) decode(r response, result any) error {
	if len(r.Result) > 0 {
		if err := json.Unmarshal(r.Result, result); err != nil {
			return fmt.Errorf("%s: read a result: %w", m.name, err)
		}
	}
	if r.Error != nil {
		return fmt.Errorf("%s: %w", m.name, r.Error)
	}
	if ref, ok := result.(interface{ bind(*Machine) }); ok {
		ref.bind(m)
	}
	return nil
}

// drop closes the connection after a call that got no response. The call's effect is unknown, and
// only the agent's exit is sure to undo it.
func (m *Machine) drop() error {
	m.session.Close()
	return m.Err()
}

var started = time.Now()

// Uptime returns a moment as the time since this program started. Unlike a time.Time, it stays
// monotonic when it is sent to another machine.
func Uptime(t time.Time) time.Duration { return t.Sub(started) }

var readUptime = NewFunc("remote.uptime", func(context.Context, None) (time.Duration, error) {
	return Uptime(time.Now()), nil
})

// Offset estimates the agent's Uptime minus this program's. Like NTP, it takes the fastest of some
// round trips, and errs by at most half of that. The offset of nil is 0.
func (m *Machine) Offset(ctx context.Context) (offset time.Duration, err error) {
	const trips = 5
	if m == nil {
		return 0, nil
	}
	fastest := time.Duration(math.MaxInt64)
	for range trips {
		sent := time.Now()
		theirs, err := readUptime.Call(ctx, m, None{})
		if err != nil {
			return 0, err
		}
		if trip := time.Since(sent); trip < fastest {
			fastest, offset = trip, theirs-Uptime(sent)-trip/2
		}
	}
	return offset, nil
}
