package difference

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
)

// File is the file in a run directory that has its [Comparison].
const File = "comparison.json"

// A Comparison says how a failing run and its failing siblings differ from those that pass.
type Comparison struct {
	From history.Duration `json:"from"` // when the siblings leave the run
	// Until is 0, unless the failing ones had to follow the run until a later time.
	Until   history.Duration `json:"until,omitempty"`
	Failing int              `json:"failing"`
	Passing int              `json:"passing"`
	// Changes says how the passing siblings differ from the run, the most frequent first.
	Changes     []Change     `json:"changes,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
	// Calls has the first file calls of a failing run, once for each place in its code.
	Calls []history.Activity `json:"calls,omitempty"`
	// NoCode means that the functions of the nodes' programs are not known.
	NoCode bool `json:"no_code,omitempty"`
	// Options has a sentence for each of the system's options that the failure needs.
	Options []string `json:"options,omitempty"`
}

// A Change is what some passing siblings have in common, such as "a shorter partition".
type Change struct {
	What string `json:"what"`
	Runs int    `json:"runs"`
}

// Load returns the comparison in a run directory, or nil if that has none, or a damaged one.
func Load(dir string) (c *Comparison) {
	if b, err := os.ReadFile(filepath.Join(dir, File)); dir == "" || err != nil || json.Unmarshal(b, &c) != nil {
		return nil
	}
	return c
}

// Save stores the comparison in a run directory.
func (c *Comparison) Save(dir string) error { return history.WriteJSON(filepath.Join(dir, File), c) }

// Summary says what was compared, and whether that has shown anything.
func (c *Comparison) Summary() string {
	from := fmt.Sprintf("%.3f s", time.Duration(c.From).Seconds())
	if c.Passing == 0 {
		return fmt.Sprintf("No run passed among %d that branched at %s, so there is nothing to compare with.", c.Failing, from)
	}
	changes := lists.Map(c.Changes, func(change Change) string { return fmt.Sprintf("%s (%d)", change.What, change.Runs) })
	text := fmt.Sprintf("Rift compared %s with %s, from %s on. What made them pass: %s.",
		plural.Count(c.Failing, "failing run"), plural.Count(c.Passing, "passing run"), from, strings.Join(changes, ", "))
	if c.Until > 0 {
		text += fmt.Sprintf(" To fail, they had to follow this run until %.3f s, so what it did until then may differ by chance.", time.Duration(c.Until).Seconds())
	}
	switch {
	case len(c.Differences) > 0:
	case Chance(c.Failing, c.Failing, 0, c.Passing) > maxChance:
		text += " That is too few to tell a difference from chance."
	case c.NoCode:
		text += " No log line or file call separates them."
	default:
		text += " No function, log line or file call separates them."
	}
	if c.NoCode {
		text += " Rift cannot see the functions of this program."
	}
	return text
}

// Write prints the summary and the differences for a terminal.
func (c *Comparison) Write(w io.Writer) {
	fmt.Fprintln(w, terminal.Escape(c.Summary()))
	if rows := c.Rows(); len(rows) > 1 {
		for _, row := range rows {
			fmt.Fprintf(w, "  %7s  %7s  %s\n", row[0], row[1], terminal.Escape(row[2]))
		}
	}
}

// Rows returns the differences as a table, after its header.
func (c *Comparison) Rows() [][]string {
	rows := [][]string{{"failing", "passing", "the failing runs"}}
	for _, d := range c.Differences {
		rows = append(rows, []string{fmt.Sprint(d.Failing, "/", c.Failing), fmt.Sprint(d.Passing, "/", c.Passing), d.String()})
	}
	return rows
}

// String says what the failing runs did: "took a branch in on_vote (election.c:52)".
func (d Difference) String() string { return strings.TrimSpace(d.Verb() + " " + d.Subject()) }

// Verb returns the part of the description that says what happened.
func (d Difference) Verb() string {
	did := func(past, present string) string {
		if d.Missing {
			return "did not " + present
		}
		return past
	}
	switch {
	case d.Kind == history.LoggedLine:
		return did("logged", "log")
	case d.Kind == history.HeldThread:
		return did("held", "hold") + " a thread in"
	case d.Kind == history.RanCode && d.Entry:
		return did("called", "call")
	case d.Kind == history.RanCode:
		return did("took", "take") + " a branch in"
	}
	text := did("file call: ", "make the file call: ") + d.What
	if d.Outcome == history.UnsyncedWrite {
		text += ", not synced before the power failure,"
	} else if d.Outcome != "" {
		text += ", which failed with " + d.Outcome + ","
	}
	if len(d.Frames) == 0 {
		return strings.TrimSuffix(text, ",")
	}
	return text + " in"
}

// Subject returns the rest of the description: a log line, or places in the code.
func (d Difference) Subject() string {
	return d.Line + lists.Join(d.Frames, ", called from ", history.Frame.String)
}
