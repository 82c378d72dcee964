//go:build linux && amd64

package kernel

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/clock"
	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/snapshot"
	"rift/internal/debugger"
	"rift/internal/wire"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// A Machine has addresses, a root directory, clocks and processes.
type Machine struct {
	MachineConfig
	Clock clock.Clock

	world     *World
	number    int
	files     *rootfs.Root
	root      string // its path
	rootFD    int
	processes []*Process
	paused    bool
	throttled bool          // it waits for the next period of a Throttle
	hold      *Hold         // waits for a thread; may be nil
	caught    int           // threads that faults are holding
	undelayed int           // calls that do work before the next one that is delayed
	shown     time.Duration // the latest reading of its monotonic clock
	entropy   *rand.ChaCha8
	random    *rand.Rand // for the times of its calls
	sdkFiles  int        // that keepAssertions has renamed
	lastID    int        // of its threads, from the start of its range

	clockSet queue        // is notified when a fault changes its clocks
	ipc      snapshot.IPC // its Namespace is 0 until its first Start

	latest   *thread           // the one of its program that has run last
	position debugger.Position // of that thread's process

	modules       []*module
	pythonLines   map[string]*place // by their functions, files and lines
	rare          rareHits
	lastRead      time.Duration // from a connection
	functionTraps []*FunctionTrap
	trapped       *FunctionTrap // the last one that has caught a thread, until that continues
	holding

	outages int // so far
	outage
	ports
	names         map[socketName]*socket
	lastName      int       // the number in the last name that was picked for a Unix socket
	backlog       []*socket // of other machines, whose segments wait for the end of its pause
	tcpSendBuffer int
	tap           *wire.Tap // may be nil

	inodes     map[fileID]uint64 // the numbers that its programs see
	procInodes map[fileID]uint64 // likewise, in /proc
	devices    map[uint64]uint64
	written    map[string]bool // the paths of its plainFiles
	elsewhere  map[string]bool // see noteChange
	attributes map[fileID]attributes
	fifos      map[fileID]*pipe // the named pipes that its programs have created
	terminals  []*terminal      // by their numbers
	watching
	lacks Lacks

	disk    *lossyfs.FS // may be nil
	volumes []Volume
	syncs   int // of any file, since the machine was created
	// a file of the disk has had a mapping that mprotect could make writable
	protectedMaps bool
}

// MachineConfig describes a machine.
type MachineConfig struct {
	Name      string
	Addresses []netip.Addr  // the first is the default
	SyncTime  time.Duration // how long an fsync usually takes
	// SDKDir has the files to which its programs write their assertions; see keepAssertions.
	SDKDir string
	// Harness marks the machine of the harness and its clients. Its calls take no time, and only it
	// may call Exchange.
	Harness bool
}

// A Volume is a directory of a machine's disk.
type Volume struct {
	Target string // where its programs see it
	Dir    string // relative to the disk's root
}

// AddMachine adds a machine, which needs a root before it can start programs.
func (w *World) AddMachine(c MachineConfig) *Machine {
	m := &Machine{
		MachineConfig: c, world: w, number: len(w.machines), rootFD: -1,
		entropy: newEntropy(w.Seed, c.Name), random: w.Rand("sim/" + c.Name),
		holding: holding{picks: w.Rand("sim/holds/" + c.Name)},
		ports:   ports{bound: make(map[port][]*socket)}, names: make(map[socketName]*socket),
		inodes: make(map[fileID]uint64), procInodes: make(map[fileID]uint64), devices: make(map[uint64]uint64), written: make(map[string]bool),
		attributes: make(map[fileID]attributes), pythonLines: make(map[string]*place), fifos: make(map[fileID]*pipe),
	}
	for _, address := range c.Addresses {
		w.hosts[address] = m
	}
	if m.tcpSendBuffer = slices.Max(tcpSendBuffers); !c.Harness {
		m.tcpSendBuffer = tcpSendBuffers[m.random.IntN(len(tcpSendBuffers))]
	}
	m.planDelay()
	w.machines = append(w.machines, m)
	return m
}

func newEntropy(seed int64, machine string) *rand.ChaCha8 {
	return rand.NewChaCha8(sha256.Sum256(fmt.Append(nil, seed, "/", machine)))
}

// SetRoot sets the machine's root directory.
func (m *Machine) SetRoot(r *rootfs.Root) (err error) {
	if m.rootFD, err = unix.Open(r.Path, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0); err != nil {
		return fmt.Errorf("open the root directory of %s: %w", m.Name, err)
	}
	if m.files, m.root = r, r.Path; r.Watched() { // an earlier machine has furnished it
		return m.numberDisks()
	}
	return errors.Join(m.numberDisks(), m.describeNetwork())
}

// SetDisk makes the calls on some directories go to a lossy disk.
func (m *Machine) SetDisk(disk *lossyfs.FS, volumes []Volume) {
	m.disk, m.volumes = disk, slices.Clone(volumes)
	slices.SortFunc(m.volumes, func(a, b Volume) int { return len(b.Target) - len(a.Target) })
}

// Kill kills all processes of the machine.
func (m *Machine) Kill() {
	for len(m.processes) > 0 {
		m.processes[0].Kill()
	}
	m.Pause(false)
}

// Pause stops or resumes all threads of the machine.
func (m *Machine) Pause(paused bool) {
	if m.paused = paused; !paused {
		m.deliverBacklog()
	}
	for _, p := range m.processes {
		p.requeue()
	}
}

// Skew makes the machine's clocks follow a fault's path from now on. A nil path ends the fault.
func (m *Machine) Skew(path *nemesis.ClockPath) {
	m.Clock.Follow(m.world.now, path)
	m.clockSet.notify(0)
	for _, p := range m.processes {
		for _, fd := range p.descriptors() {
			if f, ok := p.fds[fd].object.(*timerFile); ok {
				f.followWallClock()
			}
		}
		for _, timer := range p.timers.all {
			timer.followWallClock()
		}
	}
}

// A Hold stops one thread of a machine at a system call, while the others run on.
type Hold struct {
	Thread  string // describes the thread and its call; empty until one has been caught
	machine *Machine
	left    int // calls to let pass
	thread  *thread
}

// HoldThread holds the thread that makes the nth next call of the machine. It counts only calls
// that do work, and not those with which idle threads wait. If a FunctionTrap is blocking a thread,
// it holds that one instead.
func (m *Machine) HoldThread(n int) *Hold {
	if f := m.trapped; f != nil && f.thread != nil && !f.thread.dead {
		t := f.thread
		t.heldBy = &Hold{machine: m, thread: t, Thread: fmt.Sprintf("thread %d of %s in %s", t.ID, t.process.program, code.Short(f.Function))}
		return t.heldBy
	}
	m.hold = &Hold{machine: m, left: n}
	return m.hold
}

// Release lets the thread continue, or ends the wait for one.
func (h *Hold) Release() {
	if h.machine.hold == h {
		h.machine.hold = nil
	}
	if t := h.thread; t != nil {
		h.thread = nil
		t.wake()
	}
}

// catch blocks a thread until the release, if it is the one that the hold waits for.
func (h *Hold) catch(t *thread) {
	if h.left--; h.left > 0 {
		return
	}
	h.machine.hold, h.thread = nil, t
	h.Thread = fmt.Sprintf("thread %d of %s before %s", t.ID, t.process.program, callName(t.nr))
	t.blockForFault(func() bool { return h.thread == nil })
}

// blockForFault blocks a thread that a fault has caught, until done returns true.
func (t *thread) blockForFault(done func() bool) {
	t.process.blocked(t)
	t.machine.caught++
	for !done() && !t.dead {
		t.block()
	}
	t.machine.caught--
}
