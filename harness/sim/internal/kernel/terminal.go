//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// This file has the descriptors of pseudoterminals; see pty(7). To the real kernel, both sides are
// /dev/null. What a terminal does with its data is in discipline.go.

const terminalDir = "/dev/pts/"

// A terminal is a pseudoterminal.
type terminal struct {
	queue
	discipline
	machine         *Machine
	number          int
	masters, slaves int // that are open
	locked, used    bool
	size            unix.Winsize
	session, group  int // that it controls, and its foreground group; 0 if there is none
}

type (
	masterSide struct{ *terminal }
	slaveSide  struct{ *terminal }
)

// terminalAt returns the terminal whose slave has a path, or nil.
func (m *Machine) terminalAt(name string) *terminal {
	rest, ok := strings.CutPrefix(name, terminalDir)
	if n, err := strconv.Atoi(rest); ok && err == nil && uint(n) < uint(len(m.terminals)) && m.terminals[n].masters > 0 {
		return m.terminals[n]
	}
	return nil
}

// controllingTerminal returns that of the process, or nil.
func (p *Process) controllingTerminal() *terminal {
	if at := slices.IndexFunc(p.machine.terminals, func(y *terminal) bool { return y.session == p.session }); at >= 0 {
		return p.machine.terminals[at]
	}
	return nil
}

// openTerminal opens a side of a terminal, if a path names one.
func (t *thread) openTerminal(o opening, name string) (result int64, special bool) {
	m := t.machine
	y := m.terminalAt(name)
	switch name {
	case "/dev/ptmx":
		y = &terminal{discipline: discipline{settings: usualSettings}, machine: m, number: len(m.terminals), locked: true}
		m.terminals = append(m.terminals, y)
		return t.openSide(masterSide{y}, o.flags), true
	case "/dev/tty":
		if y = t.process.controllingTerminal(); y == nil {
			return failure(unix.ENXIO), true
		}
	}
	if y == nil {
		return 0, false
	}
	return t.openSlave(y, o.flags), true
}

func (t *thread) openSlave(y *terminal, flags uint64) int64 {
	if y.locked {
		return failure(unix.EIO)
	}
	if flags&unix.O_NOCTTY == 0 {
		y.control(t.process)
	}
	return t.openSide(slaveSide{y}, flags)
}

func (t *thread) openSide(side pipeEnd, flags uint64) int64 {
	fd := t.Inject(unix.SYS_OPEN, t.nullPath(), flags&(unix.O_ACCMODE|unix.O_CLOEXEC|unix.O_NONBLOCK))
	if fd >= 0 {
		side.reopen()
	}
	return t.attach(fd, side, flags)
}

// nullPath returns the address of the string "/dev/null" in the thread's memory.
func (t *thread) nullPath() uint64 {
	t.Store(tracee.Scratch, []byte("/dev/null\x00"))
	return tracee.Scratch
}

// redirectTerminal makes a stat of a slave's path describe the file that its descriptors have.
func (t *thread) redirectTerminal() {
	if c, ok := pathCalls[t.nr]; ok && len(t.machine.terminals) > 0 && t.machine.terminalAt(t.LoadString(t.args[c.places[0]])) != nil {
		t.args[c.places[0]] = t.nullPath()
	}
}

func (y *terminal) path() string { return fmt.Sprint(terminalDir, y.number) }

// control makes the terminal that of a process's session, and reports whether it is now.
func (y *terminal) control(p *Process) bool {
	if y.session == 0 && p.session == p.id && p.controllingTerminal() == nil {
		y.session, y.group = p.session, p.group
	}
	return y.session == p.session
}

// signal sends a signal to the foreground group.
func (y *terminal) signal(sig unix.Signal) {
	for _, p := range slices.Clone(y.machine.processes) {
		if p.group == y.group {
			p.Signal(sig)
		}
	}
}

// leaveTerminal frees the terminal of a session whose leader has exited.
func (p *Process) leaveTerminal() {
	if y := p.controllingTerminal(); y != nil && p.id == p.session {
		y.signal(unix.SIGHUP)
		y.session, y.group = 0, 0
	}
}

// asksForTerminal reports whether the current call is that of isatty(3), for another file.
func (t *thread) asksForTerminal() bool {
	if t.nr != unix.SYS_IOCTL || uint32(t.args[1]) != unix.TCGETS {
		return false
	}
	return !is[masterSide](t.object(0)) && !is[slaveSide](t.object(0))
}

// ioctl serves the requests of ioctl_tty(2) for both sides.
func (y *terminal) ioctl(t *thread) int64 {
	const settingsSize = 36 // of the kernel's termios, which has no speeds
	at, p := t.args[2], t.process
	defer y.notify(unix.POLLIN | unix.POLLOUT)
	switch request := uint32(t.args[1]); request {
	case unix.TCGETS:
		t.Store(at, tracee.Bytes([]unix.Termios{y.settings})[:settingsSize])
	case unix.TCGETS2:
		store(t, at, y.settings)
	case unix.TCSETS, unix.TCSETSW, unix.TCSETSF, unix.TCSETS2, unix.TCSETSW2, unix.TCSETSF2:
		if y.set(load[unix.Termios](t, at)); request == unix.TCSETSF || request == unix.TCSETSF2 {
			y.flush()
		}
	case unix.TCFLSH:
		if at != unix.TCOFLUSH && is[slaveSide](t.object(0)) {
			y.flush()
		}
	case unix.TCSBRK, unix.TCXONC: // output never waits
	case unix.TIOCOUTQ:
		store(t, at, int32(0))
	case unix.TIOCGWINSZ:
		store(t, at, y.size)
	case unix.TIOCSWINSZ:
		if size := load[unix.Winsize](t, at); size != y.size {
			y.size = size
			y.signal(unix.SIGWINCH)
		}
	case unix.TIOCGPTN:
		store(t, at, int32(y.number))
	case unix.TIOCSPTLCK:
		y.locked = load[int32](t, at) != 0
	case unix.TIOCGPTPEER:
		return t.openSlave(y, at)
	case unix.TIOCSCTTY:
		return failure(errnoUnless(y.control(p), unix.EPERM))
	case unix.TIOCGPGRP, unix.TIOCGSID, unix.TIOCSPGRP:
		switch {
		case y.session != p.session && is[slaveSide](t.object(0)):
			return failure(unix.ENOTTY)
		case request == unix.TIOCSPGRP:
			y.group = int(load[int32](t, at))
		case request == unix.TIOCGPGRP:
			store(t, at, int32(y.group))
		default:
			store(t, at, int32(y.session))
		}
	default:
		return t.refuse(fmt.Sprintf("the terminal's ioctl %#x", request), unix.ENOTTY)
	}
	return 0
}

func (y masterSide) reopen()     { y.masters++ }
func (y masterSide) unread() int { return y.output.size }

func (y masterSide) close() {
	if y.masters--; y.masters > 0 {
		return
	}
	for _, p := range slices.Clone(y.machine.processes) {
		if p.id == y.session {
			p.Signal(unix.SIGHUP)
		}
	}
	y.notify(unix.POLLIN | unix.POLLHUP)
}

func (y masterSide) events() (events uint32) {
	if y.output.size > 0 {
		events |= unix.POLLIN
	}
	if y.input.size < terminalRoom {
		events |= unix.POLLOUT
	}
	if y.used && y.slaves == 0 {
		events |= unix.POLLHUP
	}
	return events
}

func (y masterSide) read(limit int, _ bool) (message, unix.Errno) {
	switch {
	case y.output.size > 0:
		defer y.notify(unix.POLLOUT)
		return y.output.stream(limit, false), 0
	case y.used && y.slaves == 0:
		return message{}, unix.EIO
	}
	return message{}, unix.EAGAIN
}

func (y masterSide) room(int) (int, unix.Errno) {
	return terminalRoom - y.input.size, errnoUnless(y.input.size < terminalRoom, unix.EAGAIN)
}

func (y masterSide) write(m message) unix.Errno {
	for _, c := range m.data {
		if sig := y.receive(c); sig != 0 {
			y.signal(sig)
		}
	}
	y.notify(unix.POLLIN)
	return 0
}

func (y slaveSide) reopen()     { y.slaves, y.used = y.slaves+1, true }
func (y slaveSide) unread() int { return y.input.size }

func (y slaveSide) close() {
	if y.slaves--; y.slaves == 0 {
		y.notify(unix.POLLHUP)
	}
}

func (y slaveSide) events() (events uint32) {
	if y.masters == 0 {
		return unix.POLLIN | unix.POLLOUT | unix.POLLERR | unix.POLLHUP
	}
	if len(y.input.messages) > 0 {
		events |= unix.POLLIN
	}
	if y.output.size < terminalRoom {
		events |= unix.POLLOUT
	}
	return events
}

func (y slaveSide) read(limit int, _ bool) (message, unix.Errno) {
	if y.masters == 0 {
		return message{}, 0
	}
	m, errno := y.take(limit)
	if errno == 0 {
		y.notify(unix.POLLOUT)
	}
	return m, errno
}

func (y slaveSide) room(int) (int, unix.Errno) {
	if y.masters == 0 {
		return 0, unix.EIO
	}
	return terminalRoom - y.output.size, errnoUnless(y.output.size < terminalRoom, unix.EAGAIN)
}

func (y slaveSide) write(m message) unix.Errno {
	y.show(m.data...)
	y.notify(unix.POLLIN)
	return 0
}
