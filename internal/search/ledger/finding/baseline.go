package finding

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// An Origin says whether the change from a base build to the tested one has caused a failure.
type Origin string

// The origins of a failure.
const (
	AlreadyPresent Origin = "already present"
	Introduced     Origin = "introduced"
	MoreFrequent   Origin = "more frequent"
	OriginUnknown  Origin = "origin unknown"
)

// A Rate says how many of a build's tries with a verdict had a failure.
type Rate struct {
	Failed int `json:"failed"`
	Tries  int `json:"tries"`
}

// A Baseline is the result of trying a failure on the base build. It is zero until then.
type Baseline struct {
	Origin Origin `json:"origin"`
	// Own and Base count the tries with other timing. There are none if the same seed has failed.
	Own  Rate `json:"own,omitzero"`
	Base Rate `json:"base,omitzero"`
	// Obstacle is a sentence that says why the tries prove nothing, if their number does not.
	Obstacle string `json:"obstacle,omitempty"`
	// Final means that the failure gets no further tries.
	Final bool `json:"final,omitempty"`
}

// Excuses reports whether the base build has the failure too.
func (b Baseline) Excuses() bool { return b.Origin == AlreadyPresent }

// Blames reports whether the change has caused the failure, or made it much more frequent.
func (b Baseline) Blames() bool { return b.Origin == Introduced || b.Origin == MoreFrequent }

// String gives the evidence in a sentence.
func (b Baseline) String() string {
	switch {
	case b.Origin == "":
		return "It was not tried on the base build."
	case b.Obstacle != "":
		return b.Obstacle
	case b.Excuses() && b.Base.Tries == 0:
		return "The base build fails the same test in the same way."
	}
	return fmt.Sprintf("With other timing, this build fails %d of %d tries, and the base build %d of %d.", b.Own.Failed, b.Own.Tries, b.Base.Failed, b.Base.Tries)
}

// Recurs reports whether a run of any build has a failure or misbehaviour with a symptom. It is
// stricter than [Shows] about wrong data, which has many causes. It is more lenient about a crash,
// since another build may have renamed the function or reworded the error.
func Recurs(run *history.Run, report checker.Report, s Symptom) bool {
	if report.Verdict == checker.Unknown {
		return slices.ContainsFunc(Misbehaviour(run, report), func(f Failure) bool { return f.Symptom == s })
	}
	return slices.ContainsFunc(sightings(report.Results...), func(seen sighting) bool {
		if s.Function != "" && seen.Violation == s.Violation {
			return seen.Function == s.Function || seen.Detail == s.Detail
		}
		return seen.Like(s) && seen.Checker == s.Checker
	})
}

// Inherit saves that a run has repeated the smallest test of an earlier finding, and has failed in
// the same way. It then has that finding's cause and ID, and needs no shrinking.
func Inherit(run *history.Run, report checker.Report, earlier Failure) error {
	for _, f := range Of(run, report) {
		if earlier.Minimal && f.Like(earlier.Symptom) {
			f.Minimal, f.Inherited, f.Shrunk, f.Source = true, true, Itself, earlier.Source
			f.Faults, f.Held, f.Violates = earlier.Faults, earlier.Held, earlier.Violates
			if f.FormerIDs, f.Cause = earlier.FormerIDs, withRenamedFiles(run, earlier.Cause); f.id() != earlier.id() {
				f.FormerIDs = lists.AddOnce(slices.Clip(f.FormerIDs), earlier.id())
			}
			return addShrunk(run.Dir, f)
		}
	}
	return nil
}

// withRenamedFiles returns a cause with the files that a run's faults have harmed, if the run has
// not used those that the cause names.
func withRenamedFiles(run *history.Run, c *Cause) *Cause {
	used := func(path string) bool {
		return slices.ContainsFunc(run.Points, func(p history.PointCount) bool { return p.Path == path })
	}
	if c == nil {
		return nil
	}
	renamed := *c
	for _, e := range injected(run) {
		if len(c.Files) > 0 && len(e.LostFiles) == len(c.Files) && !slices.ContainsFunc(c.Files, used) {
			renamed.Files = sorted(e.LostFiles)
		} else if c.Call.Call != "" && e.Event != nil && e.Event.Point.Call == c.Call.Call && !used(c.Call.Path) {
			renamed.Call = e.Event.Point
		}
	}
	return &renamed
}
