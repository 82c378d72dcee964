package soak

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/internal/cli/plural"
)

// A missed is the functions of one package that never ran.
type missed struct {
	Package   string
	Functions []string // without their package
}

// Missed returns the store's functions for recovery, replication and errors that never ran, by
// package, the largest first.
func (s *Soak) Missed() (all []missed) {
	for _, p := range s.Functions {
		for _, name := range p.Missed {
			in, function := splitFunction(name)
			in = cmp.Or(in, p.Program)
			at := slices.IndexFunc(all, func(m missed) bool { return m.Package == in })
			if at < 0 {
				at, all = len(all), append(all, missed{Package: in})
			}
			all[at].Functions = append(all[at].Functions, function)
		}
	}
	slices.SortStableFunc(all, func(a, b missed) int { return len(b.Functions) - len(a.Functions) })
	return all
}

// splitFunction returns the Go package, Rust module or C++ class of a function, which is empty in
// C, and the rest of its name.
func splitFunction(name string) (in, function string) {
	if at := strings.LastIndex(name, "::"); at >= 0 {
		return name[:at], name[at+len("::"):]
	}
	dirs := strings.LastIndexByte(name[:strings.IndexAny(name+"[", "[(")], '/') + 1
	if base, function, ok := strings.Cut(name[dirs:], "."); ok && (dirs > 0 || base == "main" || strings.HasPrefix(function, "(")) {
		return name[:dirs] + base, function
	}
	return "", name
}

// functions says how much of the store's code has run, and names the most that has not.
func (s *Soak) functions() (lines []string) {
	const packages, names = 4, 3
	if s.IsSearch() && s.Counts.Invalid > 0 { // it has what it was looking for
		return nil
	}
	var shares []string
	for _, p := range s.Functions {
		shares = append(shares, fmt.Sprintf("%s of %s in %s", plural.Thousands(p.Ran()), plural.Thousands(p.Functions), p.Program))
	}
	if len(shares) == 0 {
		return nil
	}
	line, all, total := fmt.Sprintf("Functions that ran: %s.", strings.Join(shares, ", ")), s.Missed(), 0
	for _, m := range all {
		total += len(m.Functions)
	}
	if total > 0 {
		line += fmt.Sprintf(" By their names, %s of the others are for recovery, replication or errors:", plural.Thousands(total))
	}
	lines = append(lines, line)
	for _, m := range all[:min(len(all), packages)] {
		line := fmt.Sprintf("Never ran in %s: %s", m.Package, strings.Join(m.Functions[:min(len(m.Functions), names)], ", "))
		if more := len(m.Functions) - names; more > 0 {
			line += fmt.Sprintf(" and %d more", more)
		}
		lines = append(lines, line)
	}
	return lines
}

// gaps says which programs got no holds or no coverage, and why.
func (s *Soak) gaps() (lines []string) {
	if s.IsSearch() && s.Counts.Invalid > 0 { // it has what it was looking for
		return nil
	}
	for _, g := range s.Gaps {
		lines = append(lines, g.String()+".")
	}
	return lines
}
