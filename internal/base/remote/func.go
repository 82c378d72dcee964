// Package remote calls functions of this program on other machines, where it runs as an agent.
//
// A function is declared once, as a package variable, so that the harness and its agents have it:
//
//	var readFile = remote.NewFunc("example.readFile",
//		func(_ context.Context, path string) ([]byte, error) { return os.ReadFile(path) })
//
//	b, err := readFile.Call(ctx, machine, "/proc/uptime")
//
// A nil *Machine is this machine, where Call is a plain call. So the same code serves nodes here
// and elsewhere. Arguments and results travel as JSON.
//
// What outlasts a call, such as a stopped process or a firewall table, is given to Keep with a
// function that undoes it. An agent undoes all of that when its harness is gone.
package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"time"
)

// None is the argument or the result of a function that has none.
type None = struct{}

// handler serves one call on an agent.
type handler func(ctx context.Context, r request, stream net.Conn) (result any, err error)

// handlers are all functions by name. They are added while packages are initialized.
var handlers = make(map[string]handler)

// register adds a function whose argument has the type A.
func register[A any](name string, f func(context.Context, request, A, net.Conn) (any, error)) {
	if handlers[name] != nil {
		panic("remote: two functions are named " + name)
	}
	handlers[name] = func(ctx context.Context, r request, stream net.Conn) (any, error) {
		var arg A
		if err := json.Unmarshal(r.Arg, &arg); err != nil {
			return nil, fmt.Errorf("argument of %s: %w", name, err)
		}
		return f(ctx, r, arg, stream)
	}
}

// Func is a function that can be called on any machine.
type Func[A, R any] struct {
	name string
	f    func(context.Context, A) (R, error)
}

// NewFunc declares a function. Call it only to initialize a package variable.
func NewFunc[A, R any](name string, f func(context.Context, A) (R, error)) Func[A, R] {
	register(name, func(ctx context.Context, _ request, arg A, _ net.Conn) (any, error) {
		return f(ctx, arg)
	})
	return Func[A, R]{name, f}
}

// Call calls the function on a machine. If ctx is canceled, so is the function's context, and Call
// still waits for its result.
func (f Func[A, R]) Call(ctx context.Context, m *Machine, arg A) (result R, err error) {
	if m == nil {
		return f.f(ctx, arg)
	}
	err = m.call(ctx, request{Name: f.name}, arg, &result)
	return result, err
}

// Method is a function of a value that is kept on some machine.
type Method[T, A, R any] struct {
	name string
	f    func(T, context.Context, A) (R, error)
}

// NewMethod declares a method, usually from a method expression. Call it only to initialize a
// package variable.
func NewMethod[T, A, R any](name string, f func(T, context.Context, A) (R, error)) Method[T, A, R] {
	register(name, func(ctx context.Context, r request, arg A, _ net.Conn) (any, error) {
		v, ok := keeperOf(ctx).find(r.Ref).(T)
		if !ok {
			return nil, fmt.Errorf("%s: %w", name, fs.ErrClosed)
		}
		return f(v, ctx, arg)
	})
	return Method[T, A, R]{name, f}
}

// Call calls the method where the value is. See Func.Call.
func (m Method[T, A, R]) Call(ctx context.Context, on Ref[T], arg A) (result R, err error) {
	if on.machine == nil {
		return m.f(on.value, ctx, arg)
	}
	err = on.machine.call(ctx, request{Name: m.name, Ref: on.id}, arg, &result)
	return result, err
}

// Getter is a method without an argument that does not wait for anything.
type Getter[T, R any] struct{ method Method[T, None, R] }

// NewGetter declares a getter. Call it only to initialize a package variable.
func NewGetter[T, R any](name string, f func(T) (R, error)) Getter[T, R] {
	return Getter[T, R]{NewMethod(name, func(v T, _ context.Context, _ None) (R, error) {
		return f(v)
	})}
}

// Get calls the getter where the value is.
func (g Getter[T, R]) Get(on Ref[T]) (R, error) {
	return g.method.Call(context.Background(), on, None{})
}

// Action is a method without an argument and a result.
type Action[T any] struct{ getter Getter[T, None] }

// NewAction declares an action. Call it only to initialize a package variable.
func NewAction[T any](name string, f func(T) error) Action[T] {
	return Action[T]{NewGetter(name, func(v T) (None, error) { return None{}, f(v) })}
}

// Do calls the action where the value is.
func (a Action[T]) Do(on Ref[T]) error {
	_, err := a.getter.Get(on)
	return err
}

// Stream is a function on an agent that exchanges raw bytes with its caller.
type Stream[A any] struct{ name string }

// NewStream declares a stream. Its connection is closed when f returns, and fails when the agent
// ends. Call NewStream only to initialize a package variable.
func NewStream[A any](name string, f func(ctx context.Context, arg A, conn net.Conn) error) Stream[A] {
	register(name, func(ctx context.Context, _ request, arg A, conn net.Conn) (any, error) {
		defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
		return None{}, f(ctx, arg, conn)
	})
	return Stream[A]{name}
}

// Open starts the function on another machine, and returns the connection to it. Closing that ends
// only the caller's direction. The function's error is not reported.
func (s Stream[A]) Open(m *Machine, arg A) (net.Conn, error) {
	return m.open(request{Name: s.name, Mode: modeRaw}, arg)
}

// Send runs the function on another machine with all of r as its input, and returns its error. The
// function must not write.
func (s Stream[A]) Send(ctx context.Context, m *Machine, arg A, r io.Reader) error {
	stream, err := m.open(request{Name: s.name, Mode: modeSend}, arg)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { stream.Close() })()
	_, err = io.Copy(stream, r)
	stream.Close()
	failed := m.await(stream, &None{})
	return cmp.Or(ctx.Err(), m.Err(), err, failed)
}
