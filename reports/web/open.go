package web

import (
	"path"
	"slices"

	"rift/checker"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/reports"
	"rift/reports/store"
)

// standing says what is open now. It takes the findings from the soaks, which know their history.
type standing struct {
	Nights  []latestNight
	Changes []*reports.Soak // the latest soaks of changes
	names   []string        // of all soaks that it stands for
}

// latestNight is the latest soak of a system, apart from those of changes.
type latestNight struct {
	*reports.Soak
	Open, Fixed []trackedFinding
}

// trackedFinding is a line in the list of a night's findings.
type trackedFinding struct {
	Label, Name string
	Entry       int // in the soak's summary; 0 if that does not have it
}

// standingOf returns the standing after some soaks, which are given the newest first.
func standingOf(soaks []*reports.Soak) (s standing) {
	const maxChanges = 10
	for _, soak := range soaks {
		switch {
		case soak.IsSearch() || soak.IsGate():
			continue
		case ledger.Base(soak) != "":
			s.Changes = append(s.Changes, soak)
		case !slices.ContainsFunc(s.Nights, func(n latestNight) bool { return n.System == soak.System }):
			s.Nights = append(s.Nights, nightOf(soak))
		}
		s.names = append(s.names, soak.Name)
	}
	s.Changes = s.Changes[:min(len(s.Changes), maxChanges)]
	return s
}

func nightOf(soak *reports.Soak) latestNight {
	n := latestNight{Soak: soak}
	for _, g := range soak.Failures {
		if g.Status != ledger.NotPromised {
			n.Open = append(n.Open, trackedFinding{ledger.Label(g), g.Name(), g.Entry})
		}
	}
	for _, e := range soak.Earlier {
		if line := (trackedFinding{Label: string(e.Trend), Name: e.Name()}); e.Trend == ledger.NotSeen {
			n.Open = append(n.Open, line)
		} else if e.Trend == ledger.Fixed {
			n.Fixed = append(n.Fixed, line)
		}
	}
	return n
}

// Colour returns the soak's verdict, except that it is not valid while a finding is open.
func (n latestNight) Colour() checker.Verdict {
	if n.Verdict == checker.Valid && len(n.Open) > 0 {
		return checker.Unknown
	}
	return n.Verdict
}

// others returns those of some runs that belong to none of the soaks.
func (s standing) others(runs []store.Run) []store.Run {
	return lists.Filter(runs, func(r store.Run) bool { return !slices.Contains(s.names, path.Dir(r.Dir)) })
}
