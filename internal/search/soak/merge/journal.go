package merge

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak/part"
)

// journalFile is the record of a part of a search by earlier releases. Its first line is a
// journalHeader, and each further one a journalEntry.
const journalFile = "search.jsonl"

type journalHeader struct {
	Version  int
	Name     string
	Seeds    part.Seeds
	Part     part.Part
	Settings part.Settings
}

type journalEntry struct {
	Seed                 int64
	Verdict              checker.Verdict
	Broke                []string // the violations, or why the seed could not run
	Aborted              bool
	Reason, Dir, Command string
	Virtual, Wall        time.Duration
}

// readJournal converts the journal in dir to a record. It ignores a last line that a crash has
// truncated. If a seed has several entries, the last one counts.
func readJournal(dir string) (*ledger.Soak, error) {
	path := filepath.Join(dir, journalFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	first, rest, _ := bytes.Cut(text[:bytes.LastIndexByte(text, '\n')+1], []byte("\n"))
	var h journalHeader
	if json.Unmarshal(first, &h) != nil || h.Version != 1 || h.Part.Whole() {
		return nil, fmt.Errorf("%s:1: invalid header: the file is damaged", path)
	}
	s := h.record()
	runs := make(map[int]ledger.Run)
	for i, line := range slices.Collect(bytes.Lines(rest)) {
		var e journalEntry
		if json.Unmarshal(line, &e) != nil || e.Seed > h.Seeds.Last || !h.Part.Has(int(e.Seed-h.Seeds.First)+1) {
			return nil, fmt.Errorf("%s:%d: not a result for a seed in part %s", path, i+2, h.Part)
		}
		r := e.run(h.Seeds)
		runs[r.Number], s.Worked = r, s.Worked+r.Took
	}
	for _, number := range slices.Sorted(maps.Keys(runs)) {
		s.Runs = append(s.Runs, runs[number])
	}
	if s.Sum(); len(s.Runs) == s.Wanted {
		s.State = ledger.Done
	}
	return s, nil
}

// record returns the record of the part before its first run.
func (h journalHeader) record() *ledger.Soak {
	s := &ledger.Soak{
		Version: ledger.Version, Name: h.Name, Seeds: h.Seeds.String(), System: h.Settings["--system"], Rift: h.Settings["rift"],
		Wanted: h.Part.Share(h.Seeds.Len()), Flags: map[string]string{"part": h.Part.String()}, State: ledger.Running,
	}
	for name, value := range h.Settings {
		if flag, ok := strings.CutPrefix(name, "--"); ok {
			s.Flags[flag] = value
		}
	}
	return s
}

func (e journalEntry) run(seeds part.Seeds) ledger.Run {
	r := ledger.Run{
		Number: int(e.Seed-seeds.First) + 1, Seed: e.Seed, Outcome: ledger.OutcomeUnknown, Reason: e.Reason, Dir: e.Dir, Command: e.Command,
		Took: history.Duration(e.Wall), Length: history.Duration(e.Virtual),
	}
	switch {
	case e.Verdict == checker.Invalid:
		r.Outcome, r.Alike = ledger.OutcomeInvalid, strings.Join(e.Broke, ledger.CauseSeparator)
	case e.Aborted || len(e.Broke) > 0:
		r.Outcome = ledger.OutcomeUnmade
	case e.Verdict == checker.Valid:
		r.Outcome = ledger.OutcomeValid
	}
	return r
}
