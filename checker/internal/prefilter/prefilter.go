// Package prefilter speeds up regular expressions that match few of many lines. It derives some
// strings, one of which each match must contain, and skips the lines that have none of them.
package prefilter

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"
)

// A Regexp is a regular expression with its filter.
type Regexp struct {
	exact *regexp.Regexp
	words []string // in lower case; nil if any line may match
}

// Compile is like [regexp.Compile].
func Compile(expr string) (*Regexp, error) {
	exact, err := regexp.Compile(expr)
	if err != nil {
		return nil, err
	}
	tree, err := syntax.Parse(expr, syntax.Perl)
	if err != nil {
		return nil, err
	}
	return &Regexp{exact, required(tree)}, nil
}

// A Line is a string that has been prepared for any number of expressions.
type Line struct{ text, lower string }

// NewLine prepares a string.
func NewLine(text string) Line {
	// Lower case is all that case folding does to ASCII, except that it equates s with a long s.
	return Line{text, strings.ReplaceAll(strings.ToLower(text), "\u017f", "s")}
}

// Matches reports whether the line contains a match.
func (r *Regexp) Matches(l Line) bool {
	has := func(word string) bool { return strings.Contains(l.lower, word) }
	return (r.words == nil || slices.ContainsFunc(r.words, has)) && r.exact.MatchString(l.text)
}

// required returns some words in ASCII, one of which each match contains. It returns nil if it
// finds none.
func required(re *syntax.Regexp) (words []string) {
	switch re.Op {
	case syntax.OpLiteral:
		if !slices.ContainsFunc(re.Rune, func(r rune) bool { return r >= utf8.RuneSelf }) {
			return []string{strings.ToLower(string(re.Rune))}
		}
	case syntax.OpCapture, syntax.OpPlus:
		return required(re.Sub[0])
	case syntax.OpConcat:
		for _, sub := range re.Sub {
			if others := required(sub); shortest(others) > shortest(words) {
				words = others
			}
		}
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			others := required(sub)
			if others == nil {
				return nil
			}
			words = append(words, others...)
		}
	}
	return words
}

// shortest returns the length of the shortest word, or 0 if there is none.
func shortest(words []string) int {
	if words == nil {
		return 0
	}
	return len(slices.MinFunc(words, func(a, b string) int { return len(a) - len(b) }))
}
