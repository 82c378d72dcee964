//go:build linux && (amd64 || arm64)

package vdso

import (
	"fmt"
	"time"
)

// Watch reads the clocks of one process repeatedly, for diagrams. It never stops the process, with
// or without a shim, and each call takes a few microseconds. To prove a skew, use Process.Read,
// which asks the process itself.
type Watch struct {
	p   *Process
	img image
}

// NewWatch returns a Watch for a process. The errors are those of Attach.
func NewWatch(pid int) (*Watch, error) {
	p, img, err := open(pid)
	if err != nil {
		return nil, fmt.Errorf("watch the clocks of process %d: %w", pid, err)
	}
	return &Watch{p, img}, nil
}

// Look returns the current state of the clocks. The error is ErrGone if the process has exited or
// called exec.
func (w *Watch) Look() (View, error) {
	v, err := w.look()
	if err != nil {
		return View{}, fmt.Errorf("read the clocks of process %d: %w", w.p.pid, err)
	}
	return v, nil
}

func (w *Watch) look() (View, error) {
	patched := make([]byte, jumpSize)
	if err := peek(w.p.mem, w.img.entry[0], patched); err != nil {
		return View{}, err
	}
	if w.img.shimBase(patched) != w.p.shim.base { // the shim has come or gone since the last call
		var img image
		if err := w.p.find(&img); err != nil {
			return View{}, err
		}
	}
	var b block
	if w.p.shim.base != 0 {
		var err error
		if _, b, err = w.p.blocks(); err != nil {
			return View{}, err
		}
	}
	now, err := hostClocks()
	return b.view(now), err
}

// Close releases the process.
func (w *Watch) Close() error { return w.p.Close() }

// view returns the state of the clocks according to a block, when the host's clocks are at now.
func (b block) view(now [timelines]int64) View {
	v := View{At: time.Duration(now[monotonic]), Wall: b[wall].course(now[wall]), Monotonic: b[monotonic].course(now[monotonic])}
	if start := b[monotonic].Start; start <= now[monotonic] {
		v.Changed = time.Duration(start)
	}
	return v
}

func (t timeline) course(now int64) Course {
	l := t.lineAt(now)
	c := Course{Offset: time.Duration(l.Skew), Rate: 1 + float64(l.Excess)/(1<<32)}
	if t.HalfPeriod != 0 && now >= t.Start {
		c.Swing = time.Duration(t.Amplitude)
	}
	return c
}
