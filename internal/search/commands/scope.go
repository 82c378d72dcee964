package commands

import (
	"slices"
	"strings"

	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/trial/suite"
	"rift/nemesis"
)

// kinds lists the kinds of fault that a command with a check gets.
var kinds = []string{"kill", "power", "disk-error"}

// ScopeOf returns which faults a command gets, given the value of --nemesis. It returns nil for a
// command without a check, which gets none.
func ScopeOf(c suite.Command, named []string) (*guarantee.Scope, error) {
	if c.Check == "" && len(named) > 0 {
		return nil, usage.Errorf("--nemesis does not apply to a command without --check, which examines what the faults have left")
	} else if c.Check == "" {
		return nil, nil
	}
	for _, kind := range named {
		if err := usage.OneOf("--nemesis", kind, kinds); err != nil {
			return nil, err
		}
	}
	s := &guarantee.Scope{NamedKinds: len(named) > 0, Unpromised: c.Unpromised, HasFile: c.File != ""}
	soak.AddKinds(s, lists.Filter(kinds, func(kind string) bool {
		return !c.Unpromised.Has(nemesis.ClassOf(kind)) && (len(named) == 0 || slices.Contains(named, kind))
	}))
	for _, class := range c.Unpromised.List() {
		s.Survives = append(s.Survives, faultclass.Negation+string(class))
	}
	if len(s.Kinds) == 0 {
		return nil, usage.Errorf("no fault is left to test: durable, survives and --nemesis must allow one of %s", strings.Join(kinds, ", "))
	}
	return s, nil
}
