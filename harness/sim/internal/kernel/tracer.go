//go:build linux && amd64

package kernel

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// What programs inherit.
const (
	umask     = 0o022
	stackSize = 8 << 20
)

// A tracer is what the worlds of one process share. No program can change any of it.
type tracer struct {
	procDevice uint64                // of the real /proc
	known      map[string]*knownFile // by their sums
	pace       time.Duration         // of the watchdog, which has no effect on a run
}

// prepareTracer gives this process the state that all programs inherit, so that it does not depend
// on how Rift was started.
func prepareTracer() error {
	const noRandomAddresses = 0x40000
	unix.Umask(umask)
	signal.Notify(make(chan os.Signal, 1), unix.SIGHUP, unix.SIGINT, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU, unix.SIGCONT) // an ignored one stays so
	setAction(unix.SIGCHLD, func(a *action) { *a = action{} })                                                               // or Go handles it at every stop
	if _, _, errno := unix.RawSyscall(unix.SYS_PERSONALITY, noRandomAddresses, 0, 0); errno != 0 {
		return fmt.Errorf("turn off address space randomization: %w", errno)
	}
	stayOnCore()
	var core unix.Rlimit
	err := unix.Getrlimit(unix.RLIMIT_CORE, &core)
	core.Max = min(core.Max, 1) // unlike 0, this also keeps a core from being piped to a program
	core.Cur = core.Max
	return errors.Join(err,
		unix.Setrlimit(unix.RLIMIT_CORE, &core),
		unix.Setrlimit(unix.RLIMIT_STACK, &unix.Rlimit{Cur: stackSize, Max: stackSize}),
		unix.CloseRange(3, 1<<31, unix.CLOSE_RANGE_CLOEXEC),
		limitCapabilities())
}

// limitCapabilities lets the programs that this thread starts have only the capabilities to ignore
// file permissions and to get chosen IDs, although they are root in their namespace. See
// [tracee.Privilege].
func limitCapabilities() error {
	const noRoot, noFixup = 1 << 0, 1 << 2 // SECBIT_NOROOT; SECBIT_NO_SETUID_FIXUP, for access(2)
	var sets [2]unix.CapUserData
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	err := unix.Capget(&header, &sets[0])
	sets[0].Inheritable, sets[1].Inheritable = 1<<unix.CAP_DAC_OVERRIDE, 1<<(tracee.IDCapability-32)
	err = errors.Join(err, unix.Capset(&header, &sets[0]),
		unix.Prctl(unix.PR_SET_SECUREBITS, noRoot|noFixup, 0, 0, 0),
		unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_RAISE, unix.CAP_DAC_OVERRIDE, 0, 0),
		unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_RAISE, tracee.IDCapability, 0, 0))
	if err != nil {
		return fmt.Errorf("limit the capabilities of programs: %w", err)
	}
	return nil
}

// stayOnCore binds this thread, and so all programs, to the core on which it runs now. Only one of
// them runs at a time, and waking another core costs more than the turn that it is woken for. A
// failure only costs time.
func stayOnCore() {
	var core uint32
	var only unix.CPUSet
	if _, _, errno := unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&core)), 0, 0); errno == 0 {
		only.Set(int(core))
		_ = unix.SchedSetaffinity(0, &only)
	}
}

// action is the kernel's struct sigaction.
type action struct{ handler, flags, restorer, mask uint64 }

// setAction changes how this process takes a signal, in ways that package signal cannot.
func setAction(sig unix.Signal, change func(*action)) {
	var a action
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), 0, uintptr(unsafe.Pointer(&a)), unsafe.Sizeof(a.mask), 0, 0)
	change(&a)
	_, _, _ = unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(sig), uintptr(unsafe.Pointer(&a)), 0, unsafe.Sizeof(a.mask), 0, 0)
}

// Each machine has a range of thread IDs. The threads of this process get those below the first, or
// else those above all.
const idsPerMachine, firstTemplateID, usualMachines = 1000, 500, 30

func avoidProgramIDs() error { return tracee.AvoidIDs(firstTemplateID, usualMachines*idsPerMachine) }

// withNextID calls create with the ID for a new thread. create reports whether it has used that.
func (m *Machine) withNextID(create func(id int) bool) {
	const reserve = idsPerMachine / 2 // for skipping the IDs that are in use
	first := (m.number + 1) * idsPerMachine
	for m.uses(first + m.lastID + 1) {
		m.lastID++
	}
	id := tracee.FreeID(first + m.lastID + 1)
	if !create(id) {
		return
	}
	if m.lastID = (id - first) % reserve; id >= first+idsPerMachine {
		m.world.Fail(fmt.Errorf("%s has more than %d threads and processes, which is the simulation's limit", m.Name, reserve))
	}
}
