package stores

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/replication"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
)

// A brief fault soon after the start may cause no failover although the store has one. So a soak
// that has seen none takes nodes of a settled cluster away for long, before it concludes anything.
const (
	absenceSource   = "long absence"
	absenceAttempts = 3
	// The first faults may miss a leader that the store does not name. They get this many runs.
	runsForFailover = 4
)

// needsAbsence reports whether runs have ended without a sign of the failover that is required.
func (s *Subject) needsAbsence() bool {
	r := s.record
	return s.hasAbsence && ledger.Lacks(r, ledger.Failover) && !r.Replication.FailedOver() && r.Replication.Failover == 0 &&
		!r.Replication.LacksFailover() && r.Counts.Valid+r.Counts.Invalid+r.Counts.Unknown > 0 && r.Turns[absenceSource] < absenceAttempts &&
		!slices.ContainsFunc(r.Runs, func(r ledger.Run) bool {
			return r.Source == absenceSource && (!r.Ended() || ledger.Checked(r))
		})
}

// longAbsence returns the source of that run, if it is due.
func (s *Subject) longAbsence() soak.Source {
	if s.needsAbsence() && (s.doubtsFailover || s.record.Counts.Ended() >= runsForFailover) {
		return s.absence(nil)
	}
	return soak.Source{}
}

// absence returns the source of that run, which also has some other kinds of fault.
func (s *Subject) absence(others []string) soak.Source {
	turn := s.record.Turns[absenceSource]
	return soak.Source{Name: absenceSource, Urgent: turn == 0, Next: func(number int) (Run, error) {
		run, err := s.series.absence(number, others)
		run.Turn = turn
		return s.boots.share(run), err
	}}
}

// absence is like [Series.Basics] for that run.
func (s Series) absence(n int, others []string) (Run, error) {
	o, err := s.picker().Absence(others, s.seedOf(n))
	if err != nil {
		return Run{}, err
	}
	run, err := s.describe(o, absenceSource)
	run.Source, run.RepeatsLater = absenceSource, run.Test.Engine == history.Native
	return run, err
}

// conclusive returns what a run has shown about the cluster. Signs that it has no failover count
// only from the long absence on, if the soak can have that.
func (s *Subject) conclusive(entry *ledger.Run, seen replication.Summary) replication.Summary {
	probed := slices.ContainsFunc(s.record.Runs, func(r ledger.Run) bool { return r.Source == absenceSource && ledger.Checked(r) })
	if s.hasAbsence && !probed && entry.Source != absenceSource {
		s.doubtsFailover = s.doubtsFailover || seen.Leaderless || time.Duration(seen.Unreplaced) >= replication.Patience
		seen.Leaderless, seen.Unreplaced = false, 0
	}
	return seen
}
