// Package prose formats times, names and operations the same way in every report.
package prose

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"rift/checker"
	"rift/internal/base/lists"
)

// Lead returns the first sentence of a verdict's reason.
func Lead(reason string) string {
	first, _ := split(reason)
	return first
}

// Rest returns a verdict's reason without its first sentence.
func Rest(reason string) string {
	_, rest := split(reason)
	return rest
}

// sentenceEnd matches a full stop between two sentences. A full stop in a number or name has no
// space after it.
var sentenceEnd = regexp.MustCompile(`\. +[\p{Lu}\d("]`)

func split(reason string) (first, rest string) {
	at := sentenceEnd.FindStringIndex(reason)
	if at == nil {
		return reason, ""
	}
	return reason[:at[0]+1], strings.TrimSpace(reason[at[0]+1:])
}

// Spaced replaces the hyphens and underscores in a name with spaces.
func Spaced(name string) string { return strings.NewReplacer("_", " ", "-", " ").Replace(name) }

// Capitalize upper-cases the first letter of s.
func Capitalize(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	if size == 0 {
		return s
	}
	return string(unicode.ToUpper(first)) + s[size:]
}

// Clip shortens s to at most the given number of runes, ending in an ellipsis if it was longer.
func Clip(s string, runes int) string {
	if len(s) <= runes || utf8.RuneCountInString(s) <= runes {
		return s
	}
	cut := 0
	for i := range s {
		if cut == runes-1 {
			return s[:i] + "…"
		}
		cut++
	}
	return s
}

// Moment formats a time since the start of the run, to the millisecond.
func Moment(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }

// Pairs formats a map as "key=value, key=value", sorted by key.
func Pairs(m map[string]string) string {
	return lists.Join(slices.Sorted(maps.Keys(m)), ", ", func(k string) string { return k + "=" + m[k] })
}

// Seconds formats a duration: "12.345 s", "857 ms", "3.2 ms", "70 µs". It rounds to milliseconds
// from one second up, and to three digits below that.
func Seconds(d time.Duration) string {
	unit, name := time.Second, " s"
	switch {
	case d == 0 || d >= time.Second || d <= -time.Second:
	case d >= time.Millisecond || d <= -time.Millisecond:
		unit, name = time.Millisecond, " ms"
	default:
		unit, name = time.Microsecond, " µs"
	}
	value, digits := float64(d)/float64(unit), 3
	if unit < time.Second {
		digits = 3 - len(strconv.Itoa(int(math.Abs(value))))
	}
	text := strconv.FormatFloat(value, 'f', digits, 64)
	if digits > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text + name
}

// Visible escapes control characters and other unprintable ones, and replaces invalid UTF-8 with
// U+FFFD.
func Visible(s string) string {
	if utf8.ValidString(s) && strings.IndexFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) < 0 {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
	}
	return b.String()
}

// Mark returns a symbol for a verdict, so that colour is not the only cue.
func Mark(v checker.Verdict) string {
	switch v {
	case checker.Valid:
		return "✓"
	case checker.Invalid:
		return "✗"
	default:
		return "?"
	}
}

// JoinInts formats numbers as "1, 2, 3".
func JoinInts(list []int) string {
	return lists.Join(list, ", ", strconv.Itoa)
}

// List joins items as in a sentence: "a", "a and b", "a, b, and c".
func List(items []string) string {
	if len(items) <= 2 {
		return strings.Join(items, " and ")
	}
	last := len(items) - 1
	return strings.Join(items[:last], ", ") + ", and " + items[last]
}

// FirstFew joins the first n elements of a list, and says how many more there are.
func FirstFew(list []string, n int) string {
	if len(list) > n {
		return strings.Join(list[:n], ", ") + fmt.Sprintf(" and %d more", len(list)-n)
	}
	return strings.Join(list, ", ")
}
