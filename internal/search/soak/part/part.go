// Package part divides numbered runs among machines that do not talk to each other. Part 3/100 has
// the runs 3, 103, 203 and so on, so the total need not be known.
package part

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const maxCount = 100_000

// Syntax describes what Set accepts, for error messages.
const Syntax = "a part such as 3/100 (K/N, with K up to N and N up to 100000)"

// A Part is one of Count parts, with an Index from 1. The zero Part has all runs.
type Part struct{ Index, Count int }

// Set parses a part such as 3/100. 0/100 is 100/100, for schedulers that count from 0.
func (p *Part) Set(s string) error {
	before, after, _ := strings.Cut(s, "/")
	index, badIndex := strconv.Atoi(before)
	count, badCount := strconv.Atoi(after)
	if badIndex != nil || badCount != nil || count < 1 || count > maxCount || index < 0 || index > count {
		return fmt.Errorf("invalid value %q: must be %s", s, Syntax)
	}
	*p = Part{cmp.Or(index, count), count}
	return nil
}

// String returns the text that Set parses. It is empty for the zero Part.
func (p Part) String() string {
	if p.Whole() {
		return ""
	}
	return fmt.Sprintf("%d/%d", p.Index, p.Count)
}

// Type names the value of a flag in its help.
func (Part) Type() string { return "K/N" }

// MarshalText implements encoding.TextMarshaler.
func (p Part) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Part) UnmarshalText(text []byte) error { return p.Set(string(text)) }

// Whole reports whether p is the zero Part.
func (p Part) Whole() bool { return p.Count == 0 }

// Number returns the number, among all runs and from 1, of the run that follows the part's first n.
func (p Part) Number(n int) int { return max(1, p.Index) + n*max(1, p.Count) }

// Has reports whether the run with a number is in the part.
func (p Part) Has(number int) bool { return number > 0 && p.Share(number) > p.Share(number-1) }

// Share returns how many of the runs 1 to total are in the part.
func (p Part) Share(total int) int {
	if total < p.Number(0) {
		return 0
	}
	return 1 + (total-p.Number(0))/max(1, p.Count)
}

// Store returns the part's own results directory within dir, so that parts can share dir.
func (p Part) Store(dir string) string {
	if p.Whole() {
		return dir
	}
	return filepath.Join(dir, fmt.Sprintf("part-%d-of-%d", p.Index, p.Count))
}

// Settings are what all parts of one search or soak have in common, by name: the build, and the
// flags that decide what a run does.
type Settings map[string]string

// NewSettings returns the settings of a version of rift with the given flags.
func NewSettings(version string, flags map[string]string) Settings {
	s := Settings{"rift": version}
	for name, value := range flags {
		if !slices.Contains(ownFlags, name) {
			s["--"+name] = value
		}
	}
	return s
}

// ownFlags may differ from part to part.
var ownFlags = []string{"part", "jobs", "keep", "keep-going", "give-up", "disk-budget", "hosts", "context", "namespace", "image"}

// Diff describes how s differs from want, as in "--nodes: 3, not 5". It is empty if they are equal.
func (s Settings) Diff(want Settings) string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(s)), maps.Keys(want))
	slices.Sort(names)
	var diffs []string
	for _, name := range slices.Compact(names) {
		if s[name] != want[name] {
			diffs = append(diffs, fmt.Sprintf("%s: %s, not %s", name, cmp.Or(s[name], "the default"), cmp.Or(want[name], "the default")))
		}
	}
	return strings.Join(diffs, "; ")
}
