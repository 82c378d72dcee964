package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"rift/nemesis/internal/fault"
)

// Choice is one kind of fault that a test asks for, and what it may be aimed at.
type Choice struct {
	Kind    fault.Kind
	Targets []string // of the kind's own; never empty
}

// ParseChoices reads the --nemesis flag's parts: "kill", "kill:leader", "partition:ring+halves".
func ParseChoices(parts []string) ([]Choice, error) {
	var choices []Choice
	for _, part := range parts {
		name, targets, aimed := strings.Cut(part, ":")
		kind, err := Find(name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind.Name == name }) {
			return nil, fmt.Errorf("nemesis: %q is given twice; name several targets with +, as in kill:leader+one", name)
		}
		choice := Choice{Kind: kind, Targets: kind.Targets}
		if aimed {
			choice.Targets = strings.Split(targets, "+")
			for _, t := range choice.Targets {
				if err := fault.CheckTarget(name, t, slices.Concat(kind.Targets, kind.Named)); err != nil {
					return nil, err
				}
			}
		}
		choices = append(choices, choice)
	}
	return choices, nil
}

// Fitting are all kinds that a run can have, each with all its targets.
func Fitting(s fault.Setting) []Choice {
	var fitting []Choice
	for _, k := range slices.Concat(Kinds, learnedKinds()) {
		if k.Fits == nil || k.Fits(s) == nil {
			fitting = append(fitting, Choice{Kind: k, Targets: k.Targets})
		}
	}
	return fitting
}
