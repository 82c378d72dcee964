package part

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Seeds is the range of seeds that the parts of a search divide, both ends included.
type Seeds struct{ First, Last int64 }

// ParseSeeds reads a range such as 7 or 1..100.
func ParseSeeds(s string) (r Seeds, err error) {
	from, to, ok := strings.Cut(s, "..")
	if !ok {
		to = from
	}
	r.First, err = strconv.ParseInt(from, 10, 64)
	if err == nil {
		r.Last, err = strconv.ParseInt(to, 10, 64)
	}
	if err != nil || r.Last < r.First {
		return r, fmt.Errorf("invalid range %q: must be a seed or a range such as 1..1000", s)
	}
	return r, nil
}

// Len returns the number of seeds, but at most math.MaxInt.
func (s Seeds) Len() int { return int(min(uint64(s.Last-s.First), math.MaxInt-1)) + 1 }

// String returns the text that ParseSeeds reads.
func (s Seeds) String() string { return fmt.Sprintf("%d..%d", s.First, s.Last) }
