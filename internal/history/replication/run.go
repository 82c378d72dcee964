package replication

import (
	"bufio"
	"cmp"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"rift/harness/history"
)

// Of sums up a recorded run. The result is zero unless the run has [Replicas].
func Of(run *history.Run) Summary { return follow(run).Summary }

// An Outcome is what a run's faults have done to its cluster.
type Outcome struct {
	Summary
	// Replaced has the IDs of the faults that caused a failover, or an eviction without a leader.
	// Outlasted has those that kept such a node away for [Patience].
	Replaced, Outlasted []int
	FinalDifference     string // see [FinalDifference]
}

// Examine is like [Of], but returns more.
func Examine(run *history.Run) Outcome {
	o := follow(run)
	o.Stateless, o.HasFiles = run.Storage.Stateless, run.Storage.HasFiles
	o.FinalDifference = FinalDifference(run)
	return o
}

func follow(run *history.Run) Outcome {
	if len(Replicas(run.Test)) == 0 {
		return Outcome{}
	}
	t := track(run)
	s := t.Summary()
	for _, c := range t.returns {
		if c.missed > 0 && receivedSnapshot(filepath.Join(run.Dir, history.NodesDir, c.node+".log"), c) {
			s.Snapshots, s.SnapshotAfter = s.Snapshots+1, leastPositive(s.SnapshotAfter, c.missed)
		}
	}
	return Outcome{Summary: s, Replaced: t.replaced, Outlasted: t.outlasted}
}

// track returns a tracker that has followed a whole run.
func track(run *history.Run) *Tracker {
	t := NewTracker(run.Test)
	views := slices.SortedStableFunc(slices.Values(run.Views), func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) })
	steps := slices.SortedStableFunc(slices.Values(run.Evidence), func(a, b history.Evidence) int { return cmp.Compare(effective(a), effective(b)) })
	feedUntil := func(now time.Duration) {
		for {
			switch {
			case len(steps) > 0 && effective(steps[0]) <= now && (len(views) == 0 || effective(steps[0]) <= views[0].Time):
				t.Evidence(steps[0])
				steps = steps[1:]
			case len(views) > 0 && views[0].Time <= now:
				t.View(views[0])
				views = views[1:]
			default:
				return
			}
		}
	}
	for i := range run.History {
		feedUntil(run.History[i].Time)
		t.Op(run.History[i])
	}
	feedUntil(history.Never)
	return t
}

// snapshotLine matches the lines with which stores report that they get another node's whole state.
var snapshotLine = regexp.MustCompile(`(?i)\b(install|receiv|appl[yi]|gett)\w*( \w+){0,3} snapshot|snapshot (installed|received)|full (re)?sync`)

// maxScanned limits how much of a log is searched after a comeback.
const maxScanned = 256 << 10

// receivedSnapshot reports whether a node's log shows that it got a snapshot when it returned.
func receivedSnapshot(log string, c *comeback) bool {
	f, err := os.Open(log)
	if err != nil {
		return false // the run has been reduced
	}
	defer f.Close()
	lines := bufio.NewScanner(io.NewSectionReader(f, c.from, min(cmp.Or(c.to, math.MaxInt64)-c.from, maxScanned)))
	for lines.Scan() {
		if snapshotLine.Match(lines.Bytes()) {
			return true
		}
	}
	return false
}
