package crashes

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// The lanes of a plan.
const (
	crashLane = "crashes"
	startLane = "start"
	adminLane = "admin"
	pastLane  = "earlier"
)

// Times in a plan.
const (
	adminEvery = time.Second
	// A setup that differs inPast has a crash at this time.
	pastCrash = 300 * time.Millisecond
	// While a call waits, the node's other threads can acknowledge what it has not written yet.
	stallTime = 50 * time.Millisecond
	// A clean shutdown may take twice as long.
	shutdownTime = 2 * time.Second
	// The last fault may be followed by this much load, if the store is slow to recover.
	spareTime = 30 * time.Second
)

// downTime returns how long a crashed node stays down. In a cluster, it should miss some writes.
func (s Setup) downTime() history.Duration {
	if s.options.Nodes > 1 {
		return history.Duration(200 * time.Millisecond)
	}
	return history.Duration(20 * time.Millisecond)
}

// operation places an admin operation in a plan. It ends well before the next one is due.
func operation(op history.PlannedFault, at time.Duration) history.PlannedFault {
	op.Lane, op.At, op.For = adminLane, history.Duration(at), history.Duration(adminEvery/5)
	return op
}

// with returns the options of a run with a plan.
func (s Setup) with(plan []history.PlannedFault, length time.Duration) runspec.Options {
	o := s.options
	o.Plan, o.Time = s.text(plan), length.Round(time.Second)
	return o
}

// text formats a plan, with the setup's copies in place of the built-in faults.
func (s Setup) text(plan []history.PlannedFault) string {
	return nemesis.Text(lists.Map(plan, func(f history.PlannedFault) history.PlannedFault {
		f.Kind = cmp.Or(s.names[f.Kind], f.Kind)
		return f
	}))
}

// trying returns the options of a run that tries some states, and notes the IDs of their faults.
func (s Setup) trying(batch []task) runspec.Options {
	var plan []history.PlannedFault
	record := batch[0].record
	length, outage, admin := time.Duration(record.WarmUp)+spareTime, s.outage(record), ""
	// If a crash comes before the first operations, those must wait for the recovery from it.
	warmUp := record.WarmUp
	if slices.ContainsFunc(batch, task.early) {
		warmUp += history.Duration(2 * time.Duration(record.Outage).Round(10*time.Millisecond))
		length += time.Duration(warmUp)
	}
	add := func(at history.Duration, faults ...history.PlannedFault) {
		for _, f := range faults {
			f.At = at
			plan = append(plan, f)
		}
	}
	try := func(at history.Duration, t task) {
		faults, own := s.faultsFor(t, outage)
		t.state.Planned, admin = len(plan)+own+1, cmp.Or(t.point.Admin, admin)
		add(at, faults...)
	}
	var later []task // IDs are in the order of the times
	for _, t := range batch {
		if t.early() || t.atStart() {
			try(0, t)
		} else {
			later = append(later, t)
		}
	}
	// Rare work often replaces what an earlier recovery has written.
	if len(later) > 0 && !later[0].point.Steady {
		add(warmUp, s.anyCrash(outage))
	}
	for _, t := range later {
		try(warmUp, t)
	}
	// What an earlier fault has left unsynced shows only if the power fails later.
	if plan[len(plan)-1].Kind != s.crash().Kind || tooShort(plan, record) {
		add(warmUp, s.lastCrash(record))
	}
	for _, f := range plan {
		length += time.Duration(f.Trigger.Within + f.Trigger.Delay + f.For)
	}
	o := s.with(plan, length)
	if at := slices.IndexFunc(s.admin, func(op history.PlannedFault) bool { return op.Kind == admin }); at >= 0 {
		o.Plan += nemesis.RepeatedText([]history.PlannedFault{operation(s.admin[at], time.Duration(warmUp)+adminEvery/2)}, adminEvery, int(length/adminEvery))
	}
	return o
}

// outage returns how long a store may not serve after a crash. A node without power closes no
// connection, so all clients may wait until they time out. The recording need not have shown that.
func (s Setup) outage(record *crashstate.Setup) time.Duration {
	const margin = time.Second / 2 // by which patience then outlasts the timeout
	return max(time.Duration(record.Outage), (s.options.OpTimeout+margin-minPatience)/2)
}

// tooShort reports whether a plan may end before the store has had enough operations for a verdict.
// Its faults, apart from a few that come at once, should span twice the calls of the warm-up.
func tooShort(plan []history.PlannedFault, record *crashstate.Setup) bool {
	const few = 8
	return len(plan) < few+2*record.Calls/someCalls
}

// lastCrash returns a crash that comes once the node has done the work of a warm-up. It counts
// calls rather than time, since some seeds have nodes that are many times slower.
func (s Setup) lastCrash(record *crashstate.Setup) history.PlannedFault {
	const slowdown = 5 // patience doubles it
	f := s.anyCrash(0)
	f.Trigger.Nth, f.Trigger.Within = max(someCalls, record.Calls), patience(slowdown*time.Duration(record.WarmUp), s.outage(record))
	return f
}

// faultsFor returns the faults that lead to a state, and which of them is at its point.
func (s Setup) faultsFor(t task, outage time.Duration) (faults []history.PlannedFault, own int) {
	p, state := t.point, t.state
	trigger := history.Trigger{
		On: p.When, Call: p.Call, Match: nemesis.Literal(p.Path), Stage: p.Stage, Nth: state.Nth, Optional: true,
		Within: patience(costOf(p, state), outage),
	}
	f := s.planned(state.Fault, &trigger)
	switch p.Stage {
	case history.StageStart:
		f.Lane, trigger.Within = startLane, 0
		return []history.PlannedFault{f}, 0
	case history.StageRecovery:
		if faults = slices.Clone(p.Cause); len(faults) == 0 {
			faults = append(faults, s.anyCrash(outage))
		}
		trigger.Then, trigger.Within = true, patience(time.Duration(s.downTime()), outage)
	case history.StageShutdown:
		faults = append(faults, s.cleanRestart(outage))
		trigger.Then, trigger.Within = true, patience(shutdownTime, 0)
	case history.StageServing:
		if len(p.Cause) > 0 && !state.Early {
			faults = slices.Clone(p.Cause)
			trigger.Then = true
		}
		if f.Kind != diskError && (p.Call == lossyfs.CallWrite || p.Call == lossyfs.CallSync) {
			trigger.Stall, trigger.Delay = true, history.Duration(stallTime)
		}
		if trigger.Straddle = straddle(p, state); trigger.Straddle > 0 {
			trigger.Within = patience(costOf(p, state)+time.Duration(trigger.Straddle)*time.Duration(p.Wait), outage)
		}
		if !p.Steady && state.Later { // the calls may be spread over several rounds of the work
			trigger.Within *= 2
		}
	}
	faults, own = append(faults, f), len(faults)
	if f.Kind == diskError { // the node carries on, or exits and recovers; then it crashes
		faults = append(faults, s.planned(s.crash(), &history.Trigger{
			On: history.OnBefore, Call: lossyfs.CallSync, Stage: history.StageServing, Nth: state.Syncs + 1,
			Then: true, Optional: true, Within: patience(0, outage), Anyway: true,
		}))
	}
	return faults, own
}

// minPatience is the wait for something that usually comes at once.
const minPatience = time.Second

// patience returns how long to wait for something that usually takes some time, and may come after
// an outage. Either may take twice as long.
func patience(usual, outage time.Duration) history.Duration {
	return history.Duration((2*usual + 2*outage + minPatience).Round(100 * time.Millisecond))
}

// someCalls is how many file calls a node makes before a crash that is aimed at no point.
const someCalls = 30

// anyCrash returns a crash that comes once the node has done some work.
func (s Setup) anyCrash(outage time.Duration) history.PlannedFault {
	return s.planned(s.crash(), &history.Trigger{
		On: history.OnBefore, Call: "any", Stage: history.StageServing, Nth: someCalls, Optional: true,
		Within: patience(0, outage), Anyway: true,
	})
}

// cleanRestart returns a clean restart that comes once the node has done some work.
func (s Setup) cleanRestart(outage time.Duration) history.PlannedFault {
	return s.planned(crashstate.Fault{Kind: restart, Target: nemesis.One}, s.anyCrash(outage).Trigger)
}

// planned returns a fault that waits for a trigger.
func (s Setup) planned(f crashstate.Fault, t *history.Trigger) history.PlannedFault {
	p := history.PlannedFault{Lane: crashLane, Kind: f.Kind, Target: f.Target, For: s.downTime(), Trigger: t}
	switch f.Kind {
	case power:
		p.Args = map[string]string{"loss": f.Loss}
	case diskError:
		p.Args, p.For = map[string]string{"op": "call", "error": f.Error}, history.Duration(time.Millisecond)
	}
	return p
}
