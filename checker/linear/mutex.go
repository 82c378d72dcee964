package linear

import (
	"fmt"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// Mutex returns the model of a lock with "acquire" and "release" that any client may release.
func Mutex() Model {
	return Model{
		Name: "mutex",
		Doc:  "The lock is acquired only while free, and released only while held.",
		Init: lock{}, Decode: decodeLock(false), Step: stepLock(1), footprint: lockFootprint(1),
		Describe: describeLock,
	}
}

// OwnedMutex returns the model of a lock that only its holder may release. The holder is the
// operation's value, or else its process.
func OwnedMutex() Model {
	m := Mutex()
	m.Name, m.Decode = "owned-mutex", decodeLock(true)
	m.Doc = "The lock is acquired only while free, and released only by its holder."
	return m
}

// ReentrantMutex returns the model of a lock that its holder may acquire up to limit times, and
// must release as many times.
func ReentrantMutex(limit int) Model {
	m := OwnedMutex()
	m.Name, m.Step, m.footprint = "reentrant-mutex", stepLock(limit), lockFootprint(limit)
	m.Doc = fmt.Sprintf("One client at a time holds the lock. It may acquire it up to %d times, and must release it as many times.", limit)
	return m
}

// lock is a lock's state: who holds it, and how many times.
type lock struct {
	holder string
	depth  int
}

func describeLock(state any) string {
	switch s := state.(lock); {
	case s.depth == 0:
		return "the lock is free"
	case s.holder == "":
		return "the lock is held"
	default:
		return fmt.Sprintf("the lock is held by %s (%d)", s.holder, s.depth)
	}
}

func decodeLock(owned bool) func(o history.Operation) (Call, error) {
	return func(o history.Operation) (Call, error) {
		if o.F != "acquire" && o.F != "release" {
			return Call{}, decode.UnknownFunction(o.F, "acquire", "release")
		}
		if !owned {
			return Call{F: o.F, In: ""}, nil
		}
		return Call{F: o.F, In: decode.Holder(o)}, nil
	}
}

func stepLock(limit int) func(state any, c Call) (any, bool) {
	return func(state any, c Call) (any, bool) {
		s, who := state.(lock), c.In.(string)
		switch {
		case c.F == "acquire" && s.depth == 0:
			return lock{who, 1}, true
		case c.F == "acquire":
			return lock{who, s.depth + 1}, s.holder == who && s.depth < limit
		case s.depth == 0 || s.holder != who:
			return s, false
		case s.depth == 1:
			return lock{}, true
		}
		return lock{who, s.depth - 1}, true
	}
}

// Semaphore returns the model of a semaphore with the given number of permits. "acquire" and
// "release" take a number of permits; null means 1.
func Semaphore(permits int) Model {
	return Model{
		Name: "semaphore",
		Doc:  fmt.Sprintf("At most %d permits are held at once, and only held permits are released.", permits),
		Init: permits, Decode: decodeSemaphore, footprint: lockFootprint(permits),
		Step: func(state any, c Call) (any, bool) {
			left := state.(int)
			if c.F == "acquire" {
				return left - c.In.(int), left >= c.In.(int)
			}
			return left + c.In.(int), left+c.In.(int) <= permits
		},
		Describe: func(state any) string { return fmt.Sprintf("%d of %d permits are left", state, permits) },
	}
}

func decodeSemaphore(o history.Operation) (Call, error) {
	if o.F != "acquire" && o.F != "release" {
		return Call{}, decode.UnknownFunction(o.F, "acquire", "release")
	}
	n, err := decode.Whole(o.Input, 1)
	if err == nil && n < 1 {
		err = fmt.Errorf("invalid value %s: must be a positive integer", o.Input)
	}
	return Call{F: o.F, In: n}, err
}
