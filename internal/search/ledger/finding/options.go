package finding

import (
	"fmt"
	"path/filepath"
	"slices"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
)

// An Option is a setting of the system that a failure needs.
type Option struct {
	Name, Value, Default string
	Passed               int // how many runs have passed with the default; none has failed
}

// String describes the option in a sentence of a story.
func (o Option) String() string {
	usual := "without it"
	if o.Default != "" {
		usual = "with the default of " + o.Default
	}
	return fmt.Sprintf("It needs --set %s=%s: %s passed %s.", o.Name, o.Value, plural.Count(o.Passed, "run"), usual)
}

// RecordOptions begins the story of a shrunk failure with the options that it needs, in the
// directories of some runs. It skips those that have the result of another shrinking.
func RecordOptions(s Symptom, needed []Option, shrunk string, others ...string) error {
	sentences := lists.Map(needed, Option.String)
	story := recorded(shrunk, s).Story
	for _, dir := range append(others, shrunk) {
		all := readShrunk(dir)
		at := slices.IndexFunc(all, func(f Failure) bool { return f.family() == s.family() && slices.Equal(f.Story, story) })
		if at < 0 || len(needed) == 0 {
			continue
		}
		all[at].Story = slices.Concat(sentences, story)
		if err := history.WriteJSON(filepath.Join(dir, ShrunkFile), all); err != nil {
			return fmt.Errorf("record the options that a failure needs: %w", err)
		}
	}
	return nil
}
