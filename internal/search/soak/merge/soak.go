package merge

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak/part"
	"rift/reports"
)

// readSource reads the record in a directory. It returns the zero source if that is not a part.
func readSource(dir string, read func(dir string) (*ledger.Soak, error)) (source, error) {
	r, err := read(dir)
	if err != nil || r.Flags["part"] == "" {
		return source{}, err
	}
	s := source{dir: dir, name: r.Name, settings: part.NewSettings(r.Rift, r.Flags), soak: r}
	if err := s.part.Set(r.Flags["part"]); err != nil {
		return s, fmt.Errorf("%s: part: %w", dir, err)
	}
	if s.settings["command"] = "sim"; !r.IsSearch() {
		s.settings["command"], s.settings["--seed"] = "soak", fmt.Sprint(r.Seed)
		delete(s.settings, "--time") // limits may differ between machines
		delete(s.settings, "--runs")
	}
	if r.State != ledger.Done {
		state := string(r.State)
		if r.State == ledger.Running {
			state += " or killed"
		}
		s.unfinished = state + " after " + plural.Count(r.Counts.Ended(), "run")
	}
	return s, nil
}

// outcomeRank decides which outcome of a duplicate run counts: the most conclusive one. A run
// that has not ended has no rank.
var outcomeRank = map[ledger.Outcome]int{
	ledger.OutcomeUnmade: 1, ledger.OutcomeInterrupted: 2, ledger.OutcomeUnknown: 3,
	ledger.OutcomeValid: 4, ledger.OutcomeInvalid: 5,
}

// merge writes the record of all parts, and copies their runs.
func (m *merger) merge(ctx context.Context) (checker.Verdict, error) {
	all := m.soakRecord()
	runs, dirs := make(map[int]ledger.Run), []string{}
	for _, s := range m.sources {
		for _, r := range s.soak.Runs {
			if r.Dir != "" {
				r.Dir = filepath.Join(s.dir, filepath.Base(r.Dir))
			}
			if r.Build != s.soak.Build.Digest { // only its failures still count
				r.Evidence, r.Replication = guarantee.Evidence{}, replication.Summary{}
			}
			if outcomeRank[r.Outcome] > outcomeRank[runs[r.Number].Outcome] {
				runs[r.Number] = r
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(runs)) {
		all.Runs, dirs = append(all.Runs, runs[number]), append(dirs, runs[number].Dir)
	}
	copied, err := m.copyRuns(ctx, append(shrunkDirs(all.Runs), dirs...))
	if err != nil {
		return checker.Unknown, err
	}
	for i, dir := range dirs {
		_, all.Runs[i].Dir = filepath.Split(copied[dir])
	}
	all.Sum()
	if err := reports.WriteSoak(m.dir, all); err != nil {
		return checker.Unknown, err
	}
	if all.IsSearch() {
		var summary bytes.Buffer
		_ = reports.WriteSoakText(&summary, m.dir, all) // cannot fail
		if err := history.WriteFile(filepath.Join(m.dir, summaryFile), summary.Bytes()); err != nil {
			return checker.Unknown, err
		}
	}
	return all.Gate(), reports.WriteSoakSummary(m.Out, m.dir, all)
}

// shrunkDirs returns the directories of the smaller runs that were made from failed runs.
func shrunkDirs(runs []ledger.Run) (dirs []string) {
	for _, r := range runs {
		for _, f := range r.Failures {
			dir := filepath.Join(r.Dir, f.Shrunk)
			if r.Dir != "" && dir != r.Dir && filepath.Dir(dir) == filepath.Dir(r.Dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// summaryFile holds what the merge of a search has printed.
const summaryFile = "search.txt"

// soakRecord returns the record of all parts, without runs.
func (m *merger) soakRecord() *ledger.Soak {
	all := *m.sources[0].soak
	all.Runs, all.Wanted, all.Worked, all.Shrinking, all.Resumed, all.Points = nil, 0, 0, 0, 0, nil
	all.State, all.Merged, all.Assertions = ledger.Done, &m.account, make(map[string]bool)
	all.Behaviours, all.Faults, all.Situations, all.Avoided, all.Enumeration = nil, nil, nil, nil, crashstate.Enumeration{}
	all.Flags, all.Requests = maps.Clone(all.Flags), nil
	all.Ledger, all.Required, all.Shown, all.Sighted, all.Turns, all.Omitted = 0, nil, nil, nil, nil, ledger.Omitted{}
	all.Build.Inherited = 0
	delete(all.Flags, "part")
	for i, s := range m.sources {
		if i == 0 || s.part != m.sources[i-1].part {
			all.Wanted += s.soak.Wanted
			all.Worked += s.soak.Worked
			all.Shrinking += s.soak.Shrinking
			all.Resumed += s.soak.Resumed
			all.Build.Inherited += s.soak.Build.Inherited
			if c := s.soak.Command; i > 0 && c != nil && all.Command != nil {
				all.Command.Skipped += c.Skipped
				for class, l := range c.Checklists {
					if all.Command.Checklists == nil {
						all.Command.Checklists = make(map[faultclass.Class]guarantee.Checklist)
					}
					all.Command.Checklists[class] = all.Command.Checklists[class].Plus(l)
				}
			}
			all.Points = all.Points.Merge(s.soak.Points)
			all.Functions = all.Functions.Merge(s.soak.Functions)
			all.Leaks = slices.Compact(slices.Sorted(slices.Values(slices.Concat(all.Leaks, s.soak.Leaks))))
			all.LeftOut = lists.AddOnce(all.LeftOut, s.soak.LeftOut...)
			all.Gaps = all.Gaps.Merge(s.soak.Gaps)
			all.Enumeration.Merge(s.soak.Enumeration)
			for name, runs := range s.soak.Situations {
				all.AddSituation(name, runs)
			}
			for _, a := range s.soak.Avoided {
				all.AddAvoidance(a)
			}
		} else {
			s.soak.Omitted = ledger.Omitted{} // each run counts once
		}
		ledger.AddPart(&all, s.soak)
		if s.soak.Started.Before(all.Started) {
			all.Started = s.soak.Started
		}
		if s.soak.Updated.After(all.Updated) {
			all.Updated = s.soak.Updated
		}
		for behaviour, run := range s.soak.Behaviours {
			all.AddBehaviour(behaviour, run)
		}
		all.AddRequests(s.soak.Requests)
		for kind, proven := range s.soak.Faults {
			all.AddFault(kind, proven)
		}
		for assertion, held := range s.soak.Assertions {
			all.Assertions[assertion] = all.Assertions[assertion] || held
		}
	}
	return &all
}
