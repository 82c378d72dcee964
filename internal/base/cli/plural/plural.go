// Package plural writes numbers with their nouns.
package plural

import (
	"strconv"
	"strings"
)

// Count returns a number with its noun: "1 key", "2 tries", "12,345 operations".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "ry"); ok {
		noun = stem + "rie"
	}
	return Thousands(n) + " " + noun + "s"
}

// Thousands writes a number with commas: "12,345".
func Thousands(n int) string {
	s := strconv.Itoa(n)
	for at := len(s) - 3; at > 0 && s[at-1] != '-'; at -= 3 {
		s = s[:at] + "," + s[at:]
	}
	return s
}
