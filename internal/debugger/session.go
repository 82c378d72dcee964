package debugger

import (
	"cmp"
	"context"
	"errors"
	"iter"
)

// A Replay runs the run once, from its start or from a snapshot before some turn, and calls ask at
// each of its pauses. It returns an error unless it has reached the end, and was the same as the
// run.
type Replay func(ctx context.Context, from uint64, ask func(Pause) Order) error

// A Session is a position in a run, with the breakpoints and watchpoints that apply when it moves.
type Session struct {
	Pause   // where it stands
	Breaks  []uint64
	Watches []Span
	// Partial means that the last move backwards has skipped the end of a very long turn.
	Partial bool

	target Target
	replay func(from uint64, ask func(Pause) Order) error
	passed uint64 // the last turn before the replay began
	order  Order
	next   func() (Pause, bool)
	stop   func()
	err    error // of the replay, once it has returned
}

// Open runs a replay to the first position of a target. Finish or Close must be called.
func Open(ctx context.Context, t Target, replay Replay) (*Session, error) {
	s := &Session{target: t, stop: func() {}}
	s.replay = func(from uint64, ask func(Pause) Order) error { return replay(ctx, from, ask) }
	if err := s.seek(t.At); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close abandons the replay.
func (s *Session) Close() { s.stop() }

// Finish lets the replay run to its end, and returns its error.
func (s *Session) Finish() error {
	s.order = Order{Do: Leave}
	s.next()
	return s.err
}

// restart gives an order to a new replay, which begins before some turn.
func (s *Session) restart(from uint64, first Order) (Pause, error) {
	s.stop()
	s.next, s.stop = iter.Pull(func(yield func(Pause) bool) {
		s.err = s.replay(from, func(p Pause) Order {
			switch {
			case p.Reason == Begun:
				s.passed = p.At.Turn
				return first
			case yield(p):
				return s.order
			}
			return Order{Do: Abandon}
		})
	})
	return s.give(first)
}

// give gives an order to the replay, and returns its next pause.
func (s *Session) give(o Order) (Pause, error) {
	s.order = o
	p, ok := s.next()
	if !ok {
		return p, cmp.Or(s.err, errors.New("the replay ended too early"))
	}
	return p, nil
}

// seek goes to a position with a new replay.
func (s *Session) seek(to Position) (err error) {
	if s.Pause, err = s.restart(to.Turn, Order{Do: Seek, To: to}); err == nil && s.Reason != Arrived {
		return errors.New("the replay differs from the run: its process ended too early")
	}
	return err
}

// Read returns as much of some memory as is mapped.
func (s *Session) Read(memory Span) ([]byte, error) {
	p, err := s.give(Order{Do: Read, Memory: memory})
	return p.Data, err
}

// Forward executes one instruction of a thread or, if that is 0, continues to the next breakpoint,
// change of a watched value, or crash. At the end of the process it stays at its last position.
func (s *Session) Forward(thread int) (err error) {
	o := Order{Do: Continue, Breaks: s.Breaks, Watches: s.Watches}
	if thread != 0 {
		o = Order{Do: Step, Thread: thread}
	}
	switch s.Pause, err = s.give(o); {
	case err == nil && s.Reason == Overshot:
		return cmp.Or(s.seek(Position{Turn: s.At.Turn}), s.exactly(o))
	case err == nil && s.Reason == Ended:
		err = s.seek(s.At)
		s.Reason = Ended
	}
	return err
}

func (s *Session) exactly(o Order) (err error) {
	s.Pause, err = s.give(o)
	return err
}

// Backward goes back by one instruction of a thread or, if that is 0, to the last breakpoint, or to
// just before the last change of a watched value. It stops at the start of the program.
func (s *Session) Backward(thread int) error {
	o := Order{Do: Search, To: s.At, Thread: thread}
	if thread == 0 {
		o.Breaks, o.Watches = s.Breaks, s.Watches
	}
	found, err := s.search(o)
	if err != nil {
		return err
	}
	to, reason := Position{Turn: found.Turn, Moves: []Move{{Steps: found.Steps}}}, Arrived
	switch {
	case found.Turn == 0:
		to, reason = Position{Turn: s.target.FirstTurn}, Earliest
	case found.Watch != 0:
		reason = Watchpoint
	case found.Breakpoint:
		reason = Breakpoint
	}
	err = s.seek(to)
	s.Reason, s.Watch = reason, found.Watch
	return err
}

// search returns the last instruction before a position that an order looks for. A replay steps
// only through its last turn, so it takes another to look into an earlier one.
func (s *Session) search(o Order) (Finding, error) {
	var write Finding // by the system call at the end of the turn that is searched
	s.Partial = false
	for from := o.To.Turn; ; {
		p, err := s.restart(from, o)
		found := p.Found
		if s.Partial = s.Partial || found.Partial; write.ByCall {
			found.Turn, found.Steps, found.Watch = write.Turn, max(1, found.Executed-1), write.Watch
		}
		switch {
		case err == nil && found.Turn == 0 && s.passed > 0: // it may be before the snapshot
			from, o.To = s.passed, Position{Turn: s.passed + 1}
		case err != nil || found.Turn == 0 || found.Steps > 0:
			return found, err
		default:
			from, write, o.To = found.Turn, found, Position{Turn: found.Turn, Moves: ToEnd}
		}
	}
}
