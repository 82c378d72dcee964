package fault

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/nearest"
)

// Arguments of several kinds.
const (
	ArgShare = "share" // of packets, of calls to a disk, or of a CPU
	ArgDelay = "delay" // of each packet, or each call to a disk
)

// CheckSpelling returns an error if a fault lacks one of the named arguments but has one with a
// similar name. A fault that parses several arguments before it calls [Check] calls this first.
func CheckSpelling(p history.PlannedFault, names ...string) error {
	for _, given := range slices.Sorted(maps.Keys(p.Args)) {
		meant := nearest.Name(given, names)
		if _, has := p.Args[meant]; meant != "" && !has && !slices.Contains(names, given) {
			return UnknownError{Field: p.Kind + " argument", Given: given, Allowed: names}
		}
	}
	return nil
}

// invalidArg returns the error for an argument that is missing or is not what it must be.
func invalidArg(p history.PlannedFault, name, must string) error {
	if value, given := p.Args[name]; given {
		return fmt.Errorf("invalid %s argument %s %q: must be %s", p.Kind, name, value, must)
	}
	return cmp.Or(CheckSpelling(p, name), fmt.Errorf("missing %s argument %s: must be %s", p.Kind, name, must))
}

// Shares is an inclusive range of fractions.
type Shares struct{ Min, Max float64 }

// Parse parses an argument that must be a number within the range.
func (s Shares) Parse(p history.PlannedFault, name string) (float64, error) {
	share, err := strconv.ParseFloat(p.Args[name], 64)
	if err != nil || !(share >= s.Min && share <= s.Max) {
		return 0, invalidArg(p, name, fmt.Sprintf("a number from %v to %v", s.Min, s.Max))
	}
	return share, nil
}

// Draw returns a random fraction from the range, in hundredths.
func (s Shares) Draw(r *rand.Rand) string {
	lo, hi := int(s.Min*100), int(s.Max*100)
	return fmt.Sprint(float64(lo+r.IntN(hi-lo+1)) / 100)
}

// Parse parses an argument that must be a duration within the range.
func (s Span) Parse(p history.PlannedFault, name string) (time.Duration, error) {
	d, err := time.ParseDuration(p.Args[name])
	if err != nil || d < s.Min || d > s.Max {
		return 0, invalidArg(p, name, fmt.Sprintf("a duration from %v to %v", s.Min, s.Max))
	}
	return d, nil
}

// Span is an inclusive range of durations. Min equals Max for a fixed duration.
type Span struct{ Min, Max time.Duration }

// Draw returns a random duration from the range.
func (s Span) Draw(r *rand.Rand) history.Duration {
	if s.Max <= s.Min {
		return history.Duration(s.Min)
	}
	return history.Duration(Between(r, s.Min, s.Max+time.Millisecond))
}

// Between returns a random duration from lo to hi, in whole milliseconds to keep plans readable.
func Between(r *rand.Rand, lo, hi time.Duration) time.Duration {
	if hi <= lo {
		return lo.Truncate(time.Millisecond)
	}
	return (lo + time.Duration(r.Int64N(int64(hi-lo)))).Truncate(time.Millisecond)
}

// LogUniform returns a log-uniformly distributed duration, in whole milliseconds.
func LogUniform(r *rand.Rand, lo, hi time.Duration) time.Duration {
	return time.Duration(float64(lo) * math.Pow(float64(hi)/float64(lo), r.Float64())).Truncate(time.Millisecond)
}

// MaxTime is the limit for every duration in a plan.
const MaxTime = 1000 * time.Hour

// Seed is a source of random numbers in a form that can be sent to another machine.
type Seed [2]uint64

// DrawSeed returns a random seed.
func DrawSeed(r *rand.Rand) Seed { return Seed{r.Uint64(), r.Uint64()} }

// Rand returns a generator seeded with s.
func (s Seed) Rand() *rand.Rand { return rand.New(rand.NewPCG(s[0], s[1])) }
