// Package secret keeps passwords, tokens and keys out of what Rift stores.
//
// Files that a replay reads are concealed: a placeholder such as {secret:DB_PASSWORD} replaces the
// value, and [Set.Reveal] restores it. Logs are redacted: asterisks replace the value for good.
//
// A value such as "postgres" or "1" also occurs where it is not secret. Replacing it there would
// corrupt the data and give the value away. So the less distinctive a value is, the more its
// context must look like that of a secret.
package secret

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// Secret is a value that must not be stored.
type Secret struct {
	Name  string // uppercase letters, digits and _
	Value string

	ordinary bool // it is also a word of the program; see [Set.Beside]
}

// Set is a list of secrets with distinct names and values. The zero value is empty.
type Set []Secret

// Of returns a set of values whose names do not matter.
func Of(values ...string) (s Set) {
	for _, v := range values {
		s.Add("secret", v)
	}
	return s
}

var notInName = regexp.MustCompile(`[^A-Z0-9]+`)

// normalize returns a name as that of a variable.
func normalize(name string) string {
	return strings.Trim(notInName.ReplaceAllString(strings.ToUpper(name), "_"), "_")
}

// Add trims white space from a value and adds it, unless it is empty or already in the set. If the
// name is taken, Add appends a number to it.
func (s *Set) Add(name, value string) {
	value = strings.TrimSpace(value)
	if value == "" || placeholder.MatchString(value) || slices.ContainsFunc(*s, func(o Secret) bool { return o.Value == value }) {
		return
	}
	stem := cmp.Or(normalize(name), "SECRET")
	taken := make(map[string]bool, len(*s))
	for _, one := range *s {
		taken[one.Name] = true
	}
	name = stem
	for n := 2; taken[name]; n++ {
		name = fmt.Sprint(stem, "_", n)
	}
	*s = append(*s, Secret{Name: name, Value: value})
}

// Values returns the values.
func (s Set) Values() []string {
	return lists.Map(s, func(one Secret) string { return one.Value })
}

// Get returns the value of the secret with a name, or "".
func (s Set) Get(name string) string {
	return lists.First(s, func(one Secret) bool { return one.Name == name }).Value
}

const variablePrefix = "RIFT_SECRET_"

// IsVariable reports whether an environment variable is the [Variable] of some secret.
func IsVariable(name string) bool { return strings.HasPrefix(name, variablePrefix) }

// Variable returns the environment variable that supplies the secret of this name to a replay.
func Variable(name string) string { return variablePrefix + normalize(name) }

// FromEnv returns a secret from its Variable, or from the file that the variable with the suffix
// _FILE names. It is empty if neither is set.
func FromEnv(name string) (string, error) {
	path := os.Getenv(Variable(name) + "_FILE")
	if value := os.Getenv(Variable(name)); value != "" || path == "" {
		return strings.TrimSpace(value), nil
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("$%s_FILE: %w", Variable(name), err)
	}
	return strings.TrimSpace(string(b)), nil
}

// OptionName returns the name of the secret that is given as an option with --set.
func OptionName(option string) string { return normalize("set " + option) }
