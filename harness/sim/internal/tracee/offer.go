//go:build linux && amd64

package tracee

import "time"

// A stop costs as much as twenty system calls, and most calls of a Go server are reads, writes and
// polls that do not wait. So the tracer offers the results of the likely ones in shared memory
// before it runs a thread, and code inside the process accepts them without a stop.

// The limits of [Offers].
const (
	MaxOffers = 48
	OfferSize = 2000
)

// Offers are the results of calls that the running thread may make next. A call gets the first
// offer with its number and its descriptor, or else stops the thread.
type Offers struct {
	Count    int64
	Accepted int64            // how many of them the thread has used
	Order    [MaxOffers]int64 // which, by their indexes
	List     [MaxOffers]Offer
	Data     [MaxOffers][OfferSize]byte // of each offer: what is read, or what was written
}

// An Offer is for a read of at least Result bytes, for a write of at most OfferSize bytes, or for
// an epoll_pwait that does not wait.
type Offer struct {
	Call, FD int32 // accepting the offer sets FD to -1
	Result   int64 // accepting a write sets it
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

const acceptSize = 256

// goCall is how Go, from 1.19 on, moves the arguments of its system calls into place.
const goCall = "" +
	"\x49\x89\xf2" + // mov r10, rsi
	"\x48\x89\xfa" + // mov rdx, rdi
	"\x48\x89\xce" + // mov rsi, rcx
	"\x48\x89\xdf" + // mov rdi, rbx
	"\x0f\x05" //       syscall

// AcceptOffers makes the thread's process accept offers, if its current call comes from the
// function through which Go programs make theirs. It reports whether that is so.
func (t *Thread) AcceptOffers() bool {
	start := t.Regs.Rip - uint64(len(goCall))
	if string(ReadAll[byte](t, start, len(goCall))) != goCall {
		return false
	}
	const moveToRDX, callRDX = "\x48\xba", "\xff\xd2"
	t.Patch(start, []byte(moveToRDX+string(Bytes([]uint64{acceptAddress}))+callRDX))
	return true
}
