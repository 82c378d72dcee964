package shrinker

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/diskmodel"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/nemesis"
)

// Kinds of fault, and their arguments.
const (
	power, kill, diskError, diskFull = "power", "kill", "disk-error", "disk-full"
	loss, keep, op, errorArg         = "loss", "keep", "op", "error"
)

// rareHits remembers the faults that fell on a rare crash point without being aimed at it, in the
// runs that failed.
type rareHits struct {
	points map[faultKey]history.CrashPoint
	aimed  []history.CrashPoint // at which such a fault has been aimed since
}

// noteHits records the rare hits of a run that has failed.
func (s *Shrinker) noteHits(faults []history.PlannedFault, run *history.Run) {
	if s.hits.points == nil {
		s.hits.points = make(map[faultKey]history.CrashPoint)
	}
	for _, f := range faults {
		delete(s.hits.points, keyOf(f))
		if p, hit := pointHit(run, f); hit && (f.Trigger == nil || f.Trigger.Match == "") && p.Stage == history.StageServing && !finding.Ordinary(p, s.run.Points) {
			s.hits.points[keyOf(f)] = p
		}
	}
}

// milder returns replacements for a fault that ask less of the store, or say more precisely what
// they ask. So the runs that show one bug shrink to the same faults.
func (s *Shrinker) milder(f history.PlannedFault) (all []history.PlannedFault) {
	const downTime = history.Duration(20 * time.Millisecond)
	kind, _ := nemesis.Find(f.Kind)                                        // it is that of a run
	if kind.Milder != "" || kind.Base == diskError && f.Trigger.AtCall() { // many stores just exit then
		killed := f
		killed.Kind, killed.Args, killed.For = cmp.Or(kind.Milder, kill), nil, max(f.For, downTime)
		if all = append(all, killed); kind.Class == faultclass.Power && s.symptom.Detail != "" {
			all = append(all, s.earlier(killed)...)
		}
	}
	switch kind.Base {
	case power, kill:
		all = append(all, s.moved(f)...)
		if how := f.Args[loss]; how != "" && how != "all" {
			f.Args = WithArg(f.Args, loss, "all")
			all = append(all, f)
		}
	case diskError, diskFull:
		all = append(all, s.singleCalls(f)...)
	}
	return append(all, whileServing(f)...)
}

// merged returns power failures at the call of a kill that a power failure follows. That one may
// only have lost what was not synced at the kill.
func merged(first, second history.PlannedFault) (all []history.PlannedFault) {
	if nemesis.BaseOf(first.Kind) != kill || !first.Trigger.AtCall() || nemesis.BaseOf(second.Kind) != power {
		return nil
	}
	for _, how := range []diskmodel.Loss{diskmodel.All, diskmodel.Data, diskmodel.Names} {
		first.Kind, first.Args = second.Kind, map[string]string{loss: string(how)}
		all = append(all, first)
	}
	return all
}

// earlier returns a kill at each of the last few calls before that of a crash in rare work. A power
// failure that undoes those calls leaves the same files. Only an error message is specific enough
// to show that such a kill does not find another bug.
func (s *Shrinker) earlier(f history.PlannedFault) (all []history.PlannedFault) {
	const most = 3
	t := keyOf(f).trigger
	own := slices.IndexFunc(s.run.Points, func(p history.PointCount) bool { return waitsFor(t, p.CrashPoint) })
	if own < 0 {
		return nil
	}
	for _, p := range slices.Backward(s.workBefore(s.run, s.run.Points[own].CrashPoint)) {
		if p.When == history.OnBefore && len(all) < most {
			before := t
			before.On, before.Call, before.Match, before.Nth = p.When, p.Call, nemesis.Literal(p.Path), 0
			f.Trigger = &before
			all = append(all, f)
		}
	}
	return all
}

// waitsFor reports whether a trigger is aimed at a crash point.
func waitsFor(t history.Trigger, p history.CrashPoint) bool {
	return p.When == t.On && p.Call == t.Call && p.Stage == t.Stage && nemesis.Literal(p.Path) == t.Match
}

// whileServing returns a fault at the same call while the node serves, for one in its first start
// or its shutdown. Those often run the same code, such as a compaction.
func whileServing(f history.PlannedFault) []history.PlannedFault {
	t := keyOf(f).trigger
	if t.Stage != history.StageStart && t.Stage != history.StageShutdown || t.Match == "" {
		return nil
	}
	f.Trigger = &history.Trigger{On: t.On, Call: t.Call, Match: t.Match, Stage: history.StageServing, Optional: true}
	return []history.PlannedFault{f}
}

// moved returns a crash during ordinary work for one at a rare point. If a crash needs a rare point
// that it only happens to hit, it returns one that is aimed there. That does not depend on the
// counts of calls, which other faults may shift.
func (s *Shrinker) moved(f history.PlannedFault) []history.PlannedFault {
	const someCalls, wait = 30, history.Duration(3 * time.Second)
	t := keyOf(f).trigger
	if p, hit := s.hits.points[keyOf(f)]; hit {
		s.hits.aimed = append(s.hits.aimed, p)
		f.Trigger = &history.Trigger{
			On: p.When, Call: p.Call, Match: nemesis.Literal(p.Path), Node: t.Node, Stage: p.Stage, Within: t.Within + wait, Optional: true,
		}
		return []history.PlannedFault{f}
	}
	own := func(p history.CrashPoint) bool { return waitsFor(t, p) }
	ordinary := func(p history.PointCount) bool {
		return own(p.CrashPoint) && finding.Ordinary(p.CrashPoint, s.run.Points)
	}
	if !t.AtCall() || t.Match == "" || slices.ContainsFunc(s.hits.aimed, own) || slices.ContainsFunc(s.run.Points, ordinary) {
		return nil
	}
	f.Trigger = &history.Trigger{
		On: history.OnBefore, Call: "any", Node: t.Node, Stage: history.StageServing, Nth: someCalls,
		Within: history.Duration(time.Second), Anyway: true, Optional: t.Optional,
	}
	return []history.PlannedFault{f}
}

// singleCalls returns faults that fail one call for a fault that fails any, and a plain I/O error
// for a more unusual one.
func (s *Shrinker) singleCalls(f history.PlannedFault) (all []history.PlannedFault) {
	const most = 4
	call, how := map[string]string{"": "sync", "fsync": "sync", "write": "write"}[f.Args[op]], "eio"
	switch {
	case f.Args[op] == "call" && f.Args[errorArg] != "" && f.Args[errorArg] != how:
		f.Args = WithArg(f.Args, errorArg, how)
		return []history.PlannedFault{f}
	case nemesis.BaseOf(f.Kind) == diskFull:
		call, how = "write", "enospc"
	}
	for _, p := range slices.Backward(s.run.Points) { // the most frequent first
		if p.Call == call && p.When == history.OnBefore && p.Stage == history.StageServing && len(all) < most {
			one := f
			one.Kind, one.Args, one.For = diskError, map[string]string{op: "call", errorArg: how}, history.Duration(time.Millisecond)
			one.Trigger = &history.Trigger{On: p.When, Call: call, Match: nemesis.Literal(p.Path), Stage: p.Stage, Within: f.For, Optional: true}
			all = append(all, one)
		}
	}
	return all
}
