package stores

import (
	"slices"
	"time"

	"rift/checker/verdict"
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
	measured := r.Replication.HasLeader && r.Replication.Failover > 0 // a short run can repeat that
	owed := s.hasAbsence && ledger.Lacks(r, ledger.Failover) && !measured
	anyFinished := r.Counts.Valid+r.Counts.Invalid+r.Counts.Unknown > 0
	return owed && anyFinished && r.Turns[absenceSource] < absenceAttempts &&
		!slices.ContainsFunc(r.Runs, func(r ledger.Run) bool {
			return r.Source == absenceSource && (!r.Ended() || hasProbed(r))
		})
}

// hasProbed reports whether a run is a long absence that has shown how the store reacts. If nothing
// took over, the run has no verdict.
func hasProbed(r ledger.Run) bool {
	return r.Source == absenceSource && (ledger.Checked(r) || time.Duration(r.Replication.Unreplaced) >= replication.Patience)
}

// showsFailover reports whether a run meets the soak's need for a failover. Writes may continue at
// once in a cluster that reacts much later, so that is enough only if it is [Subject.conclusive].
func (s *Subject) showsFailover(entry *ledger.Run, exercised verdict.Exercised) bool {
	all := s.record.Replication.Plus(entry.Replication)
	return exercised.Has(verdict.Feature{Kind: verdict.Failover}) && (all.FailedOver() || entry.Source == absenceSource) || all.NeedsNoLeader()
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
	probed := slices.ContainsFunc(s.record.Runs, hasProbed)
	if s.hasAbsence && !probed && entry.Source != absenceSource {
		s.doubtsFailover = s.doubtsFailover || seen.Leaderless || time.Duration(seen.Unreplaced) >= replication.Patience
		seen.Leaderless, seen.Unreplaced = false, 0
	}
	return seen
}
