package terminal

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"rift/internal/base/sched"
)

// Live is a progress line. On a terminal it is updated in place; elsewhere it is printed
// periodically.
type Live struct {
	w      io.Writer
	redraw bool

	mu   sync.Mutex
	line func() string // returns "" if there is nothing to show

	stop func() // waits until the line is no longer updated
}

// drawEvery is how often a line is redrawn.
const drawEvery = 500 * time.Millisecond

// NewLive shows the result of line on w until End is called. If w cannot be redrawn, the line is
// printed at intervals of plain, or never if plain is 0.
func NewLive(w io.Writer, plain time.Duration, line func() string) *Live {
	l := &Live{w: w, redraw: CanRedraw(w), line: line}
	every := plain
	if l.redraw {
		every = drawEvery
	}
	l.stop = sched.Start(context.Background(), func(ctx context.Context) {
		for every > 0 && sched.Sleep(ctx, every) {
			l.show()
		}
	})
	return l
}

// show writes the line as it is now.
func (l *Live) show() {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch line := l.line(); {
	case line == "":
	case l.redraw:
		Redraw(l.w, line)
	default:
		fmt.Fprintln(l.w, line)
	}
}

// Change calls what while holding the lock that guards the line's state.
func (l *Live) Change(what func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	what()
}

// Print calls what, which may print above the line and change the line's state.
func (l *Live) Print(what func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.redraw {
		what()
		return
	}
	Clear(l.w)
	what()
	if line := l.line(); line != "" {
		Redraw(l.w, line)
	}
}

// End removes the line. It may be called once.
func (l *Live) End() {
	l.stop()
	if l.redraw {
		Clear(l.w)
	}
}
