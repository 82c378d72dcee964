package scenario

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// decode decodes one JSON value, and keeps its numbers exact.
func decode(text []byte) (value any, err error) {
	if !json.Valid(text) {
		return nil, errors.New("not JSON")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return value, d.Decode(&value)
}

// match reports whether a JSON value fits a pattern, and sets the variables that the pattern names.
// A pattern is the value itself, except that:
//
//   - an object may have further fields, and a missing field equals false, 0, "", [] and null
//   - ["...", P] is an array with an element that fits P, and ["not", P] one without
//   - "?NAME" is any string or number but "" and 0, and sets the variable; "?" sets none
//   - ">N" is a number above N, and "~RE" a string that matches the regular expression
func (v variables) match(pattern, got any) bool {
	switch p := pattern.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		return ok && !slices.ContainsFunc(slices.Sorted(maps.Keys(p)), func(name string) bool { return !v.match(p[name], object[name]) })
	case []any:
		array, ok := got.([]any)
		switch {
		case !ok && got != nil:
			return false
		case len(p) == 2 && (p[0] == "..." || p[0] == "not"):
			return slices.ContainsFunc(array, func(e any) bool { return v.match(p[1], e) }) == (p[0] == "...")
		}
		return slices.EqualFunc(p, array, v.match)
	case string:
		return v.matchString(p, got)
	}
	return pattern == got || got == nil && isZero(pattern)
}

func (v variables) matchString(pattern string, got any) bool {
	text, isString := got.(string)
	number, isNumber := got.(json.Number)
	switch {
	case strings.HasPrefix(pattern, "?") && (isString || isNumber):
		v[pattern[1:]] = fmt.Sprint(got)
		return !isZero(got)
	case strings.HasPrefix(pattern, ">"):
		n, err := number.Int64()
		limit, wrong := strconv.ParseInt(pattern[1:], 10, 64)
		return err == nil && wrong == nil && n > limit
	case strings.HasPrefix(pattern, "~"):
		matched, _ := regexp.MatchString(pattern[1:], text)
		return matched
	}
	return pattern == text && (isString || got == nil)
}

func isZero(value any) bool {
	if array, ok := value.([]any); ok {
		return len(array) == 0
	}
	return value == nil || value == false || value == "" || value == json.Number("0")
}
