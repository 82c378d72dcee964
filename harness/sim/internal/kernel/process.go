//go:build linux && amd64

package kernel

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A Process is a process on a machine.
type Process struct {
	Status unix.WaitStatus // valid when Done is closed
	OnExit func()          // may be nil

	machine *Machine
	id      int
	program string // the name of its file
	threads []*thread
	done    chan struct{}
	stopped bool    // by SIGSTOP
	lender  *thread // waits in vfork until this process exits or replaces its program

	family
	inherited
	mapped   mappedFiles
	text     *text
	visitor  bool // it runs beside the node's program, such as an admin command
	monitor  monitor
	spin     spin
	halted   bool // its only thread computes without end
	offering offering
	async    asyncIO
	shared   []tracee.Mapping // its shared memory; nil if that must be read again
	used     time.Duration    // processor time
	timers   processTimers
	alarm    *timer
	interval time.Duration // of the alarm
	undoes   bool          // it has used SEM_UNDO
	started  time.Duration // in the world's time

	turns, oldTurns uint64 // see debugger.Position: all so far, and those of its earlier programs
}

// inherited is what a child gets from its parent.
type inherited struct {
	fds map[int]descriptor
	credentials
	umask  uint32
	limits limits
}

// Command describes a program to start.
type Command struct {
	Path, Dir string
	Args, Env []string
	UID, GID  uint32
	Output    io.Writer // its standard output and standard error
	Untested  bool      // it is not under test, so its code is neither watched nor held
}

// Start starts a program in a new session. It runs once the caller blocks.
func (m *Machine) Start(c Command) (*Process, error) {
	var traced *tracee.Thread
	err := m.enterIPC()
	if err != nil {
		return nil, err
	}
	m.powerOn()
	m.visitProgram(c.Path, c.Dir)
	m.withNextID(func(id int) bool {
		traced, err = tracee.Start(tracee.Command{Root: m.root, Path: c.Path, Dir: c.Dir, Args: c.Args, Env: c.Env}, id)
		return err == nil
	})
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", c.Path, err)
	}
	p := m.newProcess(traced.ID, inherited{fds: make(map[int]descriptor), credentials: credentialsOf(c.UID, c.GID), umask: umask, limits: firstLimits()})
	p.visitor = c.Untested || len(m.processes) > 1
	p.limitFiles()
	out := &file{object: &output{world: m.world, to: c.Output}}
	p.install(1, out, 0)
	p.install(2, out, 0)
	if t := p.newThread(traced); m.Harness {
		t.prepare(slices.Concat(tracee.Appends, filter))
	} else {
		t.prepare(filter)
	}
	return p, nil
}

func (m *Machine) newProcess(id int, from inherited) *Process {
	p := &Process{machine: m, id: id, done: make(chan struct{}), inherited: from, started: m.world.now}
	p.group, p.session = id, id
	m.processes = append(m.processes, p)
	m.listProcess(id)
	return p
}

func (p *Process) newThread(traced *tracee.Thread) *thread {
	t := &thread{Thread: traced, world: p.machine.world, machine: p.machine, process: p, signaled: true}
	t.task = newTask(t.run)
	p.threads = append(p.threads, t)
	t.introduce()
	t.wake()
	return t
}

// introduce tells the journal whose thread this is.
func (t *thread) introduce() {
	if !t.machine.Harness {
		t.world.journal.Thread(t.ID, t.process.program+" on "+t.machine.Name)
	}
}

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

func (p *Process) requeue() {
	for _, t := range p.threads {
		t.requeue()
	}
}

// prepare prepares a program that is about to execute its first instruction.
func (t *thread) prepare(filter []unix.SockFilter) {
	p := t.process
	p.oldTurns = p.turns
	p.endAsyncIO()
	p.timers.deleteAll()
	p.savedUID, p.savedGID, p.keepsCapabilities = p.uid, p.gid, false
	s := tracee.Setup{Pages: t.world.Pages, User: [2]uint64{uint64(p.uid), uint64(p.gid)}, Privilege: p.privilege(), Filter: filter}
	s.Features = t.world.Processor.CPUID(1, 0).D
	_, _ = t.machine.entropy.Read(s.Random[:]) // it never fails
	t.Prepare(s)
	program, _ := os.Readlink(t.Proc("exe")) // only for messages
	p.program, p.shared, p.monitor, p.offering, t.clearID = path.Base(program), nil, monitor{}, offering{}, 0
	p.mapped, p.text = newMappedFiles(), newText()
	for _, m := range t.Mappings() {
		if m.Mode == "r-xp" && m.Inode != 0 && m.Path != t.machine.root+t.world.Pages {
			p.monitor.exists = t.setTraps(m.Path, m).Go || p.monitor.exists
		}
	}
	t.introduce()
}

// clone serves clone, fork and vfork.
func (t *thread) clone() int64 {
	flags, stack, p := t.args[0], t.args[1], t.process
	switch t.nr {
	case unix.SYS_FORK:
		flags, stack = uint64(unix.SIGCHLD), 0
	case unix.SYS_VFORK:
		flags, stack = unix.CLONE_VM|unix.CLONE_VFORK|uint64(unix.SIGCHLD), 0
	}
	const namespaces = unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS
	if flags&(namespaces|unix.CLONE_UNTRACED|unix.CLONE_PIDFD|unix.CLONE_PARENT) != 0 {
		if flags&unix.CLONE_PIDFD != 0 { // every Go program tries it before it starts another
			return failure(unix.EINVAL)
		}
		return t.refuse(fmt.Sprintf("clone with the flags %#x", flags), unix.EPERM)
	}
	if (flags&unix.CLONE_FILES != 0) != (flags&unix.CLONE_THREAD != 0) {
		return t.refuse("clone with only one of CLONE_FILES and CLONE_THREAD", unix.EINVAL)
	}
	var traced *tracee.Thread
	t.machine.withNextID(func(id int) bool {
		traced = t.Clone(flags, stack, id)
		return traced != nil
	})
	if traced == nil {
		return finished
	}
	if flags&unix.CLONE_THREAD == 0 {
		p = p.fork(traced.ID, flags&unix.CLONE_VM != 0)
	}
	child := p.newThread(traced)
	t.noteClone(flags)
	if flags&unix.CLONE_CHILD_CLEARTID != 0 {
		child.clearID = t.args[3]
	}
	if flags&unix.CLONE_VFORK != 0 {
		for p.lender = t; p.lender != nil && !t.dead; {
			t.block()
		}
	}
	return finished
}

func (p *Process) fork(id int, sharesMemory bool) *Process {
	p.machine.world.work += forkWork
	child := p.machine.newProcess(id, p.inherited)
	child.parent, child.program, child.fds, child.mapped = p, p.program, maps.Clone(p.fds), p.mapped.clone()
	child.group, child.session, p.children = p.group, p.session, append(p.children, child)
	if child.text, child.visitor = p.text, p.visitor; !sharesMemory {
		child.text = p.text.clone()
	}
	for _, d := range child.fds {
		d.refs++
	}
	return child
}

// repay wakes the thread that has lent its memory with vfork.
func (p *Process) repay() {
	if t := p.lender; t != nil {
		p.lender = nil
		t.wake()
	}
}

// exec serves execve.
func (t *thread) exec() int64 {
	if !t.Exec() {
		return finished
	}
	p := t.process
	for _, other := range slices.Clone(p.threads) {
		if other != t {
			other.die()
		}
	}
	for _, fd := range p.descriptors() {
		if p.fds[fd].closeOnExec {
			p.forget(fd)
		}
	}
	t.machine.reportCloses()
	p.repay()
	p.executed = true
	t.prepare(nil)
	return finished
}

// die notes that a thread is gone, and makes its coroutine return.
func (t *thread) die() {
	t.dead, t.process.threads = true, remove(t.process.threads, t)
	t.requeue()
	t.leaveFutex()
	t.abandonFutexes()
	if t.world.current != t.task {
		t.world.resumeSoon(t.task)
	}
}

// exitThread serves exit.
func (t *thread) exitThread() int64 {
	p := t.process
	switch {
	case len(p.threads) == 1:
		return t.exit()
	case t.ID == p.id: // the kernel would not report it before the others, so it just never runs again
		store(t, t.clearID, uint32(0))
	default:
		t.Exit(unix.SYS_EXIT)
		tracee.Wait(t.ID)
	}
	t.die()
	if t.clearID != 0 {
		t.world.wakeFutex(futexKey{process: p, offset: t.clearID}, 1, anyWaiter)
	}
	return finished
}

// exit serves exit_group.
func (t *thread) exit() int64 {
	t.Exit(unix.SYS_EXIT_GROUP)
	t.process.reap(tracee.Stop{})
	return finished
}

// Kill kills the process, unless it has exited.
func (p *Process) Kill() {
	if len(p.threads) > 0 {
		_ = unix.Kill(p.id, unix.SIGKILL) // it exists until it is reaped
		p.reap(tracee.Stop{})
	}
}

// reap waits until the kernel has removed a dying process. One of its threads may have been
// reported already.
func (p *Process) reap(seen tracee.Stop) {
	await := func(id int) tracee.Stop {
		for s := seen; ; s = tracee.Wait(id) {
			if s.ID == id && s.Event == tracee.Exited {
				return s
			}
		}
	}
	for _, t := range slices.Clone(p.threads) {
		if t.ID != p.id {
			await(t.ID)
		}
		t.die()
	}
	p.Status = await(p.id).Status
	m := p.machine
	m.processes, m.world.changed = remove(m.processes, p), true
	m.unlistProcess(p.id)
	close(p.done)
	m.world.cancel(p.alarm)
	p.timers.deleteAll()
	p.endAsyncIO()
	for _, fd := range p.descriptors() {
		p.forget(fd)
	}
	m.reportCloses()
	p.repay()
	p.leaveTerminal()
	p.leaveFamily()
	if p.OnExit != nil {
		p.OnExit()
	}
}
