package soak

import (
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rift/internal/cli/shell"
	"rift/internal/harness/finding"
)

// A Place identifies a failure in a soak.
type Place struct {
	Run   int // its number
	Index int // among the run's failures
}

// Findings returns the findings among the soak's groups of failures.
func (s *Soak) Findings() (all []finding.Finding) {
	for _, g := range s.Failures {
		all = append(all, g.Finding)
	}
	return all
}

// AllFailures returns the failures of all runs, and their places. The Members of the soak's
// findings are indexes into both.
func (s *Soak) AllFailures() (all []finding.Failure, places []Place) {
	for _, r := range s.Runs {
		if r.Outcome != OutcomeInvalid {
			continue
		}
		failures := r.Failures
		if len(failures) == 0 {
			failures = finding.Parse(r.symptoms(), r.Reason, r.Faults)
		}
		for i, f := range failures {
			all, places = append(all, f), append(places, Place{r.Number, i})
		}
	}
	return all, places
}

// symptoms returns the run's Alike, which has each checker's first kind of violation, with the
// other kinds.
func (r Run) symptoms() string {
	all := r.Alike
	for _, v := range r.Violations {
		if !strings.Contains(all, v.String()) {
			all += CauseSeparator + v.String()
		}
	}
	return all
}

// findings groups the failures of all runs by cause.
func (s *Soak) findings() []Group {
	groups := []Group{}
	failures, places := s.AllFailures()
	for _, f := range finding.Group(failures) {
		first := s.run(places[f.Members[0]].Run)
		g := Group{What: strings.Join(f.Symptoms, CauseSeparator), Reason: first.Reason, Finding: f, example: first.Number}
		if first.Dir != "" {
			g.Dir = path.Join(first.Dir, f.Example.Shrunk)
		}
		for _, i := range f.Members {
			g.Runs = append(g.Runs, places[i].Run)
		}
		slices.Sort(g.Runs)
		g.Runs = slices.Compact(g.Runs)
		groups = append(groups, g)
	}
	s.excuse(groups, failures, places)
	return groups
}

// example returns the run that shows a group best. For a finding that has been shrunk, its Dir is
// that of the smaller run.
func (s *Soak) example(g Group) Run {
	r := s.run(g.example)
	if g.Example.Shrunk != "" && g.Dir != "" {
		r.Dir, r.Thinned = g.Dir, false
	}
	return r
}

// story returns the sentences that describe a group.
func (s *Soak) story(g Group) []string {
	if len(g.Example.Story) == 0 {
		return []string{s.example(g).Reason}
	}
	return g.Example.Story
}

// extent says in which runs a finding showed, and how.
func (s *Soak) extent(g Group) string {
	const most = 5
	symptoms := strings.Join(g.Symptoms[:min(len(g.Symptoms), most)], CauseSeparator)
	if len(g.Symptoms) > most {
		symptoms += " and others"
	}
	return "Seen in " + s.numbers(g) + ", as " + symptoms + "." + s.listingNotes(g)
}

// shrinkCommand returns the command line that shrinks a finding of the soak in dir, or "" if that
// has been done or cannot be.
func (s *Soak) shrinkCommand(g Group, dir string) string {
	r := s.example(g)
	if g.Title == "" || g.Example.Minimal || !r.replayable() {
		return ""
	}
	args := []string{"shrink", filepath.Join(dir, r.Dir)}
	if at := slices.IndexFunc(r.Failures, func(f finding.Failure) bool { return f.Symptom == g.Example.Symptom }); at > 0 && g.Example.Shrunk == "" {
		args = append(args, "--failure", strconv.Itoa(at+1))
	}
	return shell.Rift(args...)
}
