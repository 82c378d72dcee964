package history

import (
	"math/bits"
	"slices"
)

// Coverage says which functions of the nodes' programs have run, in one or more simulated runs.
type Coverage []ProgramCoverage

// ProgramCoverage is the coverage of one program or library. It leaves out the functions of the
// language's runtime and of common libraries.
type ProgramCoverage struct {
	Program   string `json:"program"` // the name of its file
	Sum       string `json:"sum"`     // a short hash of that file
	Functions int    `json:"functions"`
	// a bit for each function, in the order of their addresses, which is set if it has run
	Reached []byte `json:"reached"`
	// the functions that have not run, and whose names suggest recovery, replication or the
	// handling of errors; sorted
	Missed []string `json:"missed,omitempty"`
}

// Add adds the next function.
func (c *ProgramCoverage) Add(reached bool) {
	if c.Functions%8 == 0 {
		c.Reached = append(c.Reached, 0)
	}
	if reached {
		c.Reached[c.Functions/8] |= 1 << (c.Functions % 8)
	}
	c.Functions++
}

// Entered reports whether the function with an index has run.
func (c ProgramCoverage) Entered(i int) bool {
	return i >= 0 && i/8 < len(c.Reached) && c.Reached[i/8]&(1<<(i%8)) != 0
}

// Ran returns how many functions have run.
func (c ProgramCoverage) Ran() (n int) {
	for _, b := range c.Reached {
		n += bits.OnesCount8(b)
	}
	return n
}

// Merge returns the coverage of the runs of both, and changes neither.
func (c Coverage) Merge(other Coverage) Coverage {
	sum := slices.Clone(c)
	for _, p := range other {
		at := slices.IndexFunc(sum, func(known ProgramCoverage) bool { return known.Sum == p.Sum && len(known.Reached) == len(p.Reached) })
		if at < 0 {
			sum = append(sum, p)
			continue
		}
		both := &sum[at]
		both.Reached = slices.Clone(both.Reached)
		for i, b := range p.Reached {
			both.Reached[i] |= b
		}
		both.Missed = slices.DeleteFunc(slices.Clone(both.Missed), func(name string) bool {
			_, missed := slices.BinarySearch(p.Missed, name)
			return !missed
		})
	}
	return sum
}
