package stores

import (
	"cmp"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/behaviour"
	"rift/internal/history/replication"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Examine implements [soak.Subject]. It records what a run has reached: crash points and states,
// behaviours, rare situations, faults, and what they did to the cluster.
func (s *Subject) Examine(made trial.Outcome) func(*ledger.Run) {
	run, r := made.Run, s.record
	var behaviours []string
	if s.series.Seeds == nil { // a search's length is given
		behaviours = behaviour.Of(run)
	}
	cluster := replication.Examine(run)
	var evidence guarantee.Evidence
	if s.series.Seeds == nil {
		w, _ := runspec.FindWorkload(run.Test.Workload) // it has run
		evidence = guarantee.Observe(run, made.Report, cluster, w.Writes...)
	}
	situations := make(map[string]int)
	if trace, err := checker.ReadTrace(run.Logs); err == nil && len(trace) > 0 { // only reference nodes have one
		met := checker.Met(run, trace)
		for _, name := range checker.Situations() {
			situations[name] = min(met[name], 1)
		}
	}
	return func(entry *ledger.Run) {
		if len(run.Plan.Faults) > 0 && (entry.Source == statesSource || entry.Seed != runspec.BootSeed(entry.Seed)) { // they were not known
			entry.Faults = runspec.FaultKinds(run.Plan.Faults)
		}
		if entry.Outcome != ledger.OutcomeInterrupted {
			known := len(r.Behaviours)
			for _, b := range behaviours {
				r.AddBehaviour(b, entry.Number)
			}
			for name, n := range situations {
				r.AddSituation(name, n)
			}
			entry.Discovered = len(r.Behaviours) - known
			s.addReach(entry, run)
		}
		if entry.Replication = s.conclusive(entry, cluster.Summary); s.showsFailover(entry, made.Report.Exercised()) {
			entry.Showed = append(entry.Showed, ledger.Failover)
		}
		if entry.Showed = append(entry.Showed, ledger.Requirement(*entry)); !entry.Simulated {
			entry.Showed = append(entry.Showed, ledger.RealNodes)
		}
		if r.Replication.Plus(entry.Replication).IsStateless() {
			entry.Showed = append(entry.Showed, s.needless()...)
		}
		evidence.Credit(entry.Number, 0)
		entry.Evidence = evidence
		if run.Test.UpgradeFrom == "" {
			r.SystemVersion = cmp.Or(run.Test.Subject["version"], r.SystemVersion)
		}
		s.remember(entry, run)
		s.boots.note(entry, run)
		s.learn(entry, run)
	}
}

func (s *Subject) addReach(entry *ledger.Run, run *history.Run) {
	r := s.record
	r.Points, r.Functions, r.Gaps = r.Points.Merge(run.Points), r.Functions.Merge(run.Simulation.Coverage), r.Gaps.Merge(run.Simulation.Gaps)
	for i := range r.Points {
		r.Points[i].First = 0 // it means nothing across runs
	}
	r.AddRequests(nemesis.SweepExtent(run.Test.Nemesis, run.Requests))
	for _, offered := range run.Test.Nemesis {
		if kind, _, _ := strings.Cut(offered, ":"); !nemesis.Composite(kind) {
			r.AddFault(kind, false)
		}
	}
	s.addFaults(entry, run, true)
}

// addFaults records the kinds of fault that have taken effect in a run or in one of its branches.
// If they count, they are the run's evidence. Each does all that its milder form does.
func (s *Subject) addFaults(entry *ledger.Run, run *history.Run, count bool) {
	for _, e := range run.Evidence {
		if e.Step != history.StepInject || !e.Proven {
			continue
		}
		if s.record.AddFault(e.Kind, true); count {
			entry.Showed = append(entry.Showed, e.Kind, milderOf(e.Kind))
		}
	}
}

// milderOf returns the milder form of a kind of fault, or that kind if it has none.
func milderOf(name string) string {
	kind, _ := nemesis.Find(name) // it is that of a test
	return cmp.Or(kind.Milder, name)
}
