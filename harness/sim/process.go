package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"

	"rift/harness/history"
	"rift/harness/sim/guest"
	"rift/harness/sim/internal/clock"
)

// process is one process of a node's program. It is a coroutine, which runs until it waits.
type process struct {
	machine *machine
	life    int
	random  *rand.Rand
	files   map[int32]*descriptor
	flushes map[uint32]*flush // by the program's number for the call
	inbox   []byte            // frames that have arrived, but were not read yet

	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	turn   *event     // its next turn, if one is planned
	alarm  *event     // ends its waiting
	calls  int        // calls in this turn
	reads  bool       // whether it waits for frames
	doomed int        // in how many calls to its disk it will be killed; 0: never
	fate   *rand.Rand // decides how far that call gets
	killed bool       // whether it was killed, in such a call or while it waited
	ended  bool
	code   uint32 // exit code, if it exited
	failed error  // why it ended, if the simulation caused it
}

// machine has the parts of a node that outlive its processes.
type machine struct {
	world   *world
	program *Program
	name    string
	ip      netip.Addr
	args    []string // arguments of the program, without its name
	env     []string
	output  io.Writer
	exited  func(code int) // called when a process has ended; may be nil
	disk    *disk
	clock   clock.Clock
	shown   time.Duration // the latest value of its monotonic clock
	host    *host         // on the network
	process *process      // nil if the node is down
	lives   int
	paused  bool
}

// errEnded unwinds a process's stack.
var errEnded = errors.New("the process has ended")

// processKey is the context key for the process that makes a call.
type processKey struct{}

// start starts a process, which first runs when the world continues.
func (m *machine) start() {
	m.lives++
	p := &process{
		machine: m, life: m.lives, flushes: make(map[uint32]*flush),
		random: m.world.rand(fmt.Sprintf("sim/%s/%d", m.name, m.lives)),
		files:  map[int32]*descriptor{0: {}, 1: {output: true}, 2: {output: true}, root: {file: m.disk.root, path: "/"}, device: {device: true}},
	}
	p.resume, p.stop = iter.Pull(func(yield func(struct{}) bool) {
		p.yield = yield
		p.live()
	})
	m.process = p
	m.host.attach(p.deliver)
	p.wake()
}

// live runs the program until it ends.
func (p *process) live() {
	m := p.machine
	ctx := experimental.WithMemoryAllocator(context.WithoutCancel(m.world.ctx), &m.program.memories)
	ctx = context.WithValue(ctx, processKey{}, p)
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions()
	instance, err := m.program.runtime.InstantiateModule(ctx, m.program.compiled, config)
	if err != nil {
		p.failed = err
		return
	}
	_, err = instance.ExportedFunction("_start").Call(ctx)
	if exit := new(sys.ExitError); err != nil && !errors.Is(err, errEnded) && !errors.As(err, &exit) {
		p.failed = err
	} else if p.failed != nil && err != nil {
		fmt.Fprintf(m.output, "sim: %v\n", err) // it has the stack of a process that spins
	}
	p.failed = errors.Join(p.failed, instance.Close(context.WithoutCancel(ctx)))
}

// wake plans a turn for the process. A paused process gets its turn when it is resumed.
func (p *process) wake() {
	if p.ended || p.turn != nil || p.machine.paused {
		return
	}
	p.turn = p.machine.world.after(0, func() {
		p.turn = nil
		p.alarm.cancel()
		if _, alive := p.resume(); !alive {
			p.end()
			p.logExit()
			p.reportExit()
			if p.failed != nil {
				p.machine.world.stop(fmt.Errorf("%s: %w", p.machine.name, p.failed))
			}
		}
	})
}

func (p *process) logExit() {
	how := fmt.Sprintf("exited with code %d", p.code)
	if p.killed {
		how = "was killed during a disk call"
	}
	fmt.Fprintf(p.machine.output, "sim: at %s the process %s\n", p.machine.world.now, how)
}

func (p *process) reportExit() {
	const sigkill = 9
	code := int(p.code)
	if p.killed {
		code = history.SignalBase + sigkill
	}
	if p.machine.exited != nil {
		p.machine.exited(code)
	}
}

// wait ends the process's turn until it is woken.
func (p *process) wait() {
	if !p.yield(struct{}{}) {
		panic(errEnded)
	}
	p.calls = 0
}

// waitFor ends the process's turn until some time has passed, or until it is woken.
func (p *process) waitFor(d time.Duration) {
	p.alarm = p.machine.world.after(d, p.wake)
	p.wait()
}

// kill ends the process at once. Data that it has written stay in the disk's cache.
func (m *machine) kill() {
	if p := m.process; p != nil {
		p.stop()
		p.end()
		p.killed = true
		p.reportExit()
	}
	m.paused = false
}

// terminate asks the process to shut down, as SIGTERM does.
func (m *machine) terminate() {
	if m.process != nil {
		m.process.deliver(guest.AppendFrame(nil, guest.FrameStop, 0, nil))
	}
}

// killInCall kills the process during one of its next calls to the disk: the next one if calls is
// 0. Until then, the process runs on.
func (m *machine) killInCall(calls int, r *rand.Rand) {
	if m.process != nil {
		m.process.doomed, m.process.fate = calls+1, r
	}
}

// dies reports whether the process is killed during the current call to its disk.
func (p *process) dies() bool {
	if p.doomed == 0 {
		return false
	}
	p.doomed--
	p.killed = p.doomed == 0
	return p.killed
}

func (p *process) end() {
	p.ended = true
	p.turn.cancel()
	p.alarm.cancel()
	p.machine.process, p.machine.world.changed = nil, true
	p.machine.host.detach()
}

// pause stops the machine's process until proceed. Both may be called at any time.
func (m *machine) pause() {
	m.paused = true
	if m.process != nil {
		m.process.turn.cancel()
		m.process.turn = nil
	}
}

func (m *machine) proceed() {
	m.paused = false
	if m.process != nil {
		m.process.wake() // it checks for events, and waits again if there are none
	}
}

// deliver passes a frame to the process.
func (p *process) deliver(frame []byte) {
	p.inbox = append(p.inbox, frame...)
	if p.reads {
		p.wake()
	}
}
