package suite

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
)

// This file passes those parts of [history.Surroundings] to a program that the simulation itself
// cannot provide.

//go:embed rift_order.py
var orderPlugin string

// Modules returns the files that a command needs in the directory that [WithSurroundings] gets.
func Modules(e history.Exec) map[string]string {
	if e.Surroundings.Tests == 0 || e.Runner != "" {
		return nil
	}
	return map[string]string{"rift_order.py": orderPlugin}
}

var (
	pytestArg = regexp.MustCompile(`^(\S*/)?pytest(-3)?$`)
	// fixesOrder matches the arguments with which a user has chosen the order of the tests, or has
	// made Python ignore its search path.
	fixesOrder = regexp.MustCompile(`^--?(test\.)?shuffle|^-[IE]$|^--(ff|nf|sw|failed-first|new-first|stepwise)$`)
)

// CanShuffle reports whether [WithSurroundings] can change the order of a program's tests.
func CanShuffle(e history.Exec) bool {
	isPytest := slices.ContainsFunc(e.Args[:min(len(e.Args), 3)], pytestArg.MatchString)
	return (e.Runner != "" || isPytest) && !slices.ContainsFunc(e.Args, fixesOrder.MatchString)
}

// HasVariable reports whether a program's environment has a variable.
func HasVariable(e history.Exec, name string) bool {
	return slices.Contains(e.Secrets, name) || slices.ContainsFunc(e.Env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
}

// WithSurroundings returns the result of [ForRun] with its time zone and its order of tests.
// modules is where it sees its [Modules].
func WithSurroundings(e history.Exec, modules string) history.Exec {
	s := e.Surroundings
	if e.Args, e.Env = slices.Clone(e.Args), slices.Clone(e.Env); s.Zone != "" {
		e.Env = append(e.Env, "TZ="+s.Zone)
	}
	switch {
	case s.Tests == 0 || !CanShuffle(e):
	case e.Runner == history.GoTests:
		e.Args = slices.Insert(e.Args, 1, fmt.Sprint("-test.shuffle=", s.Tests))
	case e.Runner == history.RustTests: // the flag is unstable
		e.Args = slices.Insert(e.Args, 1, "-Zunstable-options")
		e.Env = append(e.Env, "RUSTC_BOOTSTRAP=1", fmt.Sprint("RUST_TEST_SHUFFLE_SEED=", s.Tests))
	default:
		search := "PYTHONPATH=" + modules
		if at := slices.IndexFunc(e.Env, func(v string) bool { return strings.HasPrefix(v, "PYTHONPATH=") }); at >= 0 {
			search = e.Env[at] + ":" + modules
		}
		e.Args = slices.Insert(e.Args, slices.IndexFunc(e.Args, pytestArg.MatchString)+1, "-p", "rift_order")
		e.Env = append(e.Env, search, fmt.Sprint("RIFT_TEST_ORDER=", s.Tests))
	}
	return e
}
