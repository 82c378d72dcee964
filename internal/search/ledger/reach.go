package ledger

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// An Avoidance counts the runs that a soak has skipped, since they would probably have repeated a
// frequent failure. Only the soaks of earlier releases skipped any.
type Avoidance struct {
	What string `json:"what"` // the Alike of the runs with the failure
	// Conditions lists the flags and the kinds of fault that all runs with the failure had.
	Conditions []string `json:"conditions"`
	Skipped    int      `json:"skipped"`
}

// AddAvoidance adds skipped runs to the record. Their conditions replace the earlier ones.
func (s *Soak) AddAvoidance(a Avoidance) {
	at := slices.IndexFunc(s.Avoided, func(other Avoidance) bool { return other.What == a.What })
	if at < 0 {
		s.Avoided = append(s.Avoided, a)
		return
	}
	a.Skipped += s.Avoided[at].Skipped
	s.Avoided[at] = a
}

// Skipped returns how many runs the soak has skipped.
func (s *Soak) Skipped() (runs int) {
	for _, a := range s.Avoided {
		runs += a.Skipped
	}
	return runs
}

// MaxBehaviours limits the size of the record.
const MaxBehaviours = 10_000

// AddBehaviour records that a run has shown a behaviour.
func (s *Soak) AddBehaviour(behaviour string, run int) {
	if s.Behaviours == nil {
		s.Behaviours = make(map[string]int)
	}
	if first, seen := s.Behaviours[behaviour]; seen && run < first || !seen && len(s.Behaviours) < MaxBehaviours {
		s.Behaviours[behaviour] = run
	}
}

// AddFault records that a run could have injected a kind of fault, and whether one took effect.
func (s *Soak) AddFault(kind string, proven bool) {
	if s.Faults == nil {
		s.Faults = make(map[string]bool)
	}
	s.Faults[kind] = s.Faults[kind] || proven
}

// AddSituation records that some runs have reached a rare situation, or could have.
func (s *Soak) AddSituation(name string, runs int) { increase(&s.Situations, name, runs) }

// AddAssertions records the assertions that held in a run, and those that should have held at least
// once but never did.
func (s *Soak) AddAssertions(held, never []string) {
	if s.Assertions == nil && len(held)+len(never) > 0 {
		s.Assertions = make(map[string]bool)
	}
	for _, a := range never {
		if _, known := s.Assertions[a]; !known { // it may have held in another run
			s.Assertions[a] = false
		}
	}
	for _, a := range held {
		s.Assertions[a] = true
	}
}

// AddRequests records some combinations of request and fault, each with whether a run has tried it.
func (s *Soak) AddRequests(tried map[string]bool) {
	for combination, was := range tried {
		if s.Requests == nil {
			s.Requests = make(map[string]bool)
		}
		if _, known := s.Requests[combination]; known || len(s.Requests) < MaxBehaviours {
			s.Requests[combination] = s.Requests[combination] || was
		}
	}
}

// ChangedCode lists the functions of a store's program that are new or have changed.
type ChangedCode struct {
	Since string `json:"since"` // the base build, or an earlier soak
	// Sum identifies the program among [Soak.Functions]. Functions has their indexes there.
	Sum       string           `json:"sum"`
	Functions map[string][]int `json:"functions"`
}

// NeverEntered returns the changed functions that no run has entered, and whether that is known.
func NeverEntered(s *Soak) (names []string, known bool) {
	if s.Changed == nil {
		return nil, false
	}
	program, known := lists.Find(s.Functions, func(p history.ProgramCoverage) bool { return p.Sum == s.Changed.Sum })
	return s.Changed.where(program, false), known
}

// where returns the functions that a program has entered, or those that it has not.
func (c *ChangedCode) where(program history.ProgramCoverage, entered bool) []string {
	return lists.Filter(slices.Sorted(maps.Keys(c.Functions)), func(name string) bool {
		return slices.ContainsFunc(c.Functions[name], program.Entered) == entered
	})
}

// A missed is the functions of one package that never ran.
type missed struct {
	Package   string
	Functions []string // without their package
}

// Missed returns the store's functions for recovery, replication and errors that never ran, by
// package, the largest first.
func (s *Soak) Missed() (all []missed) {
	for _, p := range s.Functions {
		for _, name := range p.Missed {
			in, function := splitFunction(name)
			in = cmp.Or(in, p.Program)
			at := slices.IndexFunc(all, func(m missed) bool { return m.Package == in })
			if at < 0 {
				at, all = len(all), append(all, missed{Package: in})
			}
			all[at].Functions = append(all[at].Functions, function)
		}
	}
	slices.SortStableFunc(all, func(a, b missed) int { return len(b.Functions) - len(a.Functions) })
	return all
}

// splitFunction returns the Go package, Rust module or C++ class of a function, which is empty in
// C, and the rest of its name.
func splitFunction(name string) (in, function string) {
	if at := strings.LastIndex(name, "::"); at >= 0 {
		return name[:at], name[at+len("::"):]
	}
	dirs := strings.LastIndexByte(name[:strings.IndexAny(name+"[", "[(")], '/') + 1
	if base, function, ok := strings.Cut(name[dirs:], "."); ok && (dirs > 0 || base == "main" || strings.HasPrefix(function, "(")) {
		return name[:dirs] + base, function
	}
	return "", name
}
