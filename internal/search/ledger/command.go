package ledger

import (
	"fmt"

	"rift/internal/base/cli/plural"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/guarantee"
)

// A Command is the command of a soak, as the user gave it, and what was learned about it.
type Command struct {
	Args  []string `json:"args"`
	Dir   string   `json:"dir"`
	Check string   `json:"check,omitempty"`
	// Tests is how many tests it has, if its runner says so.
	Tests int `json:"tests,omitempty"`
	// Calls counts the calls with which it changes files, and States the faults that are tried
	// there or in its check. Skipped is how many of those were like others that had failed.
	Calls   int `json:"calls,omitempty"`
	States  int `json:"states,omitempty"`
	Skipped int `json:"skipped,omitempty"`
	// Checklists says how many of those states have been tried, by the class of their faults.
	Checklists map[faultclass.Class]guarantee.Checklist `json:"checklists,omitempty"`
	// Bound says which states are left out because there are too many, in sentences.
	Bound string `json:"bound,omitempty"`
	// Untested says what the soak leaves out, and why, in sentences.
	Untested []string `json:"untested,omitempty"`
}

// triedOfCommand is like [Tried], for the soak of a command.
func (s *Soak) triedOfCommand() (text string) {
	c, ended := s.Command, s.Counts.Valid+s.Counts.Invalid-s.Build.Inherited
	switch {
	case c.Check != "":
		text = fmt.Sprintf("Tried %s of %s and disk errors, at %s.", plural.Thousands(ended), plural.Count(c.States, "crash state"), plural.Count(c.Calls, "file call"))
	case c.Tests > 0:
		text = fmt.Sprintf("Tried %s of %s.", plural.Count(ended, "schedule"), plural.Count(c.Tests, "test"))
	default:
		text = fmt.Sprintf("Tried %s.", plural.Count(ended, "schedule"))
	}
	if c.Bound != "" {
		text += " " + c.Bound
	}
	if len(s.Leaks) > 0 {
		text += fmt.Sprintf(" Goroutines leak at %s, which is no violation.", plural.Count(len(s.Leaks), "place"))
	}
	return text
}
