package stores

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
	"rift/internal/search/ledger"
	"rift/internal/search/stores/pick"
	"rift/internal/search/stores/provoke"
)

// memoryFile is the name of the [memory] in a soak's directory.
const memoryFile = "search.json"

// A memory lets a resumed soak, and the next soak of the same system, continue the search.
type memory struct {
	System string `json:"system"`
	// Earlier counts the turns of each item in earlier soaks. Total adds those of this one.
	Earlier map[string]int `json:"earlier,omitempty"`
	Total   map[string]int `json:"total"`
	// The next soak does not inherit the rest, since another build may use its files differently.
	// Hit lists the items whose fault has hit their work in a run with a verdict. Missed counts the
	// runs in which it found no occasion.
	Hit       []string          `json:"hit,omitempty"`
	Missed    map[string]int    `json:"missed,omitempty"`
	Knowledge provoke.Knowledge `json:"knowledge"`
}

// openMemory reads the soak's memory, or starts one from that of the latest soak of a system.
func (s *Subject) openMemory(system string) {
	const mostTurns = 1 << 30
	// A change gets the likeliest items, and a given seed always the same ones. Nights must neither
	// skip those items nor forget their own, so such soaks are recorded as another system.
	continues := s.series.Base == "" && !s.record.SeedGiven
	if s.series.Base != "" {
		system += " with a change"
	} else if s.record.SeedGiven {
		system += " with a seed"
	}
	m, from := latest(s.dir, memoryFile, func(m *memory) bool { return m.System == system })
	if from != "" && !continues {
		*m = memory{}
	} else if from != "" {
		*m = memory{Earlier: m.Total}
	}
	for name, turns := range m.Earlier {
		m.Earlier[name] = min(max(0, turns), mostTurns)
	}
	if len(s.record.Turns) == 0 { // the build may have changed
		m.Hit, m.Missed = nil, nil
	}
	s.memory, s.memory.System, s.memory.Missed = *m, system, make(map[string]int)
	maps.Copy(s.memory.Missed, m.Missed)
}

// remember learns from a run how the store does its work, and saves the memory.
func (s *Subject) remember(entry *ledger.Run, run *history.Run) {
	it, ok := lists.Find(s.items, func(it pick.Item) bool { return it.Name == entry.Source })
	if !ok || entry.Outcome == ledger.OutcomeInterrupted || entry.Outcome == ledger.OutcomeUnmade {
		return
	}
	m := &s.memory
	if m.Knowledge.Observe(run); it.Work.Name != "" {
		m.Knowledge.Learn(it.Work, run, entry.Replication.Events)
	}
	if hit := it.Work.WasHit(run); it.Hit.Name != "" && hit && ledger.Checked(*entry) {
		m.Hit = lists.AddOnce(m.Hit, it.Name)
	} else if it.Hit.Name != "" && !hit && (ledger.Checked(*entry) || len(injection.Effective(run.Evidence)) == 0) { // no fault, no verdict
		m.Missed[it.Name]++
	}
	s.stale, m.Total = true, make(map[string]int)
	for _, turns := range []map[string]int{m.Earlier, s.record.Turns} {
		for name, n := range turns {
			m.Total[name] += n
		}
	}
	if err := history.WriteJSON(filepath.Join(s.dir, memoryFile), m); err != nil {
		s.log.Warn("cannot save the state of the search", "error", err)
	}
}

// latest returns the content of a soak's JSON file. If the soak has none that fits, it returns the
// newest one in the same results directory and names its soak, or else the zero value. Such files
// only guide the search, so latest skips those that it cannot read.
func latest[T any](soak, file string, fits func(*T) bool) (content *T, from string) {
	read := func(dir string) bool {
		content = new(T)
		text, err := os.ReadFile(filepath.Join(dir, file))
		return err == nil && json.Unmarshal(text, content) == nil && fits(content)
	}
	if read(soak) {
		return content, ""
	}
	written := make(map[string]time.Time)
	var others []string
	entries, _ := os.ReadDir(filepath.Dir(soak)) // it may not exist yet
	for _, e := range entries {
		dir := filepath.Join(filepath.Dir(soak), e.Name())
		if info, err := os.Stat(filepath.Join(dir, file)); err == nil && e.IsDir() {
			written[dir], others = info.ModTime(), append(others, dir)
		}
	}
	slices.SortStableFunc(others, func(a, b string) int { return written[a].Compare(written[b]) })
	for _, dir := range slices.Backward(others) {
		if read(dir) {
			return content, dir
		}
	}
	return new(T), ""
}
