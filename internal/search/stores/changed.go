package stores

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"maps"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/stores/corpus"
	"rift/internal/search/trial/runspec"
)

// A soak compares the functions of its program with those of the base build, or else with those of
// the last soak. It begins with the items that reached the changed ones in that soak.

// functionsFile is the name of the [functions] in a soak's directory.
const functionsFile = "functions.json"

// functions is what the next soak must know of this one's program.
type functions struct {
	System string `json:"system"`
	// Names and Code have checksums for each function, in the order of [history.ProgramCoverage].
	Names []uint32 `json:"names"`
	Code  []uint32 `json:"code"`
	// Reached has the coverage of each item's first run.
	Reached map[string][]byte `json:"reached"`

	sum string // see [history.ProgramCoverage]
}

// functionsOf returns the record of some functions.
func functionsOf(all []native.Function) functions {
	return functions{
		Names:   lists.Map(all, func(f native.Function) uint32 { return nameSum(f.Name) }),
		Code:    lists.Map(all, func(f native.Function) uint32 { return f.Checksum }),
		Reached: make(map[string][]byte),
	}
}

func nameSum(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

// openFunctions finds out which functions of a program have changed. base is the program of the
// base build, or "".
func (s *Subject) openFunctions(system, program, base string) {
	const sumLength = 12
	own := native.Functions(program)
	sum, err := runspec.Digest(program)
	if len(own) == 0 || err != nil {
		return
	}
	s.functions = functionsOf(own)
	s.functions.System, s.functions.sum = system, sum[:sumLength]
	last, from := corpus.Latest(s.dir, functionsFile, func(f *functions) bool { return f.System == system && len(f.Names) == len(f.Code) })
	before, since := *last, cmp.Or(s.record.Previous, filepath.Base(from))
	if base != "" {
		before, since = functionsOf(native.Functions(base)), "the base build"
	} else if from == "" { // the soak is the first, or has been resumed
		if slices.Equal(last.Code, s.functions.Code) {
			maps.Copy(s.functions.Reached, last.Reached)
		}
		return
	}
	if len(before.Names) > 0 {
		s.record.Changed = &ledger.ChangedCode{Since: since, Sum: s.functions.sum, Functions: before.lacks(own)}
		s.favoured = last.reaching(slices.Sorted(maps.Keys(s.record.Changed.Functions)))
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

// reaching returns the few items that are best at reaching some functions. A function that most
// items reach favours none.
func (f functions) reaching(names []string) []string {
	const few = 4
	items, scores := slices.Sorted(maps.Keys(f.Reached)), make(map[string]float64)
	for _, name := range names {
		at := slices.Index(f.Names, nameSum(name))
		reached := lists.Filter(items, func(item string) bool { return history.ProgramCoverage{Reached: f.Reached[item]}.Entered(at) })
		for _, item := range reached {
			if 2*len(reached) <= len(items) {
				scores[item] += 1 / float64(len(reached))
			}
		}
	}
	slices.SortStableFunc(items, func(a, b string) int { return cmp.Compare(scores[b], scores[a]) })
	return items[:min(few, len(scores))]
}

// rememberFunctions saves which functions the first run of a source has reached. The soak of a
// change saves nothing, since later soaks must not be compared with it.
func (s *Subject) rememberFunctions(entry *ledger.Run, run *history.Run) {
	f := s.functions
	own, covered := lists.Find(run.Simulation.Coverage, func(c history.ProgramCoverage) bool { return c.Sum == f.sum })
	if _, known := f.Reached[entry.Source]; known || !covered || s.series.Base != "" {
		return
	}
	f.Reached[entry.Source] = own.Reached
	text, _ := json.Marshal(f) // it has only plain values; indented, it would be three times as large
	if err := history.WriteFile(filepath.Join(s.dir, functionsFile), text); err != nil {
		s.log.Warn("cannot save the functions for the next soak", "error", err)
	}
}
