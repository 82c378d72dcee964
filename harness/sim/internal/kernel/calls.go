//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// support is how far a system call behaves as on Linux.
type support int

const (
	unsupported support = iota // it ends the run with an error
	refused                    // it fails, as on a kernel or in a container that lacks it
	ignored                    // it succeeds, and has no effect
	partial                    // it behaves as on Linux, except as its note says
	full
)

// A call is a row of the table in table.go, which describes and serves some system calls.
type call struct {
	names      string // separated by spaces
	support    support
	note       string              // how they deviate from Linux, in Markdown
	handle     func(*thread) int64 // nil if they run without a stop
	waits      bool                // idle threads wait with them
	incidental bool                // see thread.incidental
}

// A section is a part of the table.
type section struct {
	title string
	calls []call
}

// direct returns calls that Linux executes without a stop. They must never wait for another thread,
// and must have the same result if all that came before was the same.
func direct(names string) call { return call{names: names, support: full} }

// simulate returns calls that a handler serves.
func simulate(names string, handle func(*thread) int64) call {
	return call{names: names, support: full, handle: handle}
}

// ignore returns calls that have no effect, and always the same result.
func ignore(names string, result int64, note string) call {
	return call{names: names, support: ignored, note: note, handle: func(*thread) int64 { return result }}
}

// refuse returns calls that programs can do without. [World.Refused] lists those that were tried.
func refuse(names string, errno unix.Errno) call {
	handle := func(t *thread) int64 { return t.refuse(callName(t.nr), errno) }
	return call{names: names, support: refused, note: "Fails with `" + unix.ErrnoName(errno) + "`.", handle: handle}
}

// omit is like refuse, for calls that the C library tries in every program and then does without.
func omit(names string) call {
	c := ignore(names, failure(unix.ENOSYS), "Fails with `ENOSYS`. The C library does without it, so it is not listed in errors.")
	c.support = refused
	return c
}

// reject returns calls that end the run, since an error might make the store fail through no fault
// of its own.
func reject(names string) call { return call{names: names, handle: (*thread).unsupported} }

// except notes how the calls deviate from Linux.
func (c call) except(note string) call {
	c.support, c.note = partial, note
	return c
}

// waiting marks the calls as those with which idle threads wait.
func (c call) waiting() call {
	c.waits = true
	return c
}

// asIncidental marks calls that stop only so that they do not depend on this machine.
func (c call) asIncidental() call {
	c.incidental = true
	return c
}

var (
	calls  [512]call         // by their numbers
	filter []unix.SockFilter // stops a thread at the calls that have a handler
)

// newer stands for the calls that were added to Linux after those of the table.
var newer call

func init() {
	newer = refuse("", unix.ENOSYS)
	rows := make(map[string]call)
	for _, s := range table() {
		for _, c := range s.calls {
			for name := range strings.FieldsSeq(c.names) {
				rows[name] = c
			}
		}
	}
	var unwatched []int
	for nr := range calls {
		c, ok := rows[callName(nr)]
		if !ok {
			c = newer
		}
		if calls[nr] = c; c.handle == nil {
			unwatched = append(unwatched, nr)
		}
	}
	filter = tracee.Filter(unwatched)
}

func callFor(nr int) call {
	switch {
	case nr == exchangeCall:
		return call{handle: (*thread).exchange}
	case uint(nr) >= uint(len(calls)):
		return newer
	}
	return calls[nr]
}

// perform serves another call as a part of the current one, and returns its result.
func (t *thread) perform(nr int, args ...uint64) int64 {
	defer func(nr int, args [6]uint64) { t.nr, t.args = nr, args }(t.nr, t.args)
	t.nr, t.args = nr, [6]uint64{}
	copy(t.args[:], args)
	if handle := calls[nr].handle; handle != nil {
		if result := handle(t); result != pass {
			return result
		}
	}
	return t.execute()
}

// refuse fails an optional call or feature, and notes that for [World.Refused].
func (t *thread) refuse(what string, errno unix.Errno) int64 {
	t.lack(&t.machine.lacks.Calls, what)
	if what = fmt.Sprintf("%s (%s)", what, t.process.program); !t.machine.Harness && !slices.Contains(t.world.refused, what) {
		t.world.refused = append(t.world.refused, what)
		if errno != 0 {
			t.world.RefusedWith[what] = errno.Error()
		}
	}
	return failure(errno)
}

func (t *thread) unsupported() int64 { return t.giveUp("the system call " + callName(t.nr)) }

// giveUp ends the run with an error that names what the thread has used.
func (t *thread) giveUp(what string) int64 {
	t.world.Fail(fmt.Errorf("%s uses %s, which is not simulated; configure it to do without that, or use `rift run`", t, what))
	return failure(unix.ENOSYS)
}
