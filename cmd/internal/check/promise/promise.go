// Package promise checks a history from any source against one guarantee: a model, a checker, or
// the checkers of a workload. Such a history has no run behind it, so faults and logs are not
// checked.
package promise

import (
	"maps"
	"slices"

	"rift/checker"
	"rift/harness/history/foreign"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/workloads"
)

// Promise is a guarantee that a history can be checked against.
type Promise struct {
	Name     string
	Doc      string
	Calls    string    // the functions with their values, for docs/reference/histories.md
	Settings []Setting // what flags can set

	synonyms     map[string]string // synonym -> the function name that the checker knows
	timed        bool              // it needs timestamps
	transactions bool              // its operations are transactions, whatever their function name
	keyed        bool              // its values are [key value], unless the history shows otherwise
	// reshape rewrites a file's history to the form that the checkers read. It may be nil.
	reshape func(foreign.Loaded)
	// needsEnd reports whether the check needs the end of the history, because data that looks lost
	// may appear later. It may be nil.
	needsEnd func(given map[string]string) bool
	checkers func(a *arguments) []checker.Named
}

// Setting is a parameter of a promise, set with a flag.
type Setting struct{ Name, Default, Doc string }

// anyName is the name of a setting that takes any name.
const anyName = "KEY"

// ConsistencyModel is the one setting with a flag of its own. The others use --model-arg.
const ConsistencyModel = "consistency-model"

// Flag returns the setting's flag with its default value.
func (s Setting) Flag() string { return flagOf(s.Name) + " " + assignment(s.Name, s.Default) }

// flagOf returns the flag for a setting.
func flagOf(name string) string {
	if name == ConsistencyModel {
		return "--" + ConsistencyModel
	}
	return "--model-arg"
}

// assignment returns the flag's argument.
func assignment(name, value string) string {
	if name == ConsistencyModel {
		return value
	}
	return name + "=" + value
}

// Options lists the flags of the promise's settings on one line.
func (p Promise) Options() string {
	return lists.Join(p.Settings, ", ", Setting.Flag)
}

// Find returns the promise or workload with the given name. If both exist, the promise wins: it is
// the model or checker of that name, and has settings.
func Find(name string) (Promise, error) {
	all := promisesAndWorkloads()
	if name == "" {
		names := lists.Map(all, func(p Promise) string { return p.Name })
		return Promise{}, usage.Errorf("--workload is required for a history file%s", nearest.Hint("", names))
	}
	if p, ok := findForeign(name); ok {
		return p, nil
	}
	return usage.Find("--workload", name, all, func(p Promise) string { return p.Name })
}

func promisesAndWorkloads() []Promise {
	all := slices.Clone(All)
	for _, w := range workloads.All {
		if !slices.ContainsFunc(all, func(p Promise) bool { return p.Name == w.Name }) {
			all = append(all, Promise{
				Name: w.Name, Doc: w.Doc, transactions: slices.Contains(w.Needs, transaction), needsEnd: always,
				checkers: func(*arguments) []checker.Named { return w.Checkers() },
			})
		}
	}
	return all
}

// withDefaults returns the given settings, plus the defaults of the others.
func (p Promise) withDefaults(given map[string]string) map[string]string {
	all := make(map[string]string)
	for _, s := range p.Settings {
		if s.Name != anyName {
			all[s.Name] = s.Default
		}
	}
	maps.Copy(all, given)
	return all
}

// checkersFor returns the promise's checkers for the given settings. It rejects unknown settings
// and invalid values.
func (p Promise) checkersFor(given map[string]string) ([]checker.Named, error) {
	names := lists.Map(p.Settings, func(s Setting) string { return s.Name })
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch {
		case len(names) == 0:
			return nil, usage.Errorf("invalid %s %q: --workload %s has no settings", flagOf(name), assignment(name, given[name]), p.Name)
		case !slices.Contains(names, name) && !slices.Contains(names, anyName):
			return nil, usage.Errorf("invalid %s %q for --workload %s%s", flagOf(name), name, p.Name, nearest.Hint(name, names))
		}
	}
	a := arguments{given: p.withDefaults(given)}
	checkers := p.checkers(&a)
	return checkers, a.err
}
