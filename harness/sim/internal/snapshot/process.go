//go:build linux && amd64

package snapshot

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// A Process is a process of a program. It must not share its memory with another.
type Process struct {
	ID      int
	Threads []Thread
	IPC     *IPC // of its machine
}

// A Thread is one of its threads.
type Thread struct {
	*tracee.Thread
	ClearID uint64 // see set_tid_address(2)
}

// A process is saved as a template: a fork that never runs, and that each restore forks again.
type process struct {
	Process
	template    int
	threads     []*tracee.State
	descriptors []descriptor
	directory   *description // nil if the template keeps it
	memory      memory
}

func (s *snapshot) saveProcess(of Process) *process {
	p, first := &process{Process: of}, of.Threads[0]
	if first.ID != of.ID {
		tracee.Failf("the first thread of process %d has exited before the others", of.ID)
	}
	p.descriptors = s.descriptors.save(p.ID, numbers(first.Proc("fd")))
	var st unix.Stat_t
	if cwd := first.Proc("cwd"); inode.Stat(cwd, &st) == nil && s.files.byID[idOf(&st)] != nil {
		p.directory = s.descriptors.add(idOf(&st), readLink(cwd), unix.O_PATH)
	}
	var template *tracee.Remote
	for _, t := range of.Threads {
		state, r := t.Suspend(t.ClearID)
		if p.threads = append(p.threads, state); t == first {
			p.memory.inspect(r, s.store)
			p.memory.advise(r, false)
			template = r.Fork(tracee.FreeID(s.TemplateID))
			p.memory.advise(r, true)
		}
		r.Resume(state)
	}
	p.template = template.ID
	p.dropFiles(template)
	p.memory.saveShared(template, s, p.IPC)
	return p
}

// dropFiles closes the template's files that a restore opens again. Their numbers stay in use.
func (p *process) dropFiles(template *tracee.Remote) {
	filler := template.Call(unix.SYS_EVENTFD2, 0, 0)
	for _, d := range p.descriptors {
		if d.reopens != nil {
			template.Call(unix.SYS_DUP2, filler, uint64(d.number))
		}
	}
	template.Call(unix.SYS_CLOSE, filler)
}

// spawn creates the process and its threads with their old IDs.
func (p *process) spawn() (threads []*tracee.Remote) {
	for _, t := range p.threads {
		if len(threads) == 0 {
			threads = append(threads, tracee.Control(p.template).Fork(t.ID))
		} else {
			threads = append(threads, threads[0].NewThread(t.ID, t.ClearID))
		}
	}
	return threads
}

// restore gives the new threads of the process their files, memory and state. segments holds the
// new ID of each System V segment.
func (p *process) restore(threads []*tracee.Remote, segments map[uint64]uint64) {
	r := threads[0]
	var fds []int
	var uses []func(fd uint64)
	pass := func(d *description, use func(fd uint64)) { fds, uses = append(fds, d.reopened), append(uses, use) }
	for _, d := range p.descriptors {
		if d.reopens == nil {
			d.rewind(p.template)
		} else {
			pass(d.reopens, func(fd uint64) { r.Call(unix.SYS_DUP3, fd, uint64(d.number), uint64(d.dupFlags())) })
		}
	}
	if p.directory != nil {
		pass(p.directory, func(fd uint64) { r.Call(unix.SYS_FCHDIR, fd) })
	}
	p.memory.restore(r, segments, pass)
	r.Receive(fds, func(i int, fd uint64) { uses[i](fd) })
	for _, d := range p.descriptors { // last, since any close of the file would release them
		for _, l := range d.locks {
			tracee.Write(&r.Thread, tracee.Scratch, l.Flock_t)
			r.Call(unix.SYS_FCNTL, uint64(d.number), unix.F_SETLK, tracee.Scratch)
		}
	}
	r.QueueShared(p.threads[0])
	for i, t := range slices.Backward(threads) {
		t.Become(p.threads[i], p.ID)
		t.Resume(p.threads[i])
	}
}
