//go:build linux && amd64

package kernel

import (
	"context"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// exchangeCall is the number of the system call with which the harness controls the world. Its
// arguments are an operation, the ID of a request, the request, and a buffer for the response.
const exchangeCall = 0x7269

// The operations of exchangeCall. The first two return the length of the response, which is
// discarded once it has fit the buffer.
const (
	opBegin = iota // fails with EAGAIN if the response is not ready
	opAwait
	opCancel
)

var lastRequest atomic.Uint64

// Exchange passes a request to [Config.Serve] and returns the response. It works only inside a
// world, on the harness's machine.
func Exchange(ctx context.Context, request []byte) []byte {
	id, buf := uintptr(lastRequest.Add(1)), make([]byte, 1024)
	for op := uintptr(opBegin); ; op = opAwait {
		n, _, errno := unix.Syscall6(exchangeCall, op, id,
			uintptr(unsafe.Pointer(unsafe.SliceData(request))), uintptr(len(request)), uintptr(unsafe.Pointer(&buf[0])), uintptr(len(buf)))
		switch {
		case errno == unix.EAGAIN:
			defer context.AfterFunc(ctx, func() { _, _, _ = unix.Syscall(exchangeCall, opCancel, id, 0) })()
		case errno == unix.EINTR:
		case errno != 0:
			return nil
		case int(n) <= len(buf):
			return buf[:n]
		default:
			buf = make([]byte, n)
		}
	}
}

// Append appends to a file without a stop, and leaves its time of modification. It is for the
// harness's machine.
func Append(f *os.File, b []byte) error {
	for len(b) > 0 {
		data := unix.Iovec{Base: &b[0], Len: uint64(len(b))}
		n, _, errno := unix.RawSyscall6(unix.SYS_PWRITEV2, f.Fd(), uintptr(unsafe.Pointer(&data)), 1, 0, 0, unix.RWF_APPEND)
		if errno != 0 {
			return errno
		}
		b = b[n:]
	}
	return nil
}

// request is a request of the harness that is being served.
type request struct {
	queue
	cancel   func()
	response []byte // nil until it is ready
}

func (t *thread) exchange() int64 {
	w, op, id := t.world, t.args[0], t.args[1]
	r := w.requests[id]
	switch {
	case !t.machine.Harness:
		return t.unsupported()
	case op == opBegin:
		r = w.begin(tracee.ReadAll[byte](t.Thread, t.args[2], t.int(3)))
		if w.requests[id], w.thread = r, t; r.response == nil {
			return failure(unix.EAGAIN)
		}
	case r == nil:
		return failure(unix.ESRCH)
	case op == opCancel:
		r.cancel()
		w.changed = true
		return 0
	case t.await(never, func() bool { return r.response != nil }, &r.queue) != 0:
		return t.restart(failure(unix.EINTR))
	}
	if len(r.response) <= t.int(5) {
		t.Store(t.args[4], r.response)
		delete(w.requests, id)
	}
	return int64(len(r.response))
}

// begin serves a request until it is done or blocks.
func (w *World) begin(content []byte) *request {
	ctx, cancel := context.WithCancel(w.Context())
	r := &request{cancel: cancel}
	w.resume(newTask(func() {
		defer cancel()
		r.response = w.Serve(ctx, content)
		r.notify(0)
	}))
	w.changed = true
	return r
}
