package process

import (
	"cmp"
	"sync"
	"time"

	"rift/harness/history"
)

// A request that times out may be waiting for the store. But the program may also have dropped the
// store's response, and with it the evidence of a bug. So after a timeout, the input of the process
// is closed. A process that is waiting for the store does not notice. One that exits at once with
// the code 0, without any output, seems to have been waiting for its next request.
//
// That alone proves nothing: a program that reads its input concurrently may exit whenever the
// input ends. So the next request is a control. It goes to a new process, whose input is closed
// right behind it. If the store's response still comes back, the program finishes a request before
// it exits, and so it had finished the one that it left without a response.

const (
	// maxControls limits the controls of a run, since each uses up a process.
	maxControls = 50
	// A process has twice as long to exit as an idle one has needed, within these limits.
	minExitTime, maxExitTime = 20 * time.Millisecond, 600 * time.Millisecond
)

// silence finds out whether a program leaves requests without a response.
type silence struct {
	mu       sync.Mutex
	file     string        // where it is recorded
	exitTime time.Duration // what the last idle process has needed; 0 if none has exited
	suspects history.Silence
	due      bool // a control is wanted
	controls int
	proven   bool  // a control has got a response
	err      error // of writing the file
}

// reset starts over.
func (s *silence) reset(file string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.file, s.exitTime, s.suspects, s.due, s.controls, s.proven, s.err = file, 0, history.Silence{}, false, 0, false, nil
}

// noteExit records how long an idle process took to exit after its input was closed.
func (s *silence) noteExit(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.exitTime = max(took, 1)
}

// patience returns how long to wait for a process to exit if it may be idle.
func (s *silence) patience() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(max(2*cmp.Or(s.exitTime, maxExitTime), minExitTime), maxExitTime)
}

// suspect records a request whose process seemed to be waiting for the next one.
func (s *silence) suspect(function string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspects.Requests++
	s.suspects.Function, s.due = cmp.Or(s.suspects.Function, function), !s.proven
	s.save()
}

// takeControl reports whether the caller should make its request a control.
func (s *silence) takeControl() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.due || s.controls == maxControls {
		return false
	}
	s.due, s.controls = false, s.controls+1
	return true
}

// noteControl records whether a control has got the store's response. If it has only timed out or
// failed, it shows nothing, and another control follows.
func (s *silence) noteControl(served bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proven = s.proven || served
	s.due = !s.proven
	s.save()
}

// save writes what is proven at once, since a run may be checked without having ended. The lock
// must be held.
func (s *silence) save() {
	if s.proven {
		s.err = history.WriteJSON(s.file, s.suspects)
	}
}

// failure returns the error of writing the file, if any.
func (s *silence) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}
