// Package modelarg adjusts a workload's checkers to what a store guarantees. The arguments come
// from --model-arg and from the model field of a system file. They have the same names and meanings
// as when a history file is checked.
package modelarg

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/txn"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/lists"
	"rift/workloads"
)

// An argument is a setting of one kind of checker.
type argument struct {
	name string
	// weaker is the value that asks less of a store than the workload does; it may be empty.
	weaker string
	check  func(value string) error
	// apply returns the checker with a valid value, or false if it does not take the argument.
	apply func(c checker.Checker, value string) (checker.Checker, bool)
}

// define returns an argument of the checkers of type C.
func define[C checker.Checker, V any](name, weaker string, parse func(string) (V, error), set func(*C, V)) argument {
	return argument{
		name: name, weaker: weaker,
		check: func(value string) error {
			_, err := parse(value)
			return err
		},
		apply: func(c checker.Checker, value string) (checker.Checker, bool) {
			own, ok := c.(C)
			if !ok {
				return c, false
			}
			if v, err := parse(value); err == nil {
				set(&own, v)
			}
			return own, true
		},
	}
}

var arguments = []argument{
	define("at-least-once", "true", boolean, func(c *checker.TotalQueue, v bool) { c.AtLeastOnce = v }),
	define("fifo", "false", boolean, func(c *checker.TotalQueue, v bool) { c.FIFO = v }),
	define("eventual", "true", boolean, func(c *checker.SetFull, v bool) { c.Eventual = v }),
	define("sessions", "true", boolean, func(c *checker.Prefix, v bool) { c.Sessions = v }),
	define("convergent", "false", boolean, func(c *checker.Causal, v bool) { c.Convergent = v }),
	define("fenced", "false", boolean, func(c *checker.MutualExclusion, v bool) { c.Fenced = v }),
	define("leased", "true", boolean, func(c *checker.MutualExclusion, v bool) { c.Leased = v }),
	define("overdraft", "", boolean, func(c *checker.Bank, v bool) { c.Overdraft = v }),
	define("total", "", amount, func(c *checker.Bank, v int) { c.Total = v }),
	define("bound", "", duration, func(c *checker.StaleBound, v time.Duration) { c.Bound = v }),
	define("only", "", guarantees, func(c *checker.Sessions, v []string) { c.Only = v }),
	define("keys", "", keyAssumption, func(c *txn.Checker, v txn.KeyAssumption) { c.Keys = v }),
	{name: initial, check: checkInitial, apply: func(c checker.Checker, _ string) (checker.Checker, bool) { return c, false }},
}

func boolean(s string) (bool, error) {
	if s != "true" && s != "false" {
		return false, errors.New("must be true or false")
	}
	return s == "true", nil
}

func amount(s string) (int, error) {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 {
		return 0, errors.New("must be a whole number, 0 or more")
	}
	return n, nil
}

func duration(s string) (time.Duration, error) {
	d, err := time.ParseDuration(s)
	if err != nil || d < 0 {
		return 0, errors.New("must be a duration such as 1.5s")
	}
	return d, nil
}

func guarantees(s string) ([]string, error) {
	all := []string{checker.ReadYourWrites, checker.MonotonicReads, checker.MonotonicWrites, checker.WritesFollowReads}
	switch {
	case s == "all":
		return nil, nil
	case slices.Contains(all, s):
		return []string{s}, nil
	}
	return nil, fmt.Errorf("must be one of all, %s", strings.Join(all, ", "))
}

func keyAssumption(s string) (txn.KeyAssumption, error) {
	names := []string{txn.NoAssumption: "none", txn.SequentialKeys: "sequential", txn.LinearizableKeys: "linearizable"}
	i := slices.Index(names, s)
	if i < 0 {
		return 0, errors.New("must be none, sequential or linearizable")
	}
	return txn.KeyAssumption(i), nil
}

// Names returns the names of all arguments.
func Names() []string {
	return lists.Map(arguments, func(a argument) string { return a.name })
}

// Of returns the names of the arguments that a workload takes.
func Of(w workloads.Workload) []string {
	var names []string
	for _, a := range arguments {
		if a.fits(w) {
			names = append(names, a.name)
		}
	}
	return names
}

func (a argument) fits(w workloads.Workload) bool {
	if a.name == initial {
		return slices.Contains(w.Needs, "read") && slices.Contains(w.Needs, "write")
	}
	return slices.ContainsFunc(w.Checkers(), func(c checker.Named) bool {
		if t, ok := c.Checker.(txn.Checker); ok && t.Kind != txn.Register {
			return false // a list shows the order of its writes by itself
		}
		_, ok := a.apply(c.Checker, "")
		return ok
	})
}

// CheckValue returns an error if the argument is unknown, or if the value is invalid for it.
func CheckValue(name, value string) error {
	i := slices.IndexFunc(arguments, func(a argument) bool { return a.name == name })
	if i < 0 {
		return fmt.Errorf("unknown argument %q%s", name, nearest.Hint(name, Names()))
	}
	if err := arguments[i].check(value); err != nil {
		return fmt.Errorf("invalid %s %q: %w", name, value, err)
	}
	return nil
}

// Check returns an error unless the workload takes all the arguments, and their values are valid.
func Check(w workloads.Workload, args map[string]string) error {
	taken := Of(w)
	for _, name := range slices.Sorted(maps.Keys(args)) {
		switch {
		case len(taken) == 0:
			return fmt.Errorf("the workload %s takes no arguments", w.Name)
		case !slices.Contains(taken, name):
			return fmt.Errorf("the workload %s does not take %q%s", w.Name, name, nearest.Hint(name, taken))
		}
		if err := CheckValue(name, args[name]); err != nil {
			return err
		}
	}
	return nil
}

// Select returns the arguments of all the maps that a workload takes, or nil if there are none. A
// later map overrides an earlier one.
func Select(w workloads.Workload, from ...map[string]string) map[string]string {
	var args map[string]string
	for _, name := range Of(w) {
		for _, m := range from {
			if value, ok := m[name]; ok {
				if args == nil {
					args = make(map[string]string)
				}
				args[name] = value
			}
		}
	}
	return args
}

// Apply returns the workload with the arguments applied to its checkers. Pass the history through
// [Normalize] before checking it.
func Apply(w workloads.Workload, args map[string]string) workloads.Workload {
	own := w.Checkers
	w.Checkers = func() []checker.Named {
		all := own()
		for _, a := range arguments {
			value, given := args[a.name]
			for i := 0; given && i < len(all); i++ {
				all[i].Checker, _ = a.apply(all[i].Checker, value)
			}
		}
		return all
	}
	return w
}

// Weaker returns sets of additional arguments that make a workload require less of a store: first
// each argument alone, then all together.
func Weaker(w workloads.Workload, given map[string]string) []map[string]string {
	var sets []map[string]string
	together := make(map[string]string)
	for _, a := range arguments {
		if _, set := given[a.name]; !set && a.weaker != "" && a.fits(w) {
			sets = append(sets, map[string]string{a.name: a.weaker})
			together[a.name] = a.weaker
		}
	}
	if len(together) > 1 {
		sets = append(sets, together)
	}
	return sets
}
