// Package lists transforms and searches slices in the ways that package slices lacks.
package lists

import (
	"slices"
	"strings"
)

// Map returns the result of f for each element, or nil if the list is empty.
func Map[T, R any](list []T, f func(T) R) []R {
	results := slices.Grow([]R(nil), len(list))
	for _, v := range list {
		results = append(results, f(v))
	}
	return results
}

// Strings converts the elements to plain strings.
func Strings[T ~string](list []T) []string {
	return Map(list, func(v T) string { return string(v) })
}

// Join formats the elements, and puts a separator between them.
func Join[T any](list []T, separator string, format func(T) string) string {
	return strings.Join(Map(list, format), separator)
}

// Filter returns a new slice of the elements that match, or nil if none does.
func Filter[T any](list []T, match func(T) bool) (kept []T) {
	for _, v := range list {
		if match(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// Count returns how many elements match.
func Count[T any](list []T, match func(T) bool) (n int) {
	for _, v := range list {
		if match(v) {
			n++
		}
	}
	return n
}

// Find returns the first element that matches, and reports whether there is one.
func Find[T any](list []T, match func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i], true
	}
	return found, false
}

// First returns the first element that matches, or the zero value if none does.
func First[T any](list []T, match func(T) bool) T {
	found, _ := Find(list, match)
	return found
}

// AddOnce appends each value that the list does not contain yet.
func AddOnce[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// InTurns returns the elements so that each key has a turn before any has another. Within a turn,
// they keep their order.
func InTurns[T any, K comparable](list []T, key func(T) K) []T {
	var turns [][]T
	seen := make(map[K]int)
	for _, v := range list {
		turn := seen[key(v)]
		if seen[key(v)]++; turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], v)
	}
	return slices.Concat(turns...)
}

// CountTrue returns how many values of a map are true.
func CountTrue[K comparable](m map[K]bool) (n int) {
	for _, value := range m {
		if value {
			n++
		}
	}
	return n
}
