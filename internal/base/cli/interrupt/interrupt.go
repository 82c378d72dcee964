// Package interrupt makes a program exit soon after Ctrl-C or SIGTERM, whatever it is doing.
//
// [Program.Run] cancels the program's context at the first signal. If the program has not returned
// after [Grace], Run exits the process, so code that ignores its context cannot delay that. Code
// that has work to finish after a signal asks for more time with [Allow].
package interrupt

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Time limits after a signal.
const (
	// Grace is the limit while no call of [Allow] is in effect.
	Grace = 2 * time.Second
	// SaveTime is for saving and checking the results so far.
	SaveTime = 10 * time.Second
	// CleanupTime is for healing faults and removing nodes, or for a child process that does so.
	CleanupTime = 3 * time.Minute
)

// A signal that follows the first within this time is a duplicate. The command timeout, for
// example, signals its child and then the whole process group.
const duplicateWithin = 250 * time.Millisecond

// A Program describes how a process responds to signals.
type Program struct {
	Name    string      // begins the message about a forced exit
	Signals []os.Signal // that stop it, unless it was started with them ignored, as by nohup
	Forced  int         // the exit code if it does not stop in time
	// Stopping, if not nil, is called at the first signal with the time limit that applies then.
	Stopping func(limit time.Duration)
}

// Run calls main, and exits with the code that it returns. The first signal cancels main's context,
// and a second one exits immediately. After a signal, Run also kills the descendants in the
// process's own group. Those in other groups must watch their parent, or are meant to outlive it.
func (p Program) Run(main func(context.Context) int) {
	signals := make(chan os.Signal, 2)
	for _, s := range p.Signals {
		if !signal.Ignored(s) { // a handler would also end the ignoring in the processes that it starts
			signal.Notify(signals, s)
		}
	}
	l := newLimits(Grace)
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), limitsKey{}, l))
	defer cancel()
	exit := make(chan int)
	go func() {
		select {
		case code := <-exit:
			os.Exit(code)
		case <-signals:
		}
		children := descendants() // now, since cancelling may kill a child and orphan its children
		cancel()
		code := p.await(l, signals, exit)
		for _, child := range append(children, descendants()...) {
			_ = child.Kill() // most have exited
		}
		os.Exit(code)
	}()
	exit <- main(ctx)
	select {} // until the goroutine exits the process
}

// await waits for a program that has received a signal, and returns its exit code.
func (p Program) await(l *limits, signals <-chan os.Signal, exit <-chan int) int {
	began := time.Now()
	if p.Stopping != nil {
		go p.Stopping(l.current()) // it may block on a full pipe
	}
	for expired := l.expired(CleanupTime + SaveTime); ; {
		select {
		case code := <-exit:
			return code
		case s := <-signals:
			if time.Since(began) > duplicateWithin {
				return 128 + int(s.(syscall.Signal)) // as a shell reports death by a signal
			}
		case <-expired:
			p.reportForced(time.Since(began))
			return p.Forced
		}
	}
}

// reportForced prints that the program has not stopped within some time.
func (p Program) reportForced(waited time.Duration) {
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		fmt.Fprintf(os.Stderr, "\n%s: interrupted; exiting without finishing after %s\n", p.Name, waited.Round(time.Second))
	}()
	select {
	case <-printed:
	case <-time.After(time.Second): // nobody reads standard error
	}
}
