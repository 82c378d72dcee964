package nemesis

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/processes"
)

// CrashPoints is the name of the [Choice] that injects faults at a system's crash points. It is not
// a kind of fault: it stands for kills, power failures, disk errors and stalls that wait for one.
const CrashPoints = "crash-point"

var crashPoints = Kind{
	Name: CrashPoints, Targets: []string{One, All},
	Fits: func(s Setting) error {
		if s.OwnDisk {
			return errors.New("it needs a lossy disk, but --disk selects the machine's own")
		}
		return nil
	},
}

// composites lists the choices that stand for faults of other kinds.
var composites = []Kind{crashPoints, lag, burst, scenario, messageSweep, objectSweep}

// Composite reports whether a choice is [CrashPoints], [Lag], [Burst], [Scenario], [MessageSweep]
// or [ObjectSweep].
func Composite(name string) bool { return slices.ContainsFunc(composites, named(name)) }

// findChoice is like Find, and also knows the composites.
func findChoice(name string) (Kind, error) {
	if at := slices.IndexFunc(composites, named(name)); at >= 0 {
		return composites[at], nil
	}
	kind, err := Find(name)
	if unknown, ok := err.(UnknownError); ok {
		unknown.Allowed = append(unknown.Allowed, CrashPoints, Lag, Burst, Scenario, MessageSweep, ObjectSweep)
		err = unknown
	}
	return kind, err
}

// sweep holds the parameters from which faults at crash points are generated.
type sweep struct {
	kinds   []string // picked at random, so they may repeat
	targets []string
	catchUp bool // every crash hits one node, which crashes again and again while it recovers
}

// takeSweep separates CrashPoints from the other choices. It returns a nil s if CrashPoints is not
// among them. If the others include kinds that can wait for a crash point, s has only those kinds.
func takeSweep(choices []Choice) (s *sweep, others []Choice) {
	at := slices.IndexFunc(choices, func(c Choice) bool { return c.Kind.Name == CrashPoints })
	if at < 0 {
		return nil, choices
	}
	others = slices.Delete(slices.Clone(choices), at, at+1)
	kill, power := processes.Kill.Name, disks.Power.Name
	all := []string{kill, kill, kill, kill, power, power, power, power, disks.Slow.Name, disks.Error.Name}
	kinds := slices.DeleteFunc(slices.Clone(all), func(kind string) bool {
		return !slices.ContainsFunc(others, func(c Choice) bool { return c.Kind.Name == kind })
	})
	if len(kinds) == 0 {
		kinds = all
	}
	return &sweep{kinds: kinds, targets: choices[at].Targets}, others
}

// some returns s with a few of its kinds. Most runs should have no disk error, because a node may
// refuse to start after one, and that would hide a failed recovery.
func (s sweep) some(r *rand.Rand) sweep {
	kinds := make([]string, 3)
	for i := range kinds {
		kinds[i] = s.kinds[r.IntN(len(s.kinds))]
	}
	s.kinds = kinds
	return s
}

// crashes returns s with only those of its kinds that make a node restart.
func (s sweep) crashes() sweep {
	s.kinds = slices.DeleteFunc(slices.Clone(s.kinds), func(kind string) bool { return !exclusive(history.PlannedFault{Kind: kind}) })
	return s
}

// focused returns the parameters for a run without other faults. Two in five such runs keep
// crashing a node while it catches up with the others, which is the only time that it works at full
// speed.
func (s sweep) focused(r *rand.Rand) sweep {
	crashes := s.crashes()
	if r.IntN(5) >= 2 || len(crashes.kinds) == 0 || !slices.Contains(s.targets, One) {
		return s.some(r)
	}
	return sweep{crashes.kinds, []string{One}, true}
}

// How long a fault waits for a crash point.
var (
	servingWait  = fault.Span{Min: 800 * time.Millisecond, Max: 2 * time.Second}
	relapseWait  = fault.Span{Min: 2500 * time.Millisecond, Max: 3500 * time.Millisecond}
	recoveryWait = fault.Span{Min: 4 * time.Second, Max: 8 * time.Second}
	// how long a node is down before it is crashed again, so that it has much to catch up on
	absence = fault.Span{Min: 700 * time.Millisecond, Max: 2 * time.Second}
)

// draw generates a run's faults at crash points. A fault that fires early is followed by the next
// within about gap, so that one is waiting nearly all the time.
func (s sweep) draw(r *rand.Rand, length, gap time.Duration) (plan []history.PlannedFault) {
	// Only a crash leads to a recovery, and only a crash is sure to test one.
	crashes := s.crashes()
	last := length - length/8
	for at := min(time.Second, length/8); at < last; at += fault.Between(r, gap/2, 3*gap/2) {
		series := []history.PlannedFault{s.fault(r, history.StageServing, at, servingWait.Draw(r))}
		switch {
		case s.catchUp:
			series = crashes.relapses(r, series[0], 3+r.IntN(4))
		case exclusive(series[0]) && r.IntN(4) == 0:
			series = crashes.relapses(r, series[0], 1+r.IntN(3))
		}
		for _, f := range series[:len(series)-1] {
			at += time.Duration(f.For)
		}
		plan = append(plan, series...)
	}
	if len(crashes.kinds) == 0 {
		return plan
	}
	if r.IntN(4) == 0 && !s.catchUp { // these are waiting before the node starts, and for longer
		for at := fault.Between(r, 0, length/4); at < last; {
			f := crashes.fault(r, history.StageRecovery, at, recoveryWait.Draw(r))
			plan, at = append(plan, f), at+time.Duration(f.Trigger.Within)
		}
	}
	if r.IntN(4) == 0 {
		plan = append(plan, crashes.fault(r, history.StageStart, 0, 0))
	}
	return plan
}

// relapses returns a crash, and n more that each wait for the recovery from the one before. If the
// recovery ends before it reaches the chosen point, the crash hits a point of the serving node.
func (s sweep) relapses(r *rand.Rand, crash history.PlannedFault, n int) []history.PlannedFault {
	series := []history.PlannedFault{crash}
	for i := range n {
		if crash.Target != All { // otherwise there is nothing to miss
			series[i].For = absence.Draw(r)
		}
		f := s.fault(r, "", time.Duration(crash.At), relapseWait.Draw(r))
		f.Lane, f.Target = crash.Lane, crash.Target
		series = append(series, f)
	}
	return series
}

// fault generates one fault that waits for a crash point.
func (s sweep) fault(r *rand.Rand, stage string, at time.Duration, within history.Duration) history.PlannedFault {
	kind, _ := Find(s.kinds[r.IntN(len(s.kinds))]) // they are built in
	f := kind.Draw(r, s.targets)
	f.Kind, f.Lane, f.At, f.Seed = kind.Name, "points-"+stage, history.Duration(at), int64(r.Uint64()>>12)
	f.Trigger = &history.Trigger{On: history.OnPoint, Stage: stage, Within: within}
	if !kind.Exclusive {
		f.Lane = "points-calls" // crashes need not wait for it
		f.Args, f.For = disks.OneCall(kind.Name), history.Duration(fault.LogUniform(r, 100*time.Millisecond, 3*time.Second))
		return f
	}
	f.For = history.Duration(fault.LogUniform(r, 50*time.Millisecond, 500*time.Millisecond))
	switch n := r.IntN(4); { // the node's other threads get ahead of the blocked one
	case n == 0:
		f.Trigger.Delay = history.Duration(fault.LogUniform(r, 2*time.Millisecond, 200*time.Millisecond))
	case n > 1 && stage == history.StageServing:
		f.Trigger.Delay, f.Trigger.Stall = history.Duration(fault.LogUniform(r, 50*time.Millisecond, 250*time.Millisecond)), true
	}
	return f
}

// The usual time between faults at crash points, alone and beside other faults.
const (
	denseSweep  = 1200 * time.Millisecond
	sparseSweep = 4 * time.Second
)

// swarm is Swarm with crash points. Half of all seeds concentrate on them: they have no other
// faults, apart from what [WithAdmin] adds. If there are other choices, a quarter mix them with
// those, and a quarter have none.
func (s sweep) swarm(seed int64, length time.Duration, others []Choice) []history.PlannedFault {
	r := history.Rand(seed, "nemesis/points")
	switch n := r.IntN(4); {
	case n == 0 && len(others) > 0:
		return Swarm(seed, length, others)
	case n == 1 && len(others) > 0:
		return numbered(append(Swarm(seed, length, others), s.some(r).draw(r, length, sparseSweep)...))
	}
	plan, _ := drawContinual(seed, length, others)
	return numbered(append(plan, s.focused(r).draw(r, length, denseSweep)...))
}
