package promise

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"rift/checker/txn"
	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runspec"
)

// arguments holds the values of a promise's settings by name. Its methods parse them, and keep the
// first error.
type arguments struct {
	given map[string]string
	err   error
}

// number parses an integer of at least min.
func (a *arguments) number(name string, min int) int {
	n, err := strconv.Atoi(a.given[name])
	if err != nil || n < min {
		a.reject(name, fmt.Sprintf(": must be an integer, %d or more", min))
	}
	return n
}

func (a *arguments) boolean(name string) bool {
	return a.oneOf(name, []string{"false", "true"}) == "true"
}

// oneOf parses one of the allowed values.
func (a *arguments) oneOf(name string, allowed []string) string {
	if given := a.given[name]; !slices.Contains(allowed, given) {
		a.reject(name, nearest.Hint(given, allowed))
	}
	return a.given[name]
}

// level parses the isolation level.
func (a *arguments) level() txn.Model {
	m, err := txn.ParseModel(a.given[ConsistencyModel])
	if err != nil {
		a.reject(ConsistencyModel, nearest.Hint(a.given[ConsistencyModel], runspec.Levels()))
	}
	return m
}

func (a *arguments) duration(name string) time.Duration {
	d, err := time.ParseDuration(a.given[name])
	if err != nil || d < 0 {
		a.reject(name, ": must be a duration such as 1.5s")
	}
	return d
}

// allJSON returns all values, each of which must be JSON.
func (a *arguments) allJSON() map[string]string {
	for _, name := range slices.Sorted(maps.Keys(a.given)) {
		if !json.Valid([]byte(a.given[name])) {
			a.reject(name, fmt.Sprintf(": must be a JSON value, such as %s=0", name))
		}
	}
	return a.given
}

// reject records an invalid value, unless there is an earlier one. The hint ends the message.
func (a *arguments) reject(name, hint string) {
	if a.err == nil {
		a.err = usage.Errorf("invalid %s %q%s", flagOf(name), assignment(name, a.given[name]), hint)
	}
}
