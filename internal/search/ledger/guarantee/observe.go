package guarantee

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/checker/txn"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/history/lastwrite"
	"rift/internal/history/replication"
	"rift/internal/prose"
)

// Observe returns the evidence of a checked run. A guarantee that held with several classes of
// faults at once has held with each of them. writes are those of the run's [Workload].
func Observe(run *history.Run, report verdict.Report, cluster replication.Outcome, writes ...string) Evidence {
	faults := injection.Effective(run.Evidence)
	proven := lists.Filter(faults, func(f history.Evidence) bool { return f.Proven })
	e := Evidence{Doubts: doubts(run, report, cluster.FinalDifference), Needs: needsOf(run.Test, report), Ineffective: ineffective(run, proven)}
	if report.Verdict == verdict.Unknown || slices.ContainsFunc(report.Results, func(r verdict.Result) bool { return isMeta(r) && r.Verdict != verdict.Valid }) {
		return e
	}
	shared, outages := tallyOf(run.Test, report, cluster.FinalDifference), outagesOf(run, faults)
	first := time.Duration(history.Never)
	if len(faults) > 0 {
		first = faults[0].Time
	}
	for _, c := range faultclass.All {
		t, own := shared, faultsIn(c, proven)
		kinds := lists.Map(own, func(f history.Evidence) string { return f.Kind })
		t.Faults, t.Downtime, t.Extent = c, outages[c], Extent{Runs: 1, Injected: len(own), Kinds: union(nil, kinds)}
		switch {
		case c == faultclass.None:
			if t.Operations = succeeded(run.History, first); len(faults) == 0 {
				t.Done = []Item{{Test: NoFault}}
			}
		case len(own) == 0:
			continue
		default:
			t.Operations, t.Done = succeeded(run.History, history.Never), eventsOf(run, c, proven, cluster)
			t.Failovers = lists.Count(own, func(f history.Evidence) bool { return slices.Contains(cluster.Replaced, f.Fault) })
		}
		if c == faultclass.Objects {
			t.addRequests(run, proven)
		} else if c == faultclass.Crashes || c == faultclass.Power {
			t.addLastWrites(run, own, writes)
		}
		if t.Done = append(t.Done, featuresOf(run.Test, c, t.Done)...); t.Operations+t.Injected > 0 {
			e.Tallies = append(e.Tallies, t)
		}
	}
	return e
}

// faultsIn returns those of a run's faults that test a class.
func faultsIn(c faultclass.Class, faults []history.Evidence) []history.Evidence {
	if c == faultclass.Mixed && faultclass.SetOf(lists.Map(faults, history.Evidence.FaultClass)...).Class() == c {
		return faults
	}
	return lists.Filter(faults, func(f history.Evidence) bool { return faultclass.SetOf(f.FaultClass()).Widened().Has(c) })
}

// eventsOf returns the items that a run's proven faults have done for a class.
func eventsOf(run *history.Run, c faultclass.Class, proven []history.Evidence, cluster replication.Outcome) (done []Item) {
	add := func(happened bool, i Item) {
		if happened {
			done = lists.AddOnce(done, i)
		}
	}
	for _, f := range faultsIn(c, proven) {
		switch c {
		case faultclass.Mixed:
			add(true, Item{Test: Together, Of: string(f.FaultClass())})
		case faultclass.Objects:
			add(slices.ContainsFunc(proven, func(kill history.Evidence) bool { return kill.Time > f.Time && kill.Has(history.EffectKill) }), Item{Test: Crash})
		case faultclass.DiskErrors:
			crashed := crashedDuring(run, f, proven)
			add(len(crashed) > 0, Item{Test: CrashDuring, Of: f.Kind})
			add(areAllReplicas(run.Test, crashed), Item{CrashDuring, f.Kind, true})
			later := lists.Filter(proven, func(other history.Evidence) bool { return other.Time >= f.Time && other.Has(history.EffectExit) })
			add(len(later) == 0, Item{Test: Repair, Of: f.Kind})
			add(len(later) == 0 && areAllReplicas(run.Test, f.Nodes), Item{Repair, f.Kind, true})
			add(len(later) > 0 && later[0].FaultClass() == faultclass.Power, Item{Test: PowerAfter})
		case faultclass.Crashes, faultclass.Power, faultclass.Network:
			add(f.Has(history.EffectKill), Item{Test: Crash})
			add(f.Has(history.EffectKill) && f.Has(history.EffectDown) && run.Test.Nodes > 1 && areAllReplicas(run.Test, f.Nodes), Item{Test: Crash, All: true})
			add(f.Has(history.EffectCut), Item{Test: Partition})
			add(f.Has(history.EffectCut) && slices.Contains(cluster.Outlasted, f.Fault), Item{Test: Absence})
			add(cluster.Snapshots > 0, Item{Test: Snapshot})
			for _, cause := range []history.Effect{history.EffectKill, history.EffectPause, history.EffectCut} {
				add(f.Has(cause) && (slices.Contains(cluster.Replaced, f.Fault) || slices.Contains(cluster.Outlasted, f.Fault)), Item{Test: Failover, Of: string(cause)})
			}
		}
	}
	return done
}

// addLastWrites adds an item for each of some functions that a crash among some faults has tested.
// The first guarantee that the run's workload tests must have held.
func (t *Tally) addLastWrites(run *history.Run, faults []history.Evidence, writes []string) {
	if len(writes) == 0 || !slices.Contains(t.Held, Name(cmp.Or(run.Test.Guarantees...))) {
		return
	}
	for crash, function := range lastwrite.Tested(run, faults, t.Faults) {
		if slices.Contains(writes, function) {
			t.Done = lists.AddOnce(t.Done, Item{LastWrite, function, false}, Item{LastWrite, function, areAllReplicas(run.Test, crash.Nodes)})
		}
	}
}

// featuresOf returns the items for the feature of a run with some events. A class's mild faults,
// such as a pause or a delay, say too little about it.
func featuresOf(test history.Test, c faultclass.Class, events []Item) []Item {
	feature := string(test.Feature)
	switch crashed := slices.Contains(events, Item{Test: Crash}); {
	case c == faultclass.Crashes && !crashed, c == faultclass.Network && !slices.Contains(events, Item{Test: Partition}):
		return nil
	case crashed && test.Nodes == 1, slices.Contains(events, Item{Test: Crash, All: true}):
		return []Item{{Feature, feature, false}, {Feature, feature, true}}
	}
	return []Item{{Feature, feature, false}}
}

// crashedDuring returns the nodes of a fault that were killed, or exited, while it was active.
func crashedDuring(run *history.Run, f history.Evidence, proven []history.Evidence) []string {
	end := injection.Healed(run.Evidence, f)
	return lists.Filter(f.Nodes, func(node string) bool {
		return slices.ContainsFunc(run.Exits, func(e history.NodeExit) bool { return e.Node == node && f.Time <= e.Time && e.Time <= end }) ||
			slices.ContainsFunc(proven, func(kill history.Evidence) bool {
				return kill.Has(history.EffectKill) && slices.Contains(kill.Nodes, node) && f.Time <= kill.Time && kill.Time <= end
			})
	})
}

// areAllReplicas reports whether some nodes are at least as many as have the role of the first.
func areAllReplicas(test history.Test, nodes []string) bool {
	if len(nodes) == 0 {
		return false
	}
	return len(nodes) >= cmp.Or(lists.Count(test.Roles, func(role string) bool { return role == test.Role(nodes[0]) }), test.Nodes)
}

// ineffective returns a 1 for each kind of fault that found nothing to affect in a run.
func ineffective(run *history.Run, proven []history.Evidence) map[string]int {
	var kinds map[string]int
	for _, e := range run.Evidence {
		idle := e.Step == history.StepInject && (e.Unmet || e.Skipped && !e.Unfired)
		if idle && !slices.ContainsFunc(proven, func(f history.Evidence) bool { return f.Kind == e.Kind }) {
			if kinds == nil {
				kinds = make(map[string]int)
			}
			kinds[e.Kind] = 1
		}
	}
	return kinds
}

func succeeded(h history.History, before time.Duration) int {
	return lists.Count(h, func(op history.Op) bool { return op.Type == history.OK && !op.Nemesis() && op.Time < before })
}

// isMeta reports whether a result says how well the run has tested the store.
func isMeta(r verdict.Result) bool {
	return r.Checker == "evidence" || r.Checker == "stats" || r.Checker == "final-reads"
}

// comparedHashes reports whether a run has compared the nodes' own copies of the data. Equal reads
// prove nothing about those, since a node may forward its reads to another.
func comparedHashes(e verdict.Exercised) bool {
	checked := func(rule string) bool { return e.Has(verdict.Feature{Kind: verdict.Rule, Name: rule}) }
	hashes := verdict.Feature{Kind: verdict.Field, Name: string(history.HashField)}
	return checked("diverged") && e.Has(hashes) || checked("same-state-at-same-index")
}

// tallyOf returns the guarantees and the models that held in a run.
func tallyOf(test history.Test, report verdict.Report, finalDifference string) (t Tally) {
	verdicts := make(map[Name][]verdict.Verdict) // those of the workload have no name
	current := true                              // the workload has checked the order in real time
	isolates := slices.Contains(test.Guarantees, history.Isolation)
	for _, r := range report.Results {
		if isMeta(r) || r.Checker == "availability" && r.Verdict == verdict.Valid { // it only measures
			continue
		}
		n := Name(r.Checks())
		verdicts[n] = append(verdicts[n], r.Verdict)
		t.Passed = union(t.Passed, lists.Filter(ModelsWith(r, verdict.Valid), func(m Model) bool { return isolates || !slices.Contains(models[Isolation], m) }))
		if r.Verdict == verdict.Valid {
			t.Failed = union(t.Failed, ModelsWith(r, verdict.Invalid))
		}
		if isolates && r.Category == verdict.Data {
			current = current && txn.Satisfies(r, txn.StrongSnapshot) == verdict.Valid
		}
	}
	weakened := map[Name]bool{Durability: !current, Freshness: !current || test.Model["eventual"] == "true"}
	for _, n := range Names(test.Guarantees) {
		if !weakened[n] {
			verdicts[n] = append(verdicts[n], verdicts[""]...)
		}
	}
	if finalDifference != "" || !comparedHashes(report.Exercised()) {
		delete(verdicts, Replicas)
	}
	for n, all := range verdicts {
		if n != "" && verdict.Merge(all...) == verdict.Valid {
			t.Held = append(t.Held, n)
		}
	}
	slices.SortFunc(t.Held, Compare)
	return t
}

// doubts returns those of a run. Each belongs to the class that can harm files most among the
// faults before it, since that is the usual excuse.
func doubts(run *history.Run, report verdict.Report, finalDifference string) (all []Doubt) {
	const limit = 400
	add := func(n Name, at time.Duration, reason, remedy string) {
		faults := injection.Classes(injection.Until(run.Evidence, cmp.Or(at, history.Never)))
		class := cmp.Or(lists.First([]faultclass.Class{faultclass.Damage, faultclass.DiskErrors, faultclass.Power, faultclass.Objects}, faults.Has), faults.Class())
		all = append(all, Doubt{Guarantee: n, Faults: class, Reason: prose.Clip(reason, limit), Remedy: remedy})
	}
	// A node that refuses to start has not crashed. That is a matter of service.
	refuses := slices.ContainsFunc(report.Results, func(r verdict.Result) bool {
		return r.Category == verdict.Outage && len(r.Anomalies) > 0 && r.Anomalies[0].Exited
	})
	open := func(a verdict.Anomaly) bool { return !refuses || a.Kind != "unexpected-exit" }
	for _, r := range report.Results {
		if a, ok := lists.Find(r.Anomalies, open); ok && r.Verdict == verdict.Unknown {
			for _, n := range Names(r.Breaks(a)) {
				add(n, a.Time, r.Summary, r.Advice)
			}
		}
	}
	if s, ok := stuckNode(run); ok && report.Verdict == verdict.Valid {
		add(Service, s.since, fmt.Sprintf("%s failed every request from %.1f s on, unlike a healthy follower: %s.", s.last.Node, s.since.Seconds(), s.last.Error), "Read that node's log.")
	}
	if finalDifference != "" && report.Verdict != verdict.Invalid {
		add(Replicas, history.Never, finalDifference, "Return a revision and a hash from the client's `view`, to tell a lagging replica from a wrong one.")
	}
	return all
}
