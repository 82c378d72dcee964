package finding

import (
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Inherit saves that a run has repeated the test of an earlier finding, and has failed in the same
// way. If that test was minimal, the failure has the finding's cause and ID, whichever checker has
// noticed it first, and needs no shrinking. The failures that always came with it join it.
func Inherit(run *history.Run, report checker.Report, earlier Failure) error {
	if !earlier.Minimal {
		return nil
	}
	for _, s := range distinct(report) {
		f := describe(run, report, s, run.Points)
		f.Violates, f.Shrunk = violations(run, report, s.members), Itself
		switch {
		case earlier.Want().is(symptomsOf(s.members), f.Violates):
			if own, ok := lists.Find(s.members, func(m sighting) bool { return m.Like(earlier.Symptom) }); ok {
				f.Symptom, f.Involves, f.Worked = own.Symptom, involved(run, own.anomaly), worked(report, own.Symptom)
			}
			f.Minimal, f.Inherited, f.Source, f.Aliases, f.Beside = true, true, earlier.Source, earlier.Aliases, earlier.Beside
			f.Faults, f.Held, f.Violates = earlier.Faults, earlier.Held, earlier.Violates
			if f.FormerIDs, f.Cause = earlier.FormerIDs, withRenamedFiles(run, earlier.Cause); f.id() != earlier.id() {
				f.FormerIDs = lists.AddOnce(slices.Clip(f.FormerIDs), earlier.id())
			}
		case slices.ContainsFunc(earlier.Beside, s.Like):
			f.Aliases = []string{earlier.id()}
		default:
			continue
		}
		if err := addShrunk(run.Dir, f); err != nil {
			return err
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
