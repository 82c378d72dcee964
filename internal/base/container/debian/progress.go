package debian

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"rift/internal/base/cli/terminal"
	"rift/internal/base/sched"
)

// progress shows what is being done: in place on a terminal, and else a line now and then.
type progress struct {
	out   io.Writer
	what  string
	mu    sync.Mutex
	shown time.Time // when a line was last written
}

func newProgress(out io.Writer, what string) *progress {
	if out == nil {
		out = io.Discard
	}
	return &progress{out: out, what: what}
}

// show shows how far the work is, unless it has just done so.
func (p *progress) show(how string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	line, redraw := p.what+": "+how, terminal.CanRedraw(p.out)
	wait := terminal.PlainEvery
	if redraw {
		wait = 200 * time.Millisecond
	}
	if time.Since(p.shown) < wait {
		return
	}
	p.shown = time.Now()
	if redraw {
		terminal.Redraw(p.out, line)
	} else {
		fmt.Fprintln(p.out, line)
	}
}

// every shows how far the work is until the returned function is called.
func (p *progress) every(how func() string) (stop func()) {
	return sched.Start(context.Background(), func(ctx context.Context) {
		p.show(how())
		for sched.Sleep(ctx, time.Second) {
			p.show(how())
		}
	})
}

// end removes the line that was drawn in place.
func (p *progress) end() {
	if terminal.CanRedraw(p.out) {
		terminal.Clear(p.out)
	}
}
