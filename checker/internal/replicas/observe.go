package replicas

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
)

// An Observation is what the views and logs of a run show about its nodes.
type Observation struct {
	// Invariants checks the transitions that they prove. It is nil if no invariant applies to any.
	Invariants verdict.Checker
	Suspicions []verdict.Suspicion
	Notes      []string // on the logs that were skipped
	// Exercised counts the patterns and the fields of views. If one of those never worked, Advice
	// says what to do.
	Exercised verdict.Exercised
	Advice    string
}

// A source is the views of a group, or one kind of its log lines. Two sources cannot be ordered
// exactly, so each is checked by itself, and none replaces another.
type source struct {
	group  string
	proven []Transition
	// assumed has the transitions that it shows if its assumption is right. It is nil if the system
	// file has declared that.
	assumed []Transition
	assumption
}

// An assumption is something that Rift cannot know about a source, but a system file can declare.
type assumption struct {
	sentence string
	declare  func(*history.Invariants)
}

// Observe reads the reference node's trace if a run has one, and otherwise its logs and views.
func Observe(r *history.Run) (o Observation) {
	o.countFields(r)
	traces := make(map[string][]Transition) // by group
	for _, path := range r.Logs {
		trace, _ := ReadTrace([]string{path}) // the node-logs checker reports an unreadable log
		for _, t := range trace {
			traces[r.Test.Group(t.Node)] = append(traces[r.Test.Group(t.Node)], t)
		}
	}
	if i := r.Test.Invariants; len(traces) == 0 && i != nil && !i.Off && r.Test.Nodes > 1 {
		until := rulesEnd(r)
		sources := append(fromViews(r, until), o.fromLogs(r, until)...)
		traces = provenTraces(sources)
		o.suspect(r.Test, sources, traces)
		o.requireLeader(r, traces)
	}
	o.Invariants = eachOf(traces, r.Phases)
	return o
}

// miss records a try of a feature that has not worked, with advice.
func (o *Observation) miss(f verdict.Feature, tries int, advice string) {
	o.Exercised.Count(f, verdict.Tries{Tried: tries})
	o.Advice = cmp.Or(o.Advice, advice)
}

// provenTraces returns the proven transitions that some invariant applies to, by group.
func provenTraces(sources []source) map[string][]Transition {
	traces := make(map[string][]Transition)
	for _, s := range sources {
		if len(replay(s.proven).checked) == 0 {
			continue
		}
		if len(traces[s.group]) > 0 {
			traces[s.group] = append(traces[s.group], Transition{Event: sourceEvent})
		}
		traces[s.group] = append(traces[s.group], s.proven...)
	}
	return traces
}

// suspect adds a suspicion for each invariant that a source violates under its assumption, unless
// the violation is proven.
func (o *Observation) suspect(test history.Test, sources []source, proven map[string][]Transition) {
	for _, s := range sources {
		var r verdict.Result
		if !replay(s.assumed).broken.Settle(&r) {
			continue
		}
		violated := replay(proven[s.group]).broken.Count
		for _, a := range r.Anomalies {
			known := func(other verdict.Suspicion) bool { return other.Kind == a.Kind && other.Assumes == s.sentence }
			if violated[a.Kind] > 0 || slices.ContainsFunc(o.Suspicions, known) {
				continue
			}
			suspicion := verdict.Suspicion{Anomaly: a, Assumes: s.sentence}
			if declared := *test.Invariants; test.SystemFile != "" {
				s.declare(&declared)
				suspicion.Declare = declaration(declared)
			}
			o.Suspicions = append(o.Suspicions, suspicion)
		}
	}
}

// declaration returns the line of a system file that declares some invariants.
func declaration(i history.Invariants) string {
	if i == (history.Invariants{Terms: history.ElectionTerms}) {
		return "invariants: true"
	}
	fields := lists.Map(declaredLines(i), func(l declaredLine) string {
		return l.field + ": '" + strings.ReplaceAll(l.expression, "'", "''") + "'"
	})
	if i.Terms == history.ElectionTerms {
		fields = append(fields, "trust-views: true")
	}
	if i.TrustLogs {
		fields = append(fields, "trust-logs: true")
	}
	return "invariants: {" + strings.Join(fields, ", ") + "}"
}

// requireLeader records a miss if the system has declared that its terms are those of elections,
// but no node has ever claimed to lead a term. A protocol may begin with term 0, but a second
// leader must have another.
func (o *Observation) requireLeader(r *history.Run, traces map[string][]Transition) {
	first := lists.First(r.Views, leads).Node
	changed := slices.ContainsFunc(r.Views, func(v history.View) bool { return leads(v) && v.Node != first })
	claims := func(v history.View) bool { return leads(v) && (v.Term > 0 || has(v, history.TermField) && !changed) }
	if r.Test.Invariants.Terms != history.ElectionTerms || r.Test.SystemFile == "" || slices.ContainsFunc(r.Views, claims) {
		return
	}
	for _, trace := range traces {
		if slices.ContainsFunc(trace, Transition.isElection) {
			return
		}
	}
	o.miss(verdict.Feature{Kind: verdict.Rule, Name: oneLeader}, 1, "With `invariants: true`, the leader's view must name itself and have a term.")
}

// eachOf returns the checker for the transitions of some groups, or nil if there are none.
func eachOf(traces map[string][]Transition, phases []history.Phase) verdict.Checker {
	of := func(group string) verdict.Checker { return Invariants{Trace: traces[group], Phases: phases} }
	switch groups := slices.Sorted(maps.Keys(traces)); len(groups) {
	case 0:
		return nil
	case 1:
		return of(groups[0])
	default:
		return EachGroup{Groups: groups, Of: of}
	}
}

// rulesEnd returns the time from which the rules need not hold. A node that has lost what it had
// stored may vote twice, and an operator or a backup starts a new cluster.
func rulesEnd(r *history.Run) time.Duration {
	end := forever
	promised := slices.Concat(r.Test.Survives, r.Test.Restarts)
	for _, e := range r.Evidence {
		class := e.FaultClass()
		mayForget := e.Has(history.EffectExit) && !e.Has(history.EffectChange) || class == faultclass.DiskErrors ||
			class == faultclass.Admin && len(e.Effects) == 0 // a custom fault may do anything
		if slices.Contains(promised, e.Kind) || slices.Contains(promised, e.BaseKind()) {
			mayForget = false
		}
		if e.Step == history.StepInject && !e.Skipped && (mayForget || class == faultclass.Damage || injection.AltersMessages(e)) {
			end = min(end, e.Time)
		}
	}
	for _, p := range r.Phases {
		if p.Name == history.OperatorPhase || p.Name == history.RestorePhase {
			end = min(end, p.Start)
		}
	}
	return end
}

// firstFault returns when a run's first fault began.
func firstFault(r *history.Run) time.Duration {
	first, ok := lists.Find(r.Evidence, func(e history.Evidence) bool { return !e.Skipped })
	if !ok {
		return forever
	}
	return first.Time
}
