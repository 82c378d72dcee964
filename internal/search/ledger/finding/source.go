package finding

import (
	"fmt"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/difference"
)

// sourceOf returns the best clue with a source line that the shrunk run in a directory has, as a
// sentence, or "". A file call says the most, since code often differs only as a consequence.
func sourceOf(dir string, cause *Cause) string {
	c := difference.Load(dir)
	if c == nil {
		return ""
	}
	if cause != nil && len(cause.Window) > 0 { // the differences would only show the recovery
		p := cause.Window[0]
		what := strings.Replace(p.Call, "unlink", "delete", 1) + " " + pathName(p.Path)
		if calls := lists.Filter(c.Calls, func(a history.Activity) bool { return a.What == what }); len(calls) == 1 {
			return fmt.Sprintf("The earliest crash that causes it comes %s, in %s.", p, calledFrom(calls[0].Frames))
		}
	}
	for _, kind := range []string{history.CalledFile, history.HeldThread, history.RanCode} {
		if d, ok := lists.Find(c.Differences, func(d difference.Difference) bool {
			return d.Kind == kind && !d.Missing && slices.ContainsFunc(d.Frames, func(f history.Frame) bool { return f.Line != "" })
		}); ok && kind == history.CalledFile {
			return "The failing runs made this " + d.String() + "."
		} else if ok {
			return "The failing runs " + d.String() + "."
		}
	}
	return ""
}

// raceOf describes the last hold before an anomaly, in a run that has named holds and no faults.
// Otherwise it returns "".
func raceOf(run *history.Run, a checker.Anomaly) string {
	if len(injected(run)) > 0 {
		return ""
	}
	if run.Test.Exec != nil && run.Test.Exec.Check == "" {
		return strings.Join(execLeadUp(run), " ")
	}
	return lists.Join(Holds(run, periodOf(run, a).to, 1), "", history.Hold.String)
}
