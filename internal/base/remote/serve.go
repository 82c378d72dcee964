package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/yamux"
)

// HealTime is the longest that an agent takes to release its values.
const HealTime = 20 * time.Second

// cancelTime is how long an exiting agent waits for canceled calls before it releases values. A
// call may be blocked by a fault, such as a stalled disk.
const cancelTime = 3 * time.Second

// agent serves one harness.
type agent struct {
	keeper keeper
	calls  sync.RWMutex // each call holds it for reading
	end    func() error // cancels all calls and heals, once
}

// Serve acts as an agent for the harness at the other end of conn. It serves until conn closes,
// conn is silent for Silence, or ctx is done. It then releases all its values, and returns within
// HealTime. It closes conn, which must interrupt its reads and writes.
func Serve(ctx context.Context, conn io.ReadWriteCloser) error {
	session, err := yamux.Server(watch(conn), muxConfig())
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	defer session.Close()
	defer context.AfterFunc(ctx, func() { session.Close() })()

	a := &agent{keeper: keeper{values: make(map[uint64]kept)}}
	ctx, cancel := context.WithCancel(context.WithValue(context.WithoutCancel(ctx), keeperKey{}, &a.keeper))
	a.end = sync.OnceValue(func() error {
		cancel()
		return a.heal()
	})
	for {
		stream, err := session.Accept()
		if err != nil {
			return a.end()
		}
		go a.serve(ctx, stream)
	}
}

// serve handles the request on a stream.
func (a *agent) serve(ctx context.Context, stream net.Conn) {
	defer stream.Close()
	var r request
	if readMessage(stream, &r) != nil {
		return
	}
	result, err := a.call(ctx, r, stream)
	switch r.Mode {
	case modeRaw:
		return
	case modeSend:
		_, _ = io.Copy(io.Discard, stream) // the caller reads only when it has sent all
	}
	b, unfit := json.Marshal(result)
	_ = writeMessage(stream, response{b, newCallError(cmp.Or(err, unfit))}) // the caller notices
}

func (a *agent) call(ctx context.Context, r request, stream net.Conn) (result any, err error) {
	if r.Mode == modeEnd {
		return nil, a.end()
	}
	a.calls.RLock()
	defer a.calls.RUnlock()
	f := handlers[r.Name]
	switch {
	case ctx.Err() != nil:
		return nil, errors.New("the agent is shutting down")
	case f == nil:
		return nil, fmt.Errorf("the agent has no function %q", r.Name)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if r.Mode == modeCall {
		go func() {
			_, _ = stream.Read(make([]byte, 1)) // returns when the caller closes the stream
			cancel()
		}()
	}
	defer func() { // a crash would leave the agent's faults active
		if p := recover(); p != nil {
			err = fmt.Errorf("%s panicked: %v", r.Name, p)
		}
	}()
	return f(ctx, r, stream)
}

// heal releases all values, also those that canceled calls keep before they return.
func (a *agent) heal() error {
	healed := make(chan error, 1)
	early := make(chan error, 1)
	blocked := time.AfterFunc(cancelTime, func() { early <- a.keeper.releaseAll() })
	go func() {
		a.calls.Lock()
		defer a.calls.Unlock()
		var err error
		if !blocked.Stop() {
			err = <-early
		}
		healed <- errors.Join(err, a.keeper.releaseAll())
	}()
	select {
	case err := <-healed:
		return err
	case <-time.After(HealTime):
		return fmt.Errorf("the agent did not finish cleaning up within %v", HealTime)
	}
}
