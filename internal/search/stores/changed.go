package stores

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"path/filepath"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
)

// A soak compares the functions of its program with those of the base build, or else with those of
// the last soak. Its summary names the changed ones that never ran.

// functionsFile is the name of the [functions] in a soak's directory.
const functionsFile = "functions.json"

// functions is what the next soak must know of this one's program.
type functions struct {
	System string `json:"system"`
	// Names and Code have checksums for each function, in the order of [history.ProgramCoverage].
	Names []uint32 `json:"names"`
	Code  []uint32 `json:"code"`
}

// functionsOf returns the record of some functions.
func functionsOf(all []native.Function) functions {
	return functions{
		Names: lists.Map(all, func(f native.Function) uint32 { return nameSum(f.Name) }),
		Code:  lists.Map(all, func(f native.Function) uint32 { return f.Checksum }),
	}
}

func nameSum(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

// openFunctions finds out which functions of a program have changed. base is the program of the
// base build, or "". The soak of a change saves nothing, since later ones must not be compared
// with it.
func (s *Subject) openFunctions(system, program, base string) {
	const sumLength = 12
	own := native.Functions(program)
	sum, err := runspec.Digest(program)
	if len(own) == 0 || err != nil {
		return
	}
	now := functionsOf(own)
	now.System = system
	before, from := latest(s.dir, functionsFile, func(f *functions) bool { return f.System == system && len(f.Names) == len(f.Code) })
	since := cmp.Or(s.record.Previous, filepath.Base(from))
	if base != "" {
		*before, since = functionsOf(native.Functions(base)), "the base build"
	} else {
		text, _ := json.Marshal(now) // it has only plain values; indented, it would be three times as large
		if err := history.WriteFile(filepath.Join(s.dir, functionsFile), text); err != nil {
			s.log.Warn("cannot save the functions for the next soak", "error", err)
		}
	}
	if len(before.Names) > 0 && base+from != "" { // or the soak is the first, or has been resumed
		s.record.Changed = &ledger.ChangedCode{Since: since, Sum: sum[:sumLength], Functions: before.lacks(own)}
	}
}

// lacks returns the indexes of those functions that f does not have with the same code, by name.
func (f functions) lacks(others []native.Function) map[string][]int {
	has, lacked := make(map[[2]uint32]bool), make(map[string][]int)
	for i, name := range f.Names {
		has[[2]uint32{name, f.Code[i]}] = true
	}
	for i, other := range others {
		if !has[[2]uint32{nameSum(other.Name), other.Checksum}] && !other.Generated {
			lacked[other.Name] = append(lacked[other.Name], i)
		}
	}
	return lacked
}
