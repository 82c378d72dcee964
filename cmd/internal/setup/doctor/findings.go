package doctor

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
)

// Findings holds all that a doctor has found.
type Findings []Finding

// Exit returns the exit code: 0 unless something is missing that is not optional.
func (all Findings) Exit() int {
	if slices.ContainsFunc(all, func(f Finding) bool { return !f.Available && !f.Spare }) {
		return ExitMissing
	}
	return 0
}

// lacks reports whether a machine lacks a feature.
func (all Findings) lacks(feature string) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return f.Name == feature && !f.Available })
}

// nodesIsolated reports whether nodes cannot reach each other, so that no fault can be tried.
func (all Findings) nodesIsolated() bool { return all.lacks(forwarding) || all.lacks(agent) }

// explain names a feature as the cause of a finding, if both are unavailable. The finding then has
// no remedy of its own.
func (all Findings) explain(f Finding, feature string) Finding {
	if !f.Available && all.lacks(feature) {
		f.Cause, f.Get = feature, ""
	}
	return f
}

// A problem is a finding that is unavailable, with the names of the others that it accounts for.
type problem struct {
	Finding
	others []string
}

// problems returns each cause once, the optional ones last.
func (all Findings) problems() (list []problem) {
	for _, f := range all {
		if f.Available {
			continue
		}
		at := slices.IndexFunc(list, func(p problem) bool {
			return p.Name == f.Cause || p.Where == f.Where && p.Why == f.Why && p.Get == f.Get
		})
		switch {
		case at < 0:
			list = append(list, problem{Finding: f})
		case f.Name != list[at].Name && !slices.Contains(list[at].others, f.Name):
			list[at].others = append(list[at].others, f.Name)
		}
	}
	needed := slices.DeleteFunc(slices.Clone(list), func(p problem) bool { return p.Spare })
	return append(needed, slices.DeleteFunc(list, func(p problem) bool { return !p.Spare })...)
}

// Summary says how many faults work on each kind of cluster.
func (all Findings) Summary() string {
	var parts []string
	for _, cluster := range Clusters {
		tried, work := 0, 0
		for _, f := range all {
			if f.Where == cluster && isFault(f.Name) {
				if tried++; f.Available {
					work++
				}
			}
		}
		if tried > 0 {
			parts = append(parts, fmt.Sprintf("%d of %d faults work with --cluster %s.", work, tried, cluster))
		}
	}
	if len(parts) == 0 {
		return "No fault could be tried on real nodes."
	}
	return strings.Join(parts, " ")
}

// PrintProblems prints what is unavailable, with one remedy for each cause.
func (all Findings) PrintProblems(w io.Writer) error {
	for _, p := range all.problems() {
		if err := p.print(w); err != nil {
			return err
		}
	}
	return nil
}

func (p problem) print(w io.Writer) error {
	text := fmt.Sprintf("\n%s\n", p.Finding)
	if len(p.others) > 0 {
		text += fmt.Sprintf("  Also unavailable for this reason: %s.\n", strings.Join(p.others, ", "))
	}
	switch {
	case p.Command != "":
		text += fmt.Sprintf("  To enable it, %s:\n", p.Get)
	case p.Get != "" && isFault(p.Name):
		text += fmt.Sprintf("  It needs %s.\n", p.Get)
	case p.Get != "":
		text += fmt.Sprintf("  To enable it, %s.\n", p.Get)
	}
	_, err := io.WriteString(w, shell.Advice(text))
	if err == nil && p.Command != "" {
		_, err = fmt.Fprintf(terminal.Unfolded(w), "    %s\n", p.Command) // a wrapped one could not be pasted
	}
	return err
}
