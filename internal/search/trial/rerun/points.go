package rerun

import (
	"cmp"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// KnownPoints returns as much of a soak's crash points as a test can have without its line growing
// beyond [Limit]. It keeps only the fields by which faults pick a point. If that is not enough, it
// leaves out the points that were tried least, since faults prefer an unknown point too.
func KnownPoints(l Line, all history.CrashPoints) history.CrashPoints {
	const spare = 200 // for the build, and for another plan with the same points
	tries := func(a, b history.PointCount) int {
		return cmp.Or(b.Tries()-a.Tries(), b.Seconds-a.Seconds)
	}
	ranked := slices.SortedStableFunc(slices.Values(all), tries)
	for n := min(len(ranked), maxPoints); n > 0; {
		l.Test.KnownPoints = history.CrashPoints(lists.Map(ranked[:n], func(p history.PointCount) history.PointCount {
			return history.PointCount{CrashPoint: p.CrashPoint, Count: p.Count, Seconds: p.Seconds, Tried: p.Tried}
		})).Merge(nil)
		length := len(format(l.draft().args()))
		if length <= Limit-spare {
			return l.Test.KnownPoints
		}
		n = n * (Limit - 2*spare) / length
	}
	return nil
}

// maxPoints is more crash points than any line has room for.
const maxPoints = 400
