package crashes

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/history/crashstate"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// The lanes of a plan.
const (
	crashLane = "crashes"
	startLane = "start"
	adminLane = "admin"
)

// Times in a plan.
const (
	adminEvery = time.Second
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

// recording returns the options of the run that looks for crash points. It leaves the store alone,
// runs each admin operation, and then crashes a node. If clean is set, it also shuts one down
// cleanly, and crashes one again.
func (s Setup) recording(clean bool) runspec.Options {
	var plan []history.PlannedFault
	at := s.quiet
	for _, op := range s.admin {
		plan, at = append(plan, operation(op, at)), at+adminEvery
	}
	faults := []history.PlannedFault{s.anyCrash(0)}
	if clean && slices.Contains(s.kinds, restart) {
		const outage = spareTime / 4 // it is not known yet
		faults = append(faults, s.cleanRestart(outage), s.anyCrash(outage))
	}
	length := at + spareTime
	for _, f := range faults {
		f.At, length = history.Duration(at), length+time.Duration(f.Trigger.Within)
		plan = append(plan, f)
	}
	return s.with(plan, length)
}

func operation(op history.PlannedFault, at time.Duration) history.PlannedFault {
	op.Lane, op.At, op.For = adminLane, history.Duration(at), history.Duration(adminEvery/5)
	return op
}

func (s Setup) with(plan []history.PlannedFault, length time.Duration) runspec.Options {
	o := s.options
	o.Plan, o.Time = nemesis.Text(plan), length.Round(time.Second)
	return o
}

// trying returns the options of a run that tries some states, and notes the IDs of their faults.
func (s Setup) trying(batch []task) runspec.Options {
	var plan []history.PlannedFault
	record := batch[0].record
	length, admin := time.Duration(record.WarmUp)+spareTime, ""
	// A node without power closes no connection, so all clients may wait until they time out. The
	// recording need not have shown that.
	outage := max(time.Duration(record.Outage), s.options.OpTimeout/2-time.Second/4)
	// If a crash comes before the first operations, those must wait for the recovery from it.
	warmUp := record.WarmUp
	if slices.ContainsFunc(batch, func(t task) bool { return t.state.Early }) {
		warmUp += history.Duration(2 * time.Duration(record.Outage).Round(10*time.Millisecond))
		length += time.Duration(warmUp)
	}
	add := func(early bool, faults ...history.PlannedFault) {
		for _, f := range faults {
			if f.At = warmUp; early {
				f.At = 0
			}
			plan = append(plan, f)
		}
	}
	crashed := false
	early := func(t task) bool { return t.state.Early || t.point.Stage == history.StageStart }
	for _, first := range []bool{true, false} { // IDs are in the order of the times
		for _, t := range batch {
			if early(t) != first {
				continue
			}
			// Rare work often replaces what an earlier recovery has written.
			if !first && !crashed && !t.point.Steady {
				add(false, s.anyCrash(outage))
			}
			faults, own := s.faultsFor(t, outage)
			t.state.Planned, admin, crashed = len(plan)+own+1, cmp.Or(t.point.Admin, admin), !first
			add(first, faults...)
		}
	}
	// What an earlier fault has left unsynced shows only if the power fails later. A short plan
	// also needs that crash for a verdict. It counts calls, since some seeds have slower nodes.
	const short, slowest = 8, 10
	if plan[len(plan)-1].Kind != s.crash().Kind || len(plan) < short+2*record.Calls/someCalls {
		last := s.anyCrash(outage)
		last.Trigger.Nth, last.Trigger.Within = max(last.Trigger.Nth, record.Calls), patience(slowest*time.Duration(record.WarmUp)/2, outage)
		add(false, last)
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

// patience returns how long to wait for something that usually takes some time, and may come after
// an outage.
func patience(usual, outage time.Duration) history.Duration {
	return history.Duration((2*usual + 2*outage + time.Second).Round(100 * time.Millisecond))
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
