package commands

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// This file lists the first states of a command. Their number, and the time that they take, grow
// no faster than the number of its calls. What that leaves out is stated in States.bound.

// recorded is what the survey has found out about a command.
type recorded struct {
	history.Execution
	listings []*diskmodel.Listing // by call, and then for the exit; any may be missing
	// The work of a whole run with its check, and of one that crashes at its first call.
	whole, fixed history.Duration
}

func (r recorded) listing(call int) *diskmodel.Listing {
	if call >= len(r.listings) {
		return nil
	}
	return r.listings[call]
}

// An enumerator adds those states.
type enumerator struct {
	*States
	command recorded
	seen    map[sighting]bool
	partial map[int]bool // the moments at which a power failure can leave further disks
}

// A sighting is all that a check gets to see.
type sighting struct {
	disk    uint64
	printed int
	exited  bool
}

// The ranks of states.
const (
	killRank = iota
	allLostRank
	likelyRank // and disk errors
	unlikelyRank
)

// newStates returns the states with some kinds of fault, or with all if none is given.
func newStates(t history.Test, command recorded, kinds ...string) *States {
	s := &States{
		test: t, kinds: kinds, calls: command.Calls, paths: make(map[string]bool),
		failed: make(map[string]int), killed: make(map[int]bool), ways: make(map[string]bool),
	}
	for _, c := range s.calls {
		s.paths[c.Path] = true
	}
	e := enumerator{s, command, make(map[sighting]bool), make(map[int]bool)}
	e.addCrashes()
	if len(e.partial) > 0 && s.allows("power") {
		s.bound = fmt.Sprintf("At %s of %s, a power failure can leave more states than these, which are the likeliest.",
			plural.Thousands(len(e.partial)), plural.Count(len(s.calls)+1, "crash point"))
	}
	if failed, all := e.addErrors(); failed < all && s.allows("disk-error") {
		s.bound = strings.TrimSpace(fmt.Sprintf("%s Only %s of the calls get disk errors, the rarest first.", s.bound, plural.Thousands(failed)))
	}
	s.sort()
	return s
}

// addCrashes adds a crash for each sighting. Only the loss of everything is added even if a kill
// leaves the same, so that each class of faults has evidence of its own.
func (e enumerator) addCrashes() {
	e.addLikely(func(l diskmodel.Loss) bool { return l == diskmodel.All })
	killed := make(map[sighting]bool)
	for i := range len(e.calls) + 1 {
		surveyed := i == 0 || i == len(e.calls)
		isNew := !surveyed && e.calls[i].Call != lossyfs.CallSync
		if l := e.command.listing(i); l != nil && (surveyed || e.allows("kill")) {
			at := e.sightingAt(i, l.Live)
			isNew, killed[at], e.seen[at] = !surveyed && !killed[at], true, true
		}
		if isNew {
			e.add(i, killRank, fmt.Sprint("kill ", e.calls[i].Call, e.calls[i].Path), crashAt(i, "", ""))
		}
	}
	e.addLikely(func(l diskmodel.Loss) bool { return l != diskmodel.All })
	e.addUnlikely()
}

func (e enumerator) sightingAt(call int, disk uint64) sighting {
	return sighting{disk, e.command.listings[call].Printed, call == len(e.calls)}
}

// addLikely adds the power failures with some of the likely losses, each at the last call at which
// it leaves its sighting.
func (e enumerator) addLikely(wanted func(diskmodel.Loss) bool) {
	for i := len(e.calls); i >= 0; i-- {
		l := e.command.listing(i)
		if l == nil {
			for _, loss := range lists.Filter(e.guess(i), wanted) {
				e.addPower(i, loss, likelyRank)
			}
			continue
		}
		for _, d := range l.Disks {
			if at := e.sightingAt(i, d.Sum); d.Likely && wanted(d.Loss) && !e.seen[at] {
				e.seen[at] = true
				e.addPower(i, d.Loss, likelyRank)
			}
		}
	}
}

// guess returns the likely losses at a call whose disk has not been recorded. It leaves out those
// that leave the same files at the next call.
func (e enumerator) guess(i int) []diskmodel.Loss {
	losses := e.likely(e.unsynced(i))
	if i+1 < len(e.calls) && e.calls[i].Call == lossyfs.CallWrite && e.calls[i+1].Syncs == e.calls[i].Syncs {
		return slices.DeleteFunc(losses, func(l diskmodel.Loss) bool { return l == diskmodel.All || l == diskmodel.Data })
	}
	return losses
}

func (e enumerator) unsynced(i int) history.Unsynced {
	if i == len(e.calls) {
		return e.command.Unsynced
	}
	return e.calls[i].Unsynced
}

func (s *States) likely(u history.Unsynced) []diskmodel.Loss {
	return diskmodel.Likely(diskmodel.Model(s.test.Disk), diskmodel.Unsynced(u))
}

// The limit on the states whose loss is not a likely one.
const unlikelyBase, unlikelyPerCall = 256, 4

// addUnlikely adds the other power failures, up to that limit. The calls take turns. Where some are
// left out, a random loss stands for them.
func (e enumerator) addUnlikely() {
	type candidate struct {
		call, turn int
		loss       diskmodel.Loss
	}
	var all []candidate
	for i := len(e.calls); i >= 0; i-- {
		l, turn := cmp.Or(e.command.listing(i), &diskmodel.Listing{Complete: e.unsynced(i).Files == 0}), 0
		if !l.Complete {
			e.partial[i] = true
		}
		for _, d := range l.Disks {
			if at := e.sightingAt(i, d.Sum); !e.seen[at] {
				all, e.seen[at], turn = append(all, candidate{i, turn, d.Loss}), true, turn+1
			}
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return a.turn - b.turn })
	for n, c := range all {
		if n < unlikelyBase+unlikelyPerCall*len(e.calls) {
			e.addPower(c.call, c.loss, unlikelyRank)
		} else {
			e.partial[c.call] = true
		}
	}
	for _, i := range slices.Sorted(maps.Keys(e.partial)) {
		if e.unsynced(i).Pages > 2 {
			e.addPower(i, diskmodel.RandomPages, likelyRank)
		}
	}
}

// addPower adds a power failure before a call, or after the exit.
func (e enumerator) addPower(i int, loss diskmodel.Loss, rank int) {
	if loss == diskmodel.All {
		rank = allLostRank
	}
	if i == len(e.calls) {
		e.add(i, rank, fmt.Sprint("exit ", loss.Kind(), loss.Tears()), e.afterExit(loss))
	} else {
		e.add(i, rank, fmt.Sprint(loss.Kind(), loss.Tears(), e.calls[i].Call, e.calls[i].Path), crashAt(i, string(loss), ""))
	}
}

// afterExit returns a power failure after the command has exited.
func (e enumerator) afterExit(loss diskmodel.Loss) history.PlannedFault {
	f := crashAt(0, string(loss), "")
	f.At, f.Trigger = history.Duration(e.command.End.Truncate(time.Millisecond)+time.Millisecond), nil
	return f
}

// addErrors adds the disk errors. It returns how many calls get some, and how many could.
//
// Each needs a whole run of the command. So if that takes much longer than a crash state, only a
// share of the calls gets them: at least the first and the last of each kind.
func (e enumerator) addErrors() (failed, all int) {
	const least, timeShare = 32, 1.5
	var kinds []string
	var calls, nths []int
	counts := make(map[string]int)
	for i, c := range e.calls {
		before, after := e.calls[max(i-1, 0)], e.calls[min(i+1, len(e.calls)-1)]
		if counts[c.Call]++; c.Path != history.WholeDisk { // sync(2) reports no errors
			calls = append(calls, i)
		}
		kinds, nths = append(kinds, fmt.Sprint(before.Call, c.Call, after.Call, c.Path)), append(nths, counts[c.Call])
	}
	round := rounds(kinds)
	slices.SortStableFunc(calls, func(a, b int) int { return round[a] - round[b] })
	limit := max(least, int(timeShare*float64(len(calls))*float64(e.command.fixed+1)/float64(e.command.whole+1)))
	for _, i := range calls {
		if failed < limit || round[i] == 0 {
			e.addFailures(i, nths[i])
			failed++
		}
	}
	return failed, len(calls)
}

// addFailures adds the ways in which a call can fail, which is the nth with its name. Only a power
// failure shows what a failed sync has dropped.
func (e enumerator) addFailures(i, nth int) {
	c, failures := e.calls[i], []lossyfs.Failure{lossyfs.IOError}
	if c.Call == lossyfs.CallWrite {
		failures = append(failures, lossyfs.NoSpace, lossyfs.ShortWrite)
	}
	for _, how := range failures {
		faults := []history.PlannedFault{crashAt(i, "", "")}
		faults[0].Trigger.Call, faults[0].Trigger.Nth = c.Call, nth
		faults[0].Kind, faults[0].Args = "disk-error", map[string]string{"op": "call", "error": string(how)}
		if c.Call == lossyfs.CallSync && e.allows("power") {
			faults = append(faults, e.afterExit(diskmodel.All))
		}
		e.add(i, likelyRank, fmt.Sprint(how, " ", c.Call, c.Path), faults...)
	}
}

// rounds returns for each of some things how many of its kind come before it, or after it if those
// are fewer. In that order, rare work comes before the hundredth append.
func rounds(kinds []string) []int {
	all, counts := make([]int, len(kinds)), make(map[string]int)
	for i, kind := range kinds {
		all[i] = counts[kind]
		counts[kind]++
	}
	for i, kind := range kinds {
		all[i] = min(all[i], counts[kind]-1-all[i])
	}
	return all
}

// sort puts the first states in order, and queues them. The loss of everything after the exit is
// the likeliest to fail. The first of each class come next, since the verdict needs those.
func (s *States) sort() {
	slices.SortStableFunc(s.all, func(a, b state) int { return a.call - b.call })
	for i, round := range rounds(lists.Map(s.all, func(one state) string { return one.kind })) {
		if s.all[i].round = round; s.all[i].call == len(s.calls) && s.all[i].rank == allLostRank {
			s.all[i].round = -1
		}
	}
	slices.SortStableFunc(s.all, func(a, b state) int { return cmp.Or(a.round-b.round, a.rank-b.rank) })
	var others []int
	seen := make(map[string]bool)
	for i, one := range s.all {
		if s.all[i].leads, seen[one.class()] = !seen[one.class()], true; s.all[i].leads {
			s.queue = append(s.queue, i)
		} else {
			others = append(others, i)
		}
	}
	s.first, s.queue = len(s.all), append(s.queue, others...)
}
