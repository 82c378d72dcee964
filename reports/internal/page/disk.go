package page

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// maxOutages is the most power failures that a page draws. With more, it draws none: the run must
// be shrunk before they explain anything.
const maxOutages = 4

// An outage is a drawing of one node's last file calls before a power failure. It has a column for
// each file, and a row for each call.
type outage struct {
	Title string
	Files []string
	Rows  [][]diskCell
	Event string // the call that the failure fell on, if any
}

// A diskCell is empty, or has a call.
type diskCell struct{ Text, Fate string }

// newOutages draws the power failures that lost something, in a run with a violation.
func newOutages(run *history.Run, verdict checker.Verdict) (all []outage) {
	for _, e := range run.Evidence {
		for _, node := range e.Nodes {
			calls := slices.DeleteFunc(slices.Clone(e.Calls), func(c history.FileCall) bool { return c.Node != node })
			if len(calls) == 0 {
				continue
			}
			o := newOutage(calls)
			o.Title = fmt.Sprintf("%s, before the power failure at %s", node, prose.Moment(e.Time))
			if e.Event != nil && !e.Event.Nearest && e.Event.Node == node {
				o.Event = e.Event.Text
			}
			all = append(all, o)
		}
	}
	if verdict != checker.Invalid || len(all) > maxOutages {
		return nil
	}
	return all
}

func newOutage(calls []history.FileCall) (o outage) {
	for _, c := range calls {
		o.Files = lists.AddOnce(o.Files, c.File)
	}
	for _, c := range calls {
		cell := diskCell{c.Call, c.Fate}
		if c.To != "" {
			cell.Text += " to " + c.To
		}
		if c.Count > 1 {
			cell.Text += fmt.Sprintf(" ×%d", c.Count)
		}
		row := make([]diskCell, len(o.Files))
		row[slices.Index(o.Files, c.File)] = cell
		o.Rows = append(o.Rows, row)
	}
	return o
}
