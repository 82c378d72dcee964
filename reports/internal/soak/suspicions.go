package soak

import (
	"path/filepath"

	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/reports/internal/render"
)

// Suspected returns the soak's suspicions. The paths of their examples begin with dir.
func (s summary) Suspected(dir string) []render.Suspicion {
	return lists.Map(s.Suspicions, func(g ledger.SuspicionGroup) render.Suspicion {
		one := render.Suspicion{Suspicion: g.Example, Seen: "In " + plural.Count(g.Runs, "run") + "."}
		if at, listed := ledger.IndexOf(s.Soak, g.Run); listed && g.Dir != "" {
			one.Seen, one.Dir, one.Report = one.Seen+" Example:", filepath.Join(dir, g.Dir), s.Runs[at].Report()
		}
		return one
	})
}
