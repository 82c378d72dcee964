package reports

import (
	"fmt"

	"rift/internal/plural"
)

// Merged says what `rift merge` found of the parts of a soak or a search.
type Merged struct {
	Parts    int      `json:"parts"`           // that there should be
	Finished int      `json:"finished"`        // parts that were there, and done
	Notes    []string `json:"notes,omitempty"` // on parts that were missing, unfinished or duplicate
}

// Complete reports whether all parts were finished.
func (m Merged) Complete() bool { return m.Finished == m.Parts }

// String returns a text such as "merged from 20 parts".
func (m Merged) String() string {
	if m.Complete() {
		return "merged from " + plural.Count(m.Parts, "part")
	}
	return fmt.Sprintf("merged with only %d of %s finished", m.Finished, plural.Count(m.Parts, "part"))
}

// lacksParts reports whether the soak was merged before all its parts were finished.
func (s *Soak) lacksParts() bool { return s.Merged != nil && !s.Merged.Complete() }
