package manual

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const ellipsis = "..."

var (
	// timing matches what differs between two runs on real nodes: durations and other numbers,
	// including those in the names of keys and nodes.
	timing = regexp.MustCompile(`\d+([.,]\d+)*( [µm]?s\b)?`)

	exitComment  = regexp.MustCompile(`#.*exits with (\d+)`)
	verdictCodes = map[string]int{"✓ VALID": 0, "✓ FIXED": 0, "✗ INVALID": 1, "? UNKNOWN": 2}
)

func withoutTiming(text string) string { return timing.ReplaceAllString(text, "0") }

// exit returns the exit code that the page states for a command.
func (s step) exit() (code int, stated bool) {
	if m := exitComment.FindStringSubmatch(s.command); m != nil {
		code, _ = strconv.Atoi(m[1]) // they are digits
		return code, true
	}
	for _, line := range s.shown {
		verdict, _, _ := strings.Cut(line, "  ")
		if code, ok := verdictCodes[verdict]; ok {
			return code, true
		}
	}
	return 0, false
}

// matches reports whether out begins with the shown lines. Unless exact is set, what depends on
// timing may differ.
func matches(shown []string, out string, exact bool) bool {
	pattern := ""
	for _, line := range shown {
		if !exact {
			line = withoutTiming(line)
		}
		if start, cut := strings.CutSuffix(line, ellipsis); !cut {
			pattern += regexp.QuoteMeta(line) + `\n`
		} else if start != "" {
			pattern += regexp.QuoteMeta(start) + `.*\n`
		} else {
			pattern += `(?:.*\n)*`
		}
	}
	if !exact {
		out = withoutTiming(out)
	}
	return regexp.MustCompile("^" + pattern).MatchString(out + "\n")
}

// refreshed replaces each shown line with the line of out that begins most like it. Lines with an
// ellipsis stay.
func refreshed(shown []string, out string) []string {
	fresh, rest := slices.Clone(shown), strings.Split(out, "\n")
	for i, line := range shown {
		if strings.HasSuffix(line, ellipsis) || len(rest) == 0 {
			continue
		}
		fresh[i] = slices.MaxFunc(rest, func(a, b string) int { return likeness(line, a) - likeness(line, b) })
		rest = rest[slices.Index(rest, fresh[i])+1:]
	}
	return fresh
}

// likeness returns the length of the common prefix of two lines, timing aside.
func likeness(a, b string) (n int) {
	a, b = withoutTiming(a)+"\n", withoutTiming(b)+"\n"
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func TestMatches(t *testing.T) {
	const out = "seed 2\nn1 read r2 after 2.8 ms\n✗ INVALID  1,200 lost; more\nreport\n"
	for shown, want := range map[string]struct{ exactly, roughly bool }{
		"seed 2": {true, true},
		"...\nn1 read r2 after 2.8 ms\n✗ INVALID  1,200 lost; ...": {true, true},
		"...\nn3 read r17 after 1 s\n✗ INVALID  9 lost; more":      {false, true},
		"n1 read r2 after 2.8 ms":                                  {},
		"seed 2\n✗ INVALID  ...":                                   {},
		"...\nreport\n...\nseed 2":                                 {},
		"...\n✗ INVALID  1,200 lost":                               {},
		"...\n✓ VALID  1,200 lost; more":                           {},
	} {
		lines := strings.Split(shown, "\n")
		if a, b := matches(lines, out, true), matches(lines, out, false); a != want.exactly || b != want.roughly {
			t.Errorf("%q matches exactly: %t, roughly: %t; want %+v", shown, a, b, want)
		}
	}
	got := refreshed([]string{"...", "n5 read null", "✗ INVALID  Something else."}, out)
	if want := []string{"...", "n1 read r2 after 2.8 ms", "✗ INVALID  1,200 lost; more"}; !slices.Equal(got, want) {
		t.Errorf("refreshed: got %q, want %q", got, want)
	}
}
