// Package nearest suggests corrections for misspelled names.
package nearest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/spf13/pflag"
)

// Name returns the allowed name that is closest to the given one, or an empty string if none is
// close. On a tie it prefers an anagram, since swapped letters are a common typo.
func Name(given string, allowed []string) string {
	best, distance := "", max(len(given)/3, 2)+1
	for _, name := range allowed {
		d := levenshtein.ComputeDistance(given, name)
		if d == 2 && letters(name) == letters(given) { // a swap is one mistake
			d = 1
		}
		if d < distance || d == distance && best != "" && letters(name) == letters(given) {
			best, distance = name, d
		}
	}
	return best
}

// letters returns the letters of a name, sorted.
func letters(name string) string {
	all := []rune(name)
	slices.Sort(all)
	return string(all)
}

// Hint returns the rest of an error message that begins like `invalid --as "run"` or
// `unknown field "prot"`. It suggests the closest allowed name, if there is one, and lists all:
//
//	invalid --as "run" (did you mean "ran"?): must be one of plan, ran
func Hint(given string, allowed []string) string {
	switch len(allowed) {
	case 0:
		return ": there are none to choose from"
	case 1:
		return ": must be " + allowed[0]
	}
	all := ": must be one of " + strings.Join(allowed, ", ")
	if strings.IndexAny(given, "0123456789") == 0 { // 8kB is not a typo for 8MB
		return all
	}
	return Suggestion(given, allowed) + all
}

// Suggestion returns ` (did you mean "name"?)` for the closest allowed name, or an empty string if
// none is close. Use it instead of [Hint] when there are too many names to list.
func Suggestion(given string, allowed []string) string {
	if name := Name(given, allowed); name != "" {
		return fmt.Sprintf(" (did you mean %q?)", name)
	}
	return ""
}

// Flag adds a suggestion to an error about an unknown flag. It returns other errors unchanged.
func Flag(err error, flags *pflag.FlagSet) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) || len(unknown.GetSpecifiedName()) < 2 {
		return err
	}
	var names []string
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if name := Name(unknown.GetSpecifiedName(), names); name != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, name)
	}
	return err
}
