//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// To the real kernel, every process is a child of the tracer, since a process that is restored from
// a snapshot can have no other parent. This file simulates parents, groups and sessions.

// family is the place of a process among the others.
type family struct {
	parent         *Process   // nil if it is an orphan, or the first of its session
	children       []*Process // including the zombies
	group, session int
	executed       bool // it has replaced the program of its parent
	changed        bool // it has stopped or continued, and no wait has reported that

	exits       queue             // of its children
	childSignal tracee.SignalInfo // describes the pending SIGCHLD
	deathSignal unix.Signal       // it gets that when its parent exits
	adopts      bool              // it is a subreaper; see prctl(2)
}

// tracerID is the parent of orphans, and the real sender of every SIGCHLD for a child.
const tracerID = 1

func (p *Process) parentID() int {
	if p.parent == nil {
		return tracerID
	}
	return p.parent.id
}

func (p *Process) zombie() bool { return len(p.threads) == 0 }

// find returns the first process or zombie of the machine that matches, or nil.
func (m *Machine) find(matches func(*Process) bool) *Process {
	for _, p := range m.processes {
		if matches(p) {
			return p
		}
		if at := slices.IndexFunc(p.children, matches); at >= 0 {
			return p.children[at]
		}
	}
	return nil
}

// uses reports whether a thread, a zombie, a group or a session of the machine has an ID.
func (m *Machine) uses(id int) bool {
	return m.thread(id) != nil || m.find(func(p *Process) bool { return p.id == id || p.group == id || p.session == id }) != nil
}

// named returns the process that an argument names, or nil. 0 stands for the caller.
func (t *thread) named(id int) *Process {
	if id == 0 {
		return t.process
	}
	return t.machine.find(func(p *Process) bool { return p.id == id })
}

func (t *thread) getppid() int64 { return int64(t.process.parentID()) }

// getGroup serves getpgrp, getpgid and getsid.
func (t *thread) getGroup() int64 {
	switch p := t.named(t.int(0)); {
	case t.nr == unix.SYS_GETPGRP:
		return int64(t.process.group)
	case p == nil:
		return failure(unix.ESRCH)
	case t.nr == unix.SYS_GETSID:
		return int64(p.session)
	default:
		return int64(p.group)
	}
}

func (t *thread) setsid() int64 {
	p := t.process
	if t.machine.find(func(other *Process) bool { return other.group == p.id }) != nil {
		return failure(unix.EPERM)
	}
	p.group, p.session = p.id, p.id
	return int64(p.id)
}

func (t *thread) setpgid() int64 {
	p, group := t.named(t.int(0)), t.int(1)
	if group == 0 && p != nil {
		group = p.id
	}
	inGroup := func(other *Process) bool { return other.group == group && other.session == p.session }
	switch {
	case group < 0:
		return failure(unix.EINVAL)
	case p == nil || p != t.process && p.parent != t.process:
		return failure(unix.ESRCH)
	case p.session != t.process.session:
		return failure(unix.EPERM)
	case p != t.process && p.executed:
		return failure(unix.EACCES)
	case p.session == p.id, group != p.id && t.machine.find(inGroup) == nil:
		return failure(unix.EPERM)
	}
	p.group = group
	return 0
}

// KillSession kills the process and its descendants, except for those that have left its session.
func (p *Process) KillSession() {
	for _, other := range slices.Clone(p.machine.processes) {
		if other.session == p.id {
			other.Kill()
		}
	}
}

// leaveFamily reports the exit of a process to its parent, and passes its children to its nearest
// subreaper.
func (p *Process) leaveFamily() {
	heir := p.parent
	if heir != nil {
		heir.noteExit(p)
	}
	for heir != nil && !heir.adopts {
		heir = heir.parent
	}
	children := p.children
	p.children = nil
	for _, child := range children {
		if child.parent = heir; heir != nil {
			if heir.children = append(heir.children, child); child.zombie() {
				heir.noteExit(child)
			}
		}
		if child.deathSignal != 0 {
			child.Signal(child.deathSignal)
		}
	}
}

// noteExit reports the exit of a child to the process.
func (p *Process) noteExit(child *Process) {
	if p.zombie() {
		return
	}
	t := p.threads[0]
	if ignored, _ := t.Actions(); ignored&bit(unix.SIGCHLD) != 0 {
		p.children = remove(p.children, child)
	} else if t.Pending()&bit(unix.SIGCHLD) == 0 {
		p.childSignal = child.changeInfo(child.Status)
		_ = unix.Kill(p.id, unix.SIGCHLD) // it exists
	}
	p.noteSignal()
	p.exits.notify(0)
}

// noteStop reports to its parent that the process has stopped or continued.
func (p *Process) noteStop() {
	if p.changed = true; p.parent != nil {
		p.parent.exits.notify(0)
	}
}

// waitStatus returns the latest change of the process, with the option that a wait needs for it.
// That is 0 if it has none to report.
func (p *Process) waitStatus() (status unix.WaitStatus, option uint64) {
	const stopped, continued = 0x7f, 0xffff
	switch {
	case p.zombie():
		return p.Status, unix.WEXITED
	case !p.changed:
		return 0, 0
	case p.stopped:
		return unix.WaitStatus(unix.SIGSTOP)<<8 | stopped, unix.WSTOPPED
	}
	return continued, unix.WCONTINUED
}

// changeInfo describes a change of the process, as SIGCHLD and waitid do.
func (p *Process) changeInfo(s unix.WaitStatus) tracee.SignalInfo {
	const exited, killed, stopped, continued = 1, 2, 5, 6
	info := tracee.SignalInfo{Signal: int32(unix.SIGCHLD), Code: exited, PID: int32(p.id), Status: int32(s.ExitStatus())}
	switch {
	case s.Continued():
		info.Code, info.Status = continued, int32(unix.SIGCONT)
	case s.Stopped():
		info.Code, info.Status = stopped, int32(unix.SIGSTOP)
	case s.Signaled():
		info.Code, info.Status = killed, int32(s.Signal())
	}
	return info
}

// describeSignal returns a signal as the process should see it.
func (p *Process) describeSignal(real tracee.SignalInfo) tracee.SignalInfo {
	if real.Signal == int32(unix.SIGCHLD) && real.PID == tracerID {
		return p.childSignal
	}
	if timer := p.timers.find(real.PID); timer != nil && real.Code == fromTimer {
		real.UID = timer.missed
	}
	return real
}

// awaitChild waits for a change of a child, and returns both. The child is selected as by wait4. It
// is nil if the call must return result instead.
func (t *thread) awaitChild(id int, options uint64) (child *Process, status unix.WaitStatus, result int64) {
	p, deadline := t.process, never
	if options&unix.WNOHANG != 0 {
		deadline = t.world.now
	}
	selected := func(c *Process) bool {
		return id == -1 || c.id == id || c.group == -id || id == 0 && c.group == p.group
	}
	changed := func(c *Process) bool {
		_, option := c.waitStatus()
		return selected(c) && options&option != 0
	}
	done := func() bool {
		if slices.ContainsFunc(p.children, (*Process).zombie) && t.dropsZombies() {
			p.children = slices.DeleteFunc(p.children, (*Process).zombie)
		}
		if at := slices.IndexFunc(p.children, changed); at >= 0 {
			child = p.children[at]
		} else if !slices.ContainsFunc(p.children, selected) {
			result = failure(unix.ECHILD)
		}
		return child != nil || result != 0
	}
	if t.await(deadline, done, &p.exits) == unix.EINTR {
		return nil, 0, t.restart(tracee.RestartIfAllowed)
	}
	if child == nil {
		return nil, 0, result
	}
	if status, _ = child.waitStatus(); options&unix.WNOWAIT == 0 {
		if child.changed = false; child.zombie() {
			p.children = remove(p.children, child)
		}
	}
	return child, status, 0
}

// dropsZombies reports whether the thread's process has set SA_NOCLDWAIT.
func (t *thread) dropsZombies() bool {
	const noChildWait = 2
	t.Inject(unix.SYS_RT_SIGACTION, uint64(unix.SIGCHLD), 0, tracee.Scratch, 8)
	return load[action](t, tracee.Scratch).flags&noChildWait != 0
}

// waitOptions are those that both wait4 and waitid allow.
const waitOptions = unix.WNOHANG | unix.WUNTRACED | unix.WCONTINUED | unix.WNOTHREAD | unix.WALL | unix.WCLONE

func (t *thread) wait4() int64 {
	a, options := t.args, uint64(uint32(t.args[2]))
	if options&^waitOptions != 0 {
		return failure(unix.EINVAL)
	}
	store(t, a[3], unix.Rusage{})
	child, status, result := t.awaitChild(t.int(0), options|unix.WEXITED)
	if child == nil {
		return result
	}
	store(t, a[1], status)
	return int64(child.id)
}

func (t *thread) waitid() int64 {
	a, id, options := t.args, t.int(1), uint64(uint32(t.args[3]))
	switch kind := t.int(0); {
	case options&^(waitOptions|unix.WEXITED|unix.WNOWAIT) != 0 || options&(unix.WEXITED|unix.WSTOPPED|unix.WCONTINUED) == 0:
		return failure(unix.EINVAL)
	case kind == unix.P_ALL:
		id = -1
	case kind == unix.P_PGID && id >= 0:
		id = -id
	case kind != unix.P_PID || id <= 0:
		return failure(unix.EINVAL)
	}
	store(t, a[4], unix.Rusage{})
	var info tracee.SignalInfo
	child, status, result := t.awaitChild(id, options)
	if child != nil {
		info = child.changeInfo(status)
	}
	store(t, a[2], info)
	return result
}
