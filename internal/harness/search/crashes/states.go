package crashes

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// The kinds of fault, and a target.
const (
	kill      = "kill"
	power     = "power"
	diskError = "disk-error"
	restart   = "restart"
	followers = "followers"
)

// crash returns the first fault at each point, or the zero Fault if the setup has no crash.
func (s Setup) crash() crashstate.Fault {
	switch {
	case slices.Contains(s.kinds, power):
		return powerLosing(lossyfs.All)
	case slices.Contains(s.kinds, kill):
		return crashstate.Fault{Kind: kill, Target: nemesis.One}
	}
	return crashstate.Fault{}
}

func powerLosing(l lossyfs.Loss) crashstate.Fault {
	return crashstate.Fault{Kind: power, Target: nemesis.One, Loss: string(l)}
}

// tearing lists the faults that keep a part of a file's unsynced data.
var tearing = []crashstate.Fault{powerLosing(lossyfs.SecondHalf), powerLosing(lossyfs.FirstHalf), powerLosing(lossyfs.Length)}

// straddle returns how many calls a state may skip to find a write that it can tear. Few of a log's
// small records cross a page boundary, so the first occurrence of a steady sync waits for one.
// That wait is usually short, so it does not count towards the cost by which states are ordered.
func straddle(p *crashstate.Point, s *crashstate.State) int {
	const most, longest = 400, 5 * time.Second
	if !p.Steady || p.Call != lossyfs.CallSync || s.Later || !slices.Contains(tearing, s.Fault) {
		return 0
	}
	return min(most, int(longest/max(1, time.Duration(p.Wait))))
}

// distinct reports whether a point can have states that no other has. After a write or a sync, the
// disk is as it is before the next call, unless a shutdown ends there. After a new name or length,
// that next call is often a frequent one, whose own states would seldom fall just there.
func distinct(p history.PointCount) bool {
	return p.When == history.OnBefore || p.Call != lossyfs.CallWrite && p.Call != lossyfs.CallSync || endsShutdown(p)
}

// endsShutdown reports whether a point may come after the last call of a shutdown.
func endsShutdown(p history.PointCount) bool {
	return p.Stage == history.StageShutdown && p.When == history.OnAfter && p.Next.Stage != p.Stage
}

// sameAsNext reports whether a point and the next one are only ever passed together. The disk is
// then the same at both, and the store may have acknowledged more at the second.
func sameAsNext(p history.PointCount, all history.CrashPoints) bool {
	return p.Next.When == history.OnBefore && p.Next.Stage == p.Stage &&
		slices.ContainsFunc(all, func(next history.PointCount) bool { return next.CrashPoint == p.Next && next.Count == p.Count })
}

// occurrences returns the calls at a point that get states. A store often makes the same call
// several times for one step, such as a sync of its data and then one of its header.
func occurrences(p history.PointCount, steady bool) []int {
	if steady { // a tenth of a second in, so that there is something to lose
		first := max(1, min(p.Count/p.Seconds/10, 20))
		return []int{first, first + 1, first + 2}
	}
	if endsShutdown(p) {
		return []int{max(1, p.Burst)}
	}
	return slices.Compact([]int{1, min(2, max(1, p.Burst)), max(1, p.Burst)})
}

// following returns the faults that are worth trying where the first crash has lost some bytes and
// some directory changes. It leaves out those that would leave the same state.
func (s Setup) following(p *crashstate.Point, first crashstate.State, bytes, names float64) (faults []crashstate.Fault) {
	own := !p.Repeated
	add := func(differs bool, f ...crashstate.Fault) {
		if differs && slices.Contains(s.kinds, f[0].Kind) {
			faults = append(faults, f...)
		}
	}
	add(first.Kind == power && bytes+names > 0 && (own || s.differs == inSize), crashstate.Fault{Kind: kill, Target: nemesis.One})
	add(bytes > 0 && names > 0 && (own || s.differs == inDisk), powerLosing(lossyfs.Data), powerLosing(lossyfs.Names))
	add(names > 1 && s.options.Disk == "strict", powerLosing(lossyfs.OlderNames))
	add(bytes > 0 && own, tearing...)
	for _, target := range s.roles {
		f := first.Fault
		f.Target = target
		add(!first.Later && (p.Stage == history.StageServing || target == nemesis.All), f)
	}
	if own && p.When == history.OnBefore && (!first.Later || p.Call == lossyfs.CallSync) {
		add(true, failures(p.CrashPoint)...)
	}
	return faults
}

// failures returns the ways in which the call at a point can fail.
func failures(p history.CrashPoint) []crashstate.Fault {
	failing := func(how lossyfs.Failure, syncs int) crashstate.Fault {
		return crashstate.Fault{Kind: diskError, Target: nemesis.One, Error: string(how), Syncs: syncs}
	}
	all := []crashstate.Fault{failing(lossyfs.IOError, 0)}
	switch p.Call {
	case lossyfs.CallSync:
		if p.Stage != history.StageStart { // the store may try again, and believe the second result
			all = append(all, failing(lossyfs.IOError, 1))
		}
	case lossyfs.CallWrite:
		all = append(all, failing(lossyfs.ShortWrite, 1), failing(lossyfs.NoSpace, 1))
		all[0].Syncs = 1
	case lossyfs.CallCreate, lossyfs.CallMkdir, lossyfs.CallAllocate:
		all = append(all, failing(lossyfs.NoSpace, 0))
	}
	return all
}

// failsCall reports whether a state, or the way to its point, has a failed call.
func failsCall(p *crashstate.Point, s *crashstate.State) bool {
	return s.Kind == diskError || slices.ContainsFunc(p.Cause, func(f history.PlannedFault) bool { return f.Kind == diskError })
}

// lastRank is that of the states that are least likely to differ from the others.
const lastRank = 3

// rankOf orders the states of a setup: every point once, then the other crashes there and failed
// syncs, then other failed calls and later occurrences. A kill is the opposite extreme of the first
// crash, so it comes with that where a node is serving. A first start takes a run for each state,
// so its states come a rank later, apart from the one that each run can take along. Those at a sync
// come first, since most others find the disk still empty.
func (s Setup) rankOf(p *crashstate.Point, state *crashstate.State) (rank int) {
	switch {
	case p.Stage == history.StageStart && p.Call != lossyfs.CallSync:
		rank = 1
		if state.Fault != s.crash() {
			rank = 2
		}
	case p.Stage == history.StageStart && state.Kind == power:
	case state.Kind == diskError && p.Call != lossyfs.CallSync:
		rank = 2
	case s.differs == inDisk && state.Kind == power: // the setup exists for these
	case state.Kind == kill && state.Target == nemesis.One && p.Stage == history.StageServing:
	case state.Fault != s.crash():
		rank = 1
	}
	if state.Later {
		rank++
	}
	if p.Stage == history.StageStart {
		rank++
	}
	return min(rank, lastRank)
}

// costOf estimates how much load it takes to reach a state.
func costOf(p *crashstate.Point, s *crashstate.State) time.Duration {
	const recovery, newRun = 100 * time.Millisecond, slow
	switch {
	case p.Stage == history.StageStart:
		return newRun
	case s.Early:
		return time.Duration(p.Since) + recovery
	case p.Stage == history.StageServing && len(p.Cause) > 0:
		return time.Duration(p.Wait) + timeOf(p.Cause) + recovery
	case p.Steady:
		return time.Duration(s.Nth)*time.Duration(p.Wait) + recovery
	}
	return time.Duration(p.Wait) + recovery
}

// timeOf estimates how long a series of faults waits for its first event, from its patience.
func timeOf(faults []history.PlannedFault) time.Duration {
	return time.Duration(faults[0].Trigger.Within / 4)
}
