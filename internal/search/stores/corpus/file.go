package corpus

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
)

// File is the name of the corpus in a soak's directory.
const File = "chains.json"

// Open returns the corpus of a soak. If the soak has none yet, that is the newest one for the same
// system in its results directory, whose soak Open then names. A corpus only guides the search, so
// Open skips those that it cannot read.
func Open(soak, system string) (c *Corpus, from string) {
	if c, ok := read(soak, system); ok {
		return c, ""
	}
	written := make(map[string]time.Time)
	var others []string
	entries, _ := os.ReadDir(filepath.Dir(soak)) // it may not exist yet
	for _, e := range entries {
		dir := filepath.Join(filepath.Dir(soak), e.Name())
		if info, err := os.Stat(filepath.Join(dir, File)); err == nil && e.IsDir() {
			written[dir], others = info.ModTime(), append(others, dir)
		}
	}
	slices.SortStableFunc(others, func(a, b string) int { return written[a].Compare(written[b]) })
	for _, dir := range slices.Backward(others) {
		if c, ok := read(dir, system); ok {
			c.forgetUnused()
			return c, dir
		}
	}
	return &Corpus{System: system}, ""
}

func read(soak, system string) (c *Corpus, ok bool) {
	c = new(Corpus)
	text, err := os.ReadFile(filepath.Join(soak, File))
	return c, err == nil && json.Unmarshal(text, c) == nil && c.System == system && len(c.Entries) > 0 && c.Places != nil
}

// Save writes the corpus into a soak's directory.
func (c *Corpus) Save(soak string) error { return history.WriteJSON(filepath.Join(soak, File), c) }
