package nearby

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/internal/search/fix"
	"rift/internal/search/replay"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// The kinds of fault that can be moved to a crash point.
const (
	kill      = "kill"
	power     = "power"
	diskError = "disk-error"
	diskFull  = "disk-full"
)

// fewFaults is the most faults that a variation keeps. A run with more has not been shrunk.
const fewFaults = 4

func crashes(f history.PlannedFault) bool { return f.Kind == kill || f.Kind == power }

func waits(f history.PlannedFault) bool { return f.Trigger != nil }

func movable(f history.PlannedFault) bool {
	return crashes(f) || f.Kind == diskFull || f.Kind == diskError && f.Args["op"] != "read"
}

// Timing implements [fix.Subject].
func (t *Subject) Timing(n int, isNew bool) (history.Test, error) {
	changed := t.plain()
	if isNew {
		changed.Plan = t.NewPlan((n - 1) / 2)
	}
	return replay.Neighbour(changed, n)
}

// NewPlan returns the test's plan for the new build. A fault that waits for a step which that build
// lacks waits for one of its counterparts, which take turns.
func (t *Subject) NewPlan(turn int) string {
	faults, plan := slices.Clone(t.faults), t.pattern.Plan
	for i, f := range faults {
		at := t.bug.hit(f).At
		if others := t.change.closest(at); len(others) > 0 && f.Trigger.AtCall() && f.Trigger.Match != "" && !t.change.new.has(at) {
			trigger, s := *f.Trigger, others[turn%len(others)]
			trigger.Call, trigger.Match = s.Call, nemesis.Literal(s.Path)
			faults[i].Trigger = &trigger
			plan = nemesis.Text(faults)
		}
	}
	return plan
}

// longer returns variations whose faults last longer. Shrinking leaves each fault as short as it
// can be, so a longer timeout or another retry would pass for a fix.
func (t *Subject) longer() (all []fix.Variation) {
	lasts := func(f history.PlannedFault) bool {
		kind, err := nemesis.Find(f.Kind)
		change := slices.Contains(kind.Effects, history.EffectChange) || slices.Contains(kind.Effects, history.EffectAdmin)
		return err == nil && !change && f.Args["op"] != "call" && (!crashes(f) || t.pattern.Nodes > 1)
	}
	if len(t.faults) > fewFaults || !slices.ContainsFunc(t.faults, lasts) {
		return nil
	}
	for n, extra := range []time.Duration{time.Second, 5 * time.Second, time.Second, 5 * time.Second} {
		faults, total := extended(t.faults, lasts, history.Duration(extra))
		changed := t.with(faults)
		changed.Time += total
		all = append(all, underOwnLoad(changed, n, 1, fmt.Sprintf("with faults that last %s longer", extra))...)
	}
	return all
}

// underOwnLoad returns some neighbours of a test that have the workload's own load.
func underOwnLoad(t history.Test, first, count int, what string) (all []fix.Variation) {
	for n := range count {
		if changed, err := replay.Neighbour(t, ownLoad(first+n)); err == nil {
			all = append(all, fix.Variation{Test: changed, What: what})
		}
	}
	return all
}

// repeated returns variations with several rounds of a test's crashes, since a fix may hold only
// for most writes, or until the first restart.
func (t *Subject) repeated() []fix.Variation {
	const tries, rounds, rest = 4, 6, history.Duration(time.Second)
	cheap := t.pattern.Nodes == 1 && t.pattern.Cluster == history.Simulated && len(t.faults) <= fewFaults
	if !cheap || !slices.ContainsFunc(t.faults, crashes) || slices.ContainsFunc(t.faults, waits) {
		return nil
	}
	period := rest + slices.Max(lists.Map(t.faults, func(f history.PlannedFault) history.Duration { return f.At + f.For }))
	faults := slices.Repeat(t.faults, rounds)
	for i := range faults {
		faults[i].At += period * history.Duration(i/len(t.faults))
	}
	changed := t.with(faults)
	changed.Time += period * (rounds - 1)
	return underOwnLoad(changed, 0, tries, "with the faults repeated")
}

// extended returns a plan in which some faults last longer, and how much longer it is at most. A
// fault that came after the end of another still does.
func extended(plan []history.PlannedFault, some func(history.PlannedFault) bool, extra history.Duration) (faults []history.PlannedFault, total history.Duration) {
	faults = slices.Clone(plan)
	for i, f := range plan {
		if !some(f) {
			continue
		}
		faults[i].For += extra
		total += extra
		for j := i + 1; j < len(plan); j++ {
			if t := faults[j].Trigger; t.Follows() && t.Within > 0 {
				patient := *t
				patient.Within += extra
				faults[j].Trigger = &patient
			} else if plan[j].At >= f.At+f.For {
				faults[j].At += extra
			}
		}
	}
	return faults, total
}

// anywhere returns variations that hold threads anywhere, if the test names the places. A change
// may move a race into another function.
func (t *Subject) anywhere() []fix.Variation {
	const tries, minTime = 10, 2 * time.Second
	if !t.pattern.NamesHolds() {
		return nil
	}
	changed := t.plain()
	changed.Holds, changed.Time = []string{history.AllHolds}, max(changed.Time, history.Duration(minTime))
	return underOwnLoad(changed, 0, tries, "with threads held in other places")
}

// A move puts one fault of a plan at a crash point.
type move struct {
	plan  []history.PlannedFault
	index int // of the fault
	point history.PointCount
	nth   int
	span  history.Duration // within which the build has passed the point
	// as has the kind, the arguments and the duration that the fault gets.
	as history.PlannedFault
	// early means that the fault waits from the beginning, for a step that is taken only then.
	early bool
	// exact means that the test keeps its seed and its list of operations.
	exact bool
	// derived means that it differs from an earlier move only in as.
	derived bool
}

// moved returns the variation for a move.
func (t *Subject) moved(m move) (fix.Variation, error) {
	const stall = history.Duration(50 * time.Millisecond)
	faults := slices.Clone(m.plan)
	f, p := &faults[m.index], m.point.CrashPoint
	trigger := history.Trigger{On: p.When, Call: p.Call, Match: nemesis.Literal(p.Path), Stage: p.Stage, Nth: m.nth}
	trigger.Then, trigger.Optional = f.Trigger.Follows(), f.Trigger.MayMiss() || m.index == len(faults)-1
	if f.Trigger.AtNode() {
		trigger.Node = f.Trigger.Node
	}
	// While a call waits, the node's responses arrive, and its other threads can send more.
	if crashes(m.as) && p.Stage == history.StageServing && (p.Call == lossyfs.CallWrite || p.Call == lossyfs.CallSync) {
		trigger.Stall, trigger.Delay = true, stall
	}
	f.Trigger, f.Kind, f.Args, f.For = &trigger, m.as.Kind, m.as.Args, m.as.For
	changed, err := t.with(faults), error(nil)
	if !m.exact {
		// A plan ends soon after its optional faults, so this is only a limit.
		changed.Time = max(changed.Time, f.At+f.For+(m.span+history.Duration(time.Second))*history.Duration(min(m.nth, occurrences)))
		changed, err = replay.Neighbour(changed, ownLoad(m.nth))
	}
	if m.early {
		f.At = 0
		changed.Plan = nemesis.Text(faults)
	}
	what := f.Kind + " fault"
	for _, name := range slices.Sorted(maps.Keys(f.Args)) {
		what += fmt.Sprintf(" %s=%s", name, f.Args[name])
	}
	return fix.Variation{Test: changed, What: fmt.Sprintf("with the %s %s", what, p)}, err
}

// atCall returns a movable fault in the form that hits one call.
func atCall(f history.PlannedFault) history.PlannedFault {
	switch {
	case crashes(f) || f.Args["op"] == "call":
		return f
	case f.Kind == diskFull:
		return failing(lossyfs.NoSpace)
	}
	return failing(lossyfs.IOError)
}

func failing(how lossyfs.Failure) history.PlannedFault {
	return history.PlannedFault{Kind: diskError, Args: map[string]string{"op": "call", "error": string(how)}, For: history.Duration(time.Millisecond)}
}

// otherFailures returns the other ways in which a call can fail, given one of them. They include a
// failure that lasts, which defeats a retry.
func otherFailures(f history.PlannedFault, call string) (all []history.PlannedFault) {
	ways := []lossyfs.Failure{lossyfs.IOError}
	if call == lossyfs.CallWrite {
		ways = append(ways, lossyfs.ShortWrite, lossyfs.NoSpace)
	}
	for _, how := range ways {
		if string(how) != cmp.Or(f.Args["error"], string(lossyfs.IOError)) {
			all = append(all, failing(how))
		}
	}
	if op := map[string]string{lossyfs.CallWrite: "write", lossyfs.CallSync: "fsync"}[call]; op != "" {
		all = append(all, history.PlannedFault{Kind: diskError, Args: map[string]string{"op": op, "share": "1"}, For: history.Duration(time.Second)})
	}
	return all
}

// otherLosses returns the crashes that leave another state than a power failure has, given its
// evidence. They tear writes only if it does, since a torn write may well show another bug.
func otherLosses(f history.PlannedFault, e history.Evidence) (all []history.PlannedFault) {
	own := lossyfs.Loss(cmp.Or(f.Args["loss"], string(lossyfs.All)))
	bytes, names := e.Measures["lost_bytes"] > 0, e.Measures["lost_names"] > 0
	var losses []lossyfs.Loss
	if own != lossyfs.All || bytes && names {
		losses = append(losses, lossyfs.All, lossyfs.Data, lossyfs.Names)
	}
	if bytes && diskmodel.Loss(own).Tears() {
		losses = append(losses, lossyfs.FirstHalf, lossyfs.SecondHalf, lossyfs.Length)
	}
	for _, loss := range losses {
		if loss != own {
			all = append(all, history.PlannedFault{Kind: power, Args: map[string]string{"loss": string(loss)}, For: f.For})
		}
	}
	if bytes || names {
		all = append(all, history.PlannedFault{Kind: kill, For: f.For})
	}
	return all
}
