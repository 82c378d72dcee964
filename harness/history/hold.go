package history

import (
	"fmt"
	"strings"
	"time"
)

// The entries of [Test.Holds] that are no places in the code.
const (
	NoHolds  = "none"
	AllHolds = "all"      // at any place, whatever the seed
	WakeUps  = "wake-ups" // threads that have been woken are late
)

// SlowCall and the name of a system call are the [Hold.Place] of a command's call that was delayed.
const SlowCall = "slow "

// NamesHolds reports whether the test limits its holds to some places, as a shrunk race does.
func (t Test) NamesHolds() bool {
	return len(t.Holds) > 0 && t.Holds[0] != NoHolds && t.Holds[0] != AllHolds
}

// A Hold is a time for which the simulation kept a thread waiting, so that others could overtake
// it. The holds of a run are stored in [HoldsFile].
type Hold struct {
	Time   time.Duration `json:"time"` // when it began, in nanoseconds since the start of the run
	For    time.Duration `json:"for"`  // in nanoseconds
	Node   string        `json:"node"` // or the program, in the run of a command
	Thread int           `json:"thread"`
	// a function and an offset in it or a file and a line, as --holds takes them, or wake-ups
	Place string `json:"place"`
	// in a run with --holds, the place in words, with its file and line if the program has them
	In string `json:"in,omitempty"`
	// in a run with --holds, the first locks and atomic operations nearby that other threads passed
	Meanwhile []Passage `json:"meanwhile,omitempty"`
}

// A Passage is a thread passing a place in the code.
type Passage struct {
	Thread   int    `json:"thread"`
	Function string `json:"function"`
	Line     string `json:"line,omitempty"` // such as store.go:41
}

// String describes the hold in a sentence.
func (h Hold) String() string {
	var text strings.Builder
	took, where := fmt.Sprintf("%.1f ms", float64(h.For)/float64(time.Millisecond)), ""
	if h.For < 100*time.Microsecond {
		took = fmt.Sprintf("%d µs", h.For.Microseconds())
	}
	if h.In != "" {
		where = " in " + h.In
	} else if h.Place != WakeUps {
		where = " at " + h.Place
	}
	did := "waited " + took
	if call, slow := strings.CutPrefix(h.Place, SlowCall); slow {
		if did += " for a slow " + call; h.In == "" {
			where = ""
		}
	}
	if h.Place == WakeUps {
		did = "woke up " + took + " late"
	}
	fmt.Fprintf(&text, "At %.3f s, thread %d on %s %s%s", h.Time.Seconds(), h.Thread, h.Node, did, where)
	for i, p := range h.Meanwhile {
		switch {
		case i == 0:
			fmt.Fprintf(&text, ", while thread %d ran %s", p.Thread, p.Function)
		case p.Thread == h.Meanwhile[i-1].Thread:
			fmt.Fprintf(&text, " and %s", p.Function)
		default:
			fmt.Fprintf(&text, ", and thread %d ran %s", p.Thread, p.Function)
		}
		if p.Line != "" {
			fmt.Fprintf(&text, " (%s)", p.Line)
		}
	}
	return text.String() + "."
}
