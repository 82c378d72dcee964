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

// expand adds the states that follow from the evidence of the first crash at an occurrence.
func (s Setup) expand(p *crashstate.Point, first crashstate.State, e history.Evidence) {
	for _, f := range s.following(p, first, e.Measures["lost_bytes"], e.Measures["lost_names"]) {
		p.States = append(p.States, crashstate.State{Fault: f, Nth: first.Nth, Later: first.Later, Early: first.Early})
	}
}
