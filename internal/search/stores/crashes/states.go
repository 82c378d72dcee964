package crashes

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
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

// IsCrash reports whether a kind of fault leaves crash states.
func IsCrash(kind string) bool { return nemesis.BaseOf(kind) == kill || nemesis.BaseOf(kind) == power }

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

// tears reports whether a fault keeps a part of a file's unsynced data.
func tears(f crashstate.Fault) bool { return diskmodel.Loss(f.Loss).Tears() }

// straddle returns how many calls a state may skip to find a write that it can tear. Few of a log's
// small records cross a page boundary, so the first occurrence of a steady sync waits for one.
// That wait is usually short, so it does not count towards the cost by which states are ordered.
func straddle(p *crashstate.Point, s *crashstate.State) int {
	const most, longest = 400, 5 * time.Second
	if !p.Steady || p.Call != lossyfs.CallSync || s.Later || !tears(s.Fault) || diskmodel.Loss(s.Loss).Exact() {
		return 0
	}
	return min(most, int(longest/max(1, time.Duration(p.Wait))))
}

// following returns the faults that are worth trying where the first crash has lost something,
// given the other losses there.
func (s Setup) following(p *crashstate.Point, first crashstate.State, lost diskmodel.Unsynced, losses []string) (faults []crashstate.Fault) {
	own := !p.Repeated
	add := func(differs bool, f ...crashstate.Fault) {
		if differs && slices.Contains(s.kinds, f[0].Kind) {
			faults = append(faults, f...)
		}
	}
	add(first.Kind == power && lost != diskmodel.Unsynced{} && (own || s.differs == inSize), crashstate.Fault{Kind: kill, Target: nemesis.One})
	for _, loss := range losses {
		f := powerLosing(lossyfs.Loss(loss))
		add(f != first.Fault && (own || s.differs == inDisk && lost.Names && !tears(f)), f)
	}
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

// failures returns the ways in which the call at a point can fail. The power then fails at one of
// the next two syncs, which shows what the failure has left unsynced.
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

// expand adds the states that follow from the evidence of the first crash at an occurrence. If its
// run has not listed the losses that differ there, it adds the likely ones.
func (s Setup) expand(p *crashstate.Point, first crashstate.State, e history.Evidence, listed *history.Losses) {
	stateOf := func(f crashstate.Fault) crashstate.State {
		return crashstate.State{Fault: f, Nth: first.Nth, Later: first.Later, Early: first.Early}
	}
	lost := diskmodel.Unsynced{Names: e.Measures["lost_names"] > 0}
	if e.Measures["lost_bytes"] > 0 {
		lost.Files, lost.Pages = max(1, len(e.LostFiles)), 1
	}
	losses := slices.DeleteFunc(lists.Strings(diskmodel.Likely(diskmodel.Model(s.options.Disk), lost)), func(loss string) bool {
		if listed != nil { // a state that waits for another write is not among those
			return straddle(p, new(stateOf(powerLosing(lossyfs.Loss(loss))))) == 0 || slices.Contains(listed.Likely, loss)
		}
		return loss == string(diskmodel.OlderNames) && e.Measures["lost_names"] < 2
	})
	listed = cmp.Or(listed, &history.Losses{Partial: lost.Files > 0})
	p.Partial = p.Partial || listed.Partial
	for _, f := range s.following(p, first, lost, slices.Concat(listed.Likely, losses, listed.Others)) {
		state := stateOf(f)
		state.Unlikely = slices.Contains(listed.Others, f.Loss)
		p.States = append(p.States, state)
	}
}
