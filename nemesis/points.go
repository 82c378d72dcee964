package nemesis

import (
	"cmp"
	"context"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/disks"
	"rift/nemesis/lossyfs"
)

// SetStage records the stage that a node enters, such as [history.StageRecovery]. Its lossy disk
// counts crash points from the first call on. SetStage does nothing to a node without one.
func SetStage(ctx context.Context, c Cluster, node, stage string) error {
	return disks.SetStage(ctx, c, node, stage)
}

// Unwritten reports whether a node has a lossy disk, and has not written to it since the set-up. A
// power failure of such a node proves nothing.
func Unwritten(c Cluster, node string) bool { return disks.Unwritten(c, node) }

// Points returns the crash points that the nodes have passed, and those that faults have tried.
func (r *Runner) Points(nodes []string) history.CrashPoints {
	r.points.mu.Lock()
	tried := r.points.tried
	r.points.mu.Unlock()
	return tried.Merge(disks.Points(r.Cluster, nodes, r.Record.Now))
}

// tries holds the crash points that a run's faults have hit.
type tries struct {
	mu    sync.Mutex
	tried history.CrashPoints
}

func (t *tries) try(p history.CrashPoint, action string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tried = t.tried.Merge(history.CrashPoints{{CrashPoint: p, Tried: map[string]int{action: 1}}})
}

// action returns the key of a fault in [history.PointCount.Tried].
func action(kind string, hit, nodes int) string {
	switch {
	case nodes == 1:
		return kind + alone
	case hit > 1:
		return kind + " all"
	}
	return kind
}

// alone marks the tries in a cluster of one node.
const alone = " alone"

// withPeers returns the points without their tries on a single node. Those could not show whether
// a replica still agrees with its peers.
func withPeers(points history.CrashPoints) history.CrashPoints {
	points = points.Merge(nil) // a copy
	for _, p := range points {
		maps.DeleteFunc(p.Tried, func(action string, _ int) bool { return strings.HasSuffix(action, alone) })
	}
	return points
}

// A fault accepts a frequent point only after it has waited for a rare one. These are the shares of
// its longest wait that must pass first.
const (
	bestFrequent  = 0.6 // for the point that has been tried least
	anyFrequent   = 0.9
	afterRecovery = 0.75            // for any point outside a recovery, if the fault waits for one
	defaultWait   = 3 * time.Second // in place of a wait without a limit
)

// A fault may hit a rare point that has been tried before. These constants are the average number
// of such points that it accepts. Rare points come in series, and a fault hits the first one that
// it accepts, so each retry may keep it from an untried point later in the series.
const (
	fewRetries  = 0.5 // while the run keeps passing untried points
	manyRetries = 4
)

// onlyBefore reports whether a fault needs a call that has not made its change yet. At a crash
// point, that is also true of a stall: it tests whether the node acknowledges that change anyway.
func onlyBefore(f history.PlannedFault) bool {
	return disks.FailsCall(f) || f.Trigger.Stall && f.Trigger.On == history.OnPoint
}

// A chooser picks the crash points for one wait of a fault.
type chooser struct {
	planned history.PlannedFault
	action  string              // its key in Tried
	run     history.CrashPoints // of this run
	all     history.CrashPoints // of this run and the earlier ones
}

// choose sets the points that a filter lets pass.
func (c chooser) choose(r *rand.Rand, f *lossyfs.Filter) {
	if t := c.planned.Trigger; t.Stage != history.StageServing && !t.AtStart() && r.IntN(4) > 0 {
		f.Skip, f.OnlyListed = c.deepInRecovery(r), true
		return
	}
	f.Skip = c.skips(r)
}

func (c chooser) wait() time.Duration {
	return cmp.Or(time.Duration(c.planned.Trigger.Within), defaultWait)
}

// skips returns the known points that the fault lets pass. It never skips a new point, whose first
// occurrence may be the only one, or a rare point that is untried. It skips frequent points until
// late in its wait, since it would otherwise never reach a rare one.
func (c chooser) skips(r *rand.Rand) (list []lossyfs.Skip) {
	skip := func(p history.PointCount, d time.Duration) {
		list = append(list, lossyfs.Skip{Point: disks.DiskPoint(p.CrashPoint), For: d})
	}
	rare, frequent := c.split()
	retries, sum := c.retries(rare), 0.0
	rare = slices.DeleteFunc(rare, func(p history.PointCount) bool { return p.Tries() == 0 })
	// Points that faults have just hit must not hide those after them, which are not known yet.
	retries = min(retries, float64(len(rare))/4)
	if c.planned.Trigger.Stall { // acknowledgements depend on the frequent points
		retries = 0
	}
	for _, p := range rare {
		sum += c.weight(p)
	}
	for _, p := range rare {
		if r.Float64() >= retries*c.weight(p)/sum {
			skip(p, math.MaxInt64)
		}
	}
	r.Shuffle(len(frequent), func(i, j int) { frequent[i], frequent[j] = frequent[j], frequent[i] })
	tries := make(map[history.CrashPoint]int) // each run has other settings, and tries them all
	for _, p := range c.run {
		tries[p.CrashPoint] = p.Tries()
	}
	slices.SortStableFunc(frequent, func(a, b history.PointCount) int { return tries[a.CrashPoint] - tries[b.CrashPoint] })
	wait, share := c.wait(), bestFrequent
	for _, p := range frequent {
		skip(p, time.Duration(share*float64(wait)))
		share = anyFrequent
	}
	return list
}

// deepInRecovery returns skips that leave one call of a recovery. A node passes the same few points
// again and again while it opens its files, replays its log and catches up, so their first
// occurrences test only the beginning. This prefers the busiest points, and their later
// occurrences. Other stages are skipped for a time.
func (c chooser) deepInRecovery(r *rand.Rand) (list []lossyfs.Skip) {
	rare, frequent := c.split()
	points := slices.Concat(rare, frequent)
	sum := 0
	for _, p := range points {
		sum += perRecovery(p) * perRecovery(p)
	}
	left := r.IntN(max(1, sum))
	for _, p := range points {
		s, calls := lossyfs.Skip{Point: disks.DiskPoint(p.CrashPoint), For: math.MaxInt64}, perRecovery(p)
		switch {
		case 0 <= left && left < calls*calls:
			s.For, s.Calls = 0, max(r.IntN(calls), r.IntN(calls))
		case p.Stage != history.StageRecovery:
			s.For = time.Duration(afterRecovery * float64(c.wait()))
		}
		list, left = append(list, s), left-calls*calls
	}
	return list
}

// perRecovery returns how often a node passes a point in one recovery. Until the run has seen one
// to its end, that is an estimate, and 0 for a point that does not seem to repeat: a recovery that
// is known only by its first steps must be allowed to finish.
func perRecovery(p history.PointCount) int {
	const repeats = 5
	estimate := p.Count / max(1, p.Seconds)
	if p.Stage != history.StageRecovery || p.Most == 0 && estimate < repeats {
		return 0
	}
	return cmp.Or(p.Most, estimate)
}

// split returns the known points that the fault can hit. No point of a start or recovery is
// frequent, since those are short.
func (c chooser) split() (rare, frequent history.CrashPoints) {
	most := c.all.ServingSeconds()
	for _, p := range c.all {
		switch stage := c.planned.Trigger.Stage; {
		case p.Stage != stage && (stage != "" || p.Stage == history.StageStart):
		case p.When == history.OnAfter && onlyBefore(c.planned):
		case p.Stage != history.StageServing || lossyfs.Rare(p.Seconds, most):
			rare = append(rare, p)
		default:
			frequent = append(frequent, p)
		}
	}
	return rare, frequent
}

// retries returns how many rare points the fault should accept although they have been tried.
func (c chooser) retries(rare history.CrashPoints) float64 {
	recurs := make(map[history.CrashPoint]bool)
	for _, p := range c.run {
		recurs[p.CrashPoint] = p.Seconds > 1
	}
	if slices.ContainsFunc(rare, func(p history.PointCount) bool { return p.Tries() == 0 && recurs[p.CrashPoint] }) {
		return fewRetries
	}
	return manyRetries
}

// weight returns the relative chance that a point is tried again. It falls with every try, and
// tries by the same kind of fault count twice.
func (c chooser) weight(p history.PointCount) float64 {
	return math.Pow(float64(1+p.Tries()+p.Tried[c.action]), -2)
}
