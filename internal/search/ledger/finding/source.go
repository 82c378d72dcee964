package finding

import (
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/difference"
)

// sourceOf returns the best clue with a source line that the shrunk run in a directory has, as a
// sentence, or "". A file call says the most, since code often differs only as a consequence.
func sourceOf(dir string) string {
	c := difference.Load(dir)
	if c == nil {
		return ""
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
