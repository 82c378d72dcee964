package ledger

import (
	"path/filepath"
	"slices"
	"testing"

	"rift/checker"
	"rift/harness/need"
)

// recorded returns a function that reads a fresh copy of a soak which release 965c0b0b has run.
func recorded(t *testing.T, archive, dir string) func() *Soak {
	all := need.Released(t, archive)
	at := slices.IndexFunc(all, func(path string) bool { return filepath.Base(filepath.Dir(path)) == "965c0b0" })
	dir = filepath.Join(need.Unpack(t, all[at]), dir)
	return func() *Soak {
		s, err := Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
}

// TestEachGapKeepsARecordedSoakFromPassing takes a soak whose findings are all listed, so that it
// passes, and removes one piece of its evidence at a time.
func TestEachGapKeepsARecordedSoakFromPassing(t *testing.T) {
	read := recorded(t, "soak-with-ledger.tar.gz", "night")
	add := func(s *Soak, r Run) {
		r.Number, r.Build = len(s.Runs)+1, s.Build.Digest
		s.Runs = append(s.Runs, r)
	}
	for name, c := range map[string]struct {
		change func(*Soak)
		want   checker.Verdict
	}{
		"nothing is missing":        {func(*Soak) {}, checker.Valid},
		"one run is unknown":        {func(s *Soak) { add(s, Run{Outcome: OutcomeUnknown}) }, checker.Valid},
		"one run was interrupted":   {func(s *Soak) { add(s, Run{Outcome: OutcomeInterrupted}) }, checker.Valid},
		"another finding is listed": {func(s *Soak) { s.Listed = []string{"bug-000000"} }, checker.Invalid},
		"the build has changed":     {func(s *Soak) { s.Build.Mixed = "it was rebuilt" }, checker.Unknown},
		"the soak gave up":          {func(s *Soak) { s.State = Failed }, checker.Unknown},
		"a run could not start":     {func(s *Soak) { add(s, Run{Outcome: OutcomeUnmade}) }, checker.Unknown},
		"a run seemed to hang":      {func(s *Soak) { add(s, Run{Outcome: OutcomeInterrupted, Incomplete: true}) }, checker.Unknown},
		"a fault was not shown":     {func(s *Soak) { s.Shown = s.Shown[1:] }, checker.Unknown},
		"a test failed in a trial":  {func(s *Soak) { s.Sighted = []string{"TestOther"} }, checker.Unknown},
		"a part is missing":         {func(s *Soak) { s.Merged = &Merged{Parts: 2, Finished: 1} }, checker.Unknown},
		"it is a stopped part":      {func(s *Soak) { s.Flags["part"], s.State = "1/2", Stopped }, checker.Unknown},
		"most runs are unknown": {func(s *Soak) {
			for range len(s.Runs) + 1 {
				add(s, Run{Outcome: OutcomeUnknown})
			}
		}, checker.Unknown},
	} {
		s := read()
		for _, g := range s.Failures {
			s.Listed = append(s.Listed, g.ID)
		}
		c.change(s)
		if s.Sum(); s.Gate() != c.want || s.Verdict != checker.Invalid {
			t.Errorf("%s: the exit code is that for %s, want %s; the verdict is %s: %s", name, s.Gate(), c.want, s.Verdict, s.Reason)
		}
	}
}
