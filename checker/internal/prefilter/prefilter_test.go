package prefilter

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestWords(t *testing.T) {
	for expr, want := range map[string][]string{
		`^\S+:\d+: Assertion .* failed`: {": assertion "},
		`(?i:\[FATAL\])|^panic:`:        {"[fatal]", "panic:"},
		`(abc)?d+`:                      {"d"},
		`abc|\d`:                        nil,
		`é`:                             nil,
	} {
		if r, err := Compile(expr); err != nil || !slices.Equal(r.words, want) {
			t.Errorf("%s: got %+v and %v, want %q", expr, r, err, want)
		}
	}
}

func TestTheFilterChangesNoResult(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	// The long s and the Kelvin sign fold to ASCII.
	letters := []string{"a", "A", "s", "S", "k", "K", "\u017f", "\u212a", "é", "É", " "}
	join := func(most int, parts []string) string {
		var b strings.Builder
		for range r.IntN(most + 1) {
			b.WriteString(parts[r.IntN(len(parts))])
		}
		return b.String()
	}
	skipped := 0
	for range 20_000 {
		expr := join(7, slices.Concat(letters, strings.Fields(`( ) (?i) (?i: | | * + ? {0,2} {2} . ^ $ \b [ak] [Kk]`)))
		re, err := Compile(expr)
		for i := 0; err == nil && i < 10; i++ {
			line := NewLine(join(5, append(letters, "\xff")))
			if got, want := re.Matches(line), re.exact.MatchString(line.text); got != want {
				t.Fatalf("%q on %q: got %t, want %t; the words are %q", expr, line.text, got, want, re.words)
			} else if !got && re.words != nil {
				skipped++
			}
		}
	}
	if skipped < 1000 {
		t.Errorf("only %d lines tested a filter", skipped)
	}
}
