package history

import (
	"cmp"
	"slices"
)

// A Gap is a program or library of a simulated server whose functions are missing from the
// [Coverage]. Some also get no holds.
type Gap struct {
	Program string    `json:"program"` // the name of its file
	Reason  GapReason `json:"reason"`
}

// A GapReason is the reason for a [Gap].
type GapReason string

// The reasons for a gap. With the first two, threads are still held.
const (
	GapInterpreter    GapReason = "interpreter"
	GapStripped       GapReason = "stripped"
	GapVirtualMachine GapReason = "virtual-machine"
	GapShell          GapReason = "shell"
	GapNoFunctions    GapReason = "no-functions"
	GapTooLarge       GapReason = "too-large"
)

var gapReasons = map[GapReason]string{
	GapInterpreter:    "it is an interpreter, whose functions are not the store's",
	GapStripped:       "it has been stripped of its function names",
	GapVirtualMachine: "it is a virtual machine, which compiles the store's code at run time",
	GapShell:          "it is a shell",
	GapNoFunctions:    "Rift found no functions in it; use a build that has symbols and is not packed",
	GapTooLarge:       "it has more than 256 MiB of code",
}

// Held reports whether threads are held in the program's code nevertheless.
func (g Gap) Held() bool { return g.Reason == GapInterpreter || g.Reason == GapStripped }

// String says what the program does not get, and why.
func (g Gap) String() string {
	lacks := " gets no holds and no coverage: "
	if g.Held() {
		lacks = " gets holds, but no coverage: "
	}
	return g.Program + lacks + cmp.Or(gapReasons[g.Reason], string(g.Reason))
}

// Gaps lists the gaps of one or more runs, each once, sorted by program.
type Gaps []Gap

// Merge returns the gaps of both, and changes neither.
func (g Gaps) Merge(other Gaps) Gaps {
	all := slices.Concat(g, other)
	slices.SortFunc(all, func(a, b Gap) int {
		return cmp.Or(cmp.Compare(a.Program, b.Program), cmp.Compare(a.Reason, b.Reason))
	})
	return slices.Compact(all)
}
