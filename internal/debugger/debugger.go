// Package debugger lets gdb follow a process through a replay of the simulation.
//
// A [Session] gives orders to the replay, which stands still between them. It goes backwards by
// starting another replay from a snapshot, and stopping that earlier. [Serve] speaks gdb's remote
// protocol:
//
//	s, err := debugger.Open(ctx, target, replay)
//	err = debugger.Serve(conn, s)
//	err = s.Finish()
//
// Nothing here can change a register or a byte of memory, so every replay is the same run.
package debugger

import (
	"syscall"
	"time"
)

// A Target is a process of a run, while it runs one program.
type Target struct {
	Process   int
	Started   time.Duration // tells it from an earlier process with that ID
	FirstTurn uint64        // of the program
	At        Position      // where a session begins
}

// A Position is a moment of a process. A turn lasts from when the simulation lets one of its
// threads run until that stops, as at a system call.
type Position struct {
	Turn  uint64 // from 1
	Moves []Move // from the start of the turn
}

// A Move is a part of a turn: some Steps, or else all until one of some addresses.
type Move struct {
	Steps int // the first of a turn only leaves the kernel, and each other is an instruction
	Until []uint64
}

// ToEnd is the moves to the end of a turn.
var ToEnd = []Move{{}}

// A Span is a range of memory.
type Span struct {
	Address uint64
	Length  int
}

// An Action is what an [Order] asks for.
type Action int

// The actions.
const (
	Leave    Action = iota // run to the end
	Abandon                // end the replay now
	Read                   // return the Memory
	Seek                   // run To a position in a later turn
	Search                 // likewise, and find the last breakpoint, write or instruction of the Thread
	Step                   // execute an instruction of the Thread
	Continue               // run to a breakpoint, or until a watched value changes
)

// An Order tells a replay how to continue.
type Order struct {
	Do      Action
	To      Position
	Thread  int
	Breaks  []uint64
	Watches []Span
	Memory  Span
}

// A Reason is why a replay has paused.
type Reason int

// The reasons.
const (
	Begun      Reason = iota + 1 // At has the last turn before the replay, if any
	Arrived                      // the order has been carried out
	Breakpoint                   // a thread has reached one
	Watchpoint                   // a watched value has changed
	Overshot                     // likewise, at some earlier instruction of this turn
	Crashed                      // a thread is about to take a fatal signal
	Ended                        // the process is gone, or a Session stands at its last position
	Earliest                     // a Session stands at the first position
)

// A Pause describes a replay that waits for an order.
type Pause struct {
	Reason  Reason
	At      Position
	Time    time.Duration  // of the run
	Thread  int            // whose turn it is
	Signal  syscall.Signal // that is about to crash it; may be 0
	Watch   uint64         // the address of the value that has changed
	Threads []Thread
	Vector  []byte  // the auxiliary one
	Data    []byte  // for Read
	Found   Finding // for Search
}

// A Finding is the last thing that a search has passed.
type Finding struct {
	Turn       uint64 // 0 if there was none
	Steps      int    // to its instruction; 0 if only the turn is known
	Breakpoint bool
	Watch      uint64 // the address that the instruction changes; may be 0
	ByCall     bool   // that happened after the turn's last instruction

	Executed int  // how many steps the search has made in its last turn
	Partial  bool // that has more than it could make
}

// A Thread is a thread of the process.
type Thread struct {
	ID      int
	Name    string
	General Registers
	Math    []byte // as FXSAVE stores the registers of x87 and SSE
}

// Registers are the general ones of x86-64, as in Linux's user_regs_struct.
type Registers struct {
	R15, R14, R13, R12, Rbp, Rbx, R11, R10, R9, R8, Rax, Rcx, Rdx, Rsi, Rdi uint64
	Call, Rip, CS, Flags, Rsp, SS, FSBase, GSBase, DS, ES, FS, GS           uint64
}
