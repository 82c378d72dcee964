//go:build linux && amd64

package tracee

import "time"

// A stop costs as much as twenty system calls, and most calls of a server do not wait. So the
// tracer offers the results of the likely ones in shared memory before it runs a thread, and code
// inside the process accepts them without a stop. The tracer carries them out at the next stop.

// The limits of [Offers].
const (
	MaxOffers   = 64
	MaxAccepted = 48
	MaxWaiters  = 128
	DataSize    = 64 << 10
)

// Offers are the results of calls that the running thread may make next. A call gets the first
// offer that matches it, or else stops the thread.
type Offers struct {
	Count    int64  // of the offers in List
	Budget   int64  // how many more calls the thread may make without a stop
	Turn     int64  // how many of those may be costly
	Accepted int64  // how many calls are in Log
	Filled   int64  // how many bytes are in Data
	Waiting  int64  // how many addresses are in Waiters
	State    uint32 // flags, whose meaning is up to the tracer
	current  savedCall

	List    [MaxOffers]Offer
	Log     [MaxAccepted]AcceptedCall
	Waiters [MaxWaiters]uint64 // for each waiting thread, the address of its futex
	Data    [DataSize]byte     // what the offers return, and then what the calls have passed
}

// An Offer is the result of some calls.
type Offer struct {
	Call int32
	Uses int32 // how often it may be accepted

	// It matches if the low half of each argument has the Value in the bits of the Mask, and if
	// Offers.State has all flags of After and none of Unless.
	Mask, Value   [5]uint32
	After, Unless uint32
	Sets          uint32 // the flags that accepting it adds to Offers.State
	Costly        uint32 // it counts against Offers.Turn if Offers.State has one of these flags

	Kind   Kind
	Buffer int32 // which argument is an address
	At     int32 // where the data that it returns is in Offers.Data
	Size   int32
	Limit  uint32
	Result int32
}

// A Kind is what an offer does with the memory of its caller.
type Kind int32

// The kinds of offer.
const (
	// Plain returns Result.
	Plain Kind = iota
	// Reads returns Size bytes, in parts as long as the next argument allows. Then it returns
	// Result once, unless that is 0.
	Reads
	// Writes takes as many bytes as the next argument says, up to Size in all.
	Writes
	// Takes takes Size bytes. Unless Limit is 0, their first 32 bits must be from 1 to Limit.
	Takes
	// Gives returns Size bytes. The next argument is the address of the buffer's length.
	Gives
	// Wakes removes its address from Offers.Waiters, as often as the third argument allows.
	Wakes
)

// An AcceptedCall is a call that has accepted an offer.
type AcceptedCall struct {
	Args   [5]uint64
	Call   int64
	Result int64
	Filled int64 // Offers.Filled after it
}

// A savedCall has the registers with which a thread has entered the code that accepts offers.
type savedCall struct {
	args     [5]uint64
	call, bx uint64
}

// Shared is the memory that the tracer shares with all traced processes.
type Shared struct {
	Clocks Clocks
	Offers Offers
	zeros  [1 << 10]byte
	spare  [1 << 10]byte
}

// Clocks is the time that the running thread reads, without a system call.
type Clocks struct {
	// Budget counts the readings down. From 0 on they are system calls, so that a thread that waits
	// for the clock to advance lets others run.
	Budget  int64
	Now     time.Duration    // advances with each reading
	Step    time.Duration    // by this much
	Offsets [8]time.Duration // from Now, by the clock's ID; a negative one means a system call
}

// acceptCode returns the machine code that accepts offers.
func acceptCode() *[acceptSize]byte

const acceptSize = 1024

// Decline makes a thread that has faulted while accepting an offer make its system call instead,
// which can deal with a bad address. It reports whether the thread was accepting one.
func (t *Thread) Decline(o *Offers) bool {
	t.LoadRegs()
	r, c := &t.Regs, o.current
	if r.Rip-acceptAddress >= acceptSize {
		return false
	}
	r.Rax, r.Rbx, r.Rdi, r.Rsi, r.Rdx, r.R8 = c.call, c.bx, c.args[0], c.args[1], c.args[2], c.args[4]
	r.Rip, r.Rsp, t.dirty = Read[uint64](t, r.Rsp), r.Rsp+WordSize, true
	return true
}
