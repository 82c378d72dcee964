package finding

import (
	"cmp"
	"slices"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/history/missed"
	"rift/internal/prose"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/ledger/tally"
)

// A Want describes a failure, so that it can be looked for in the runs of any build. Earlier
// releases stored only its symptom.
type Want struct {
	Symptom
	// Breaks is the most important guarantee that it has violated.
	Breaks guarantee.Name `json:"breaks,omitempty"`
	// Involves lists the client functions that show it. If it is empty, any of them may matter.
	Involves []string `json:"involves,omitempty"`
	// Worked lists the features of the test that worked in the failing run. A build may pass only
	// because one of them no longer works.
	Worked []verdict.Feature `json:"worked,omitempty"`
	// Without has classes of faults that it does not need. A failure after those is another.
	Without faultclass.Set `json:"-"`

	mayBeLost bool // see ToFix
	sameBuild bool // see InSameBuild
}

// InSameBuild describes the failures with some symptoms, for a search in further runs of the build
// that had them. No function of that build has been renamed, and no error reworded. Such runs may
// be shrunk or end early, so they need not show which guarantee the failure breaks.
func InSameBuild(symptoms ...Symptom) []Want {
	return lists.Map(symptoms, func(s Symptom) Want { return Want{Symptom: s, sameBuild: true} })
}

// Want describes the failure as its smallest run shows it.
func (f Failure) Want() Want {
	w := Want{Symptom: f.Symptom, Involves: f.Involves, Worked: f.Worked}
	if len(f.Violates) > 0 {
		w.Breaks = f.Violates[0].Guarantee
	}
	if f.is(verdict.Replicas) && w.Breaks != guarantee.Durability && breaks(f.Violates, guarantee.Replicas) { // clients need not notice
		w.Breaks = guarantee.Replicas
	}
	return w
}

// Divergence describes the failure's diverged replicas, if they may have caused what its clients
// saw. It is empty for lost writes, which never pass for anything milder.
func (f Failure) Divergence() (all []Want) {
	for _, v := range f.Also {
		if s := (Symptom{Violation: v}); s.is(verdict.Replicas) && f.family() == wrongData && !breaks(f.Violates, guarantee.Durability) {
			all = append(all, Want{Symptom: s, Breaks: guarantee.Replicas, Involves: f.Involves, Worked: f.Worked})
		}
	}
	return all
}

// Wants describes each failure of a run as that run shows it, in the order of [Of].
func Wants(run *history.Run, report checker.Report) []Want {
	return lists.Map(distinct(report), func(s sighting) Want {
		return Failure{Symptom: s.Symptom, Violates: violations(run, report, s.members), Involves: involved(run, s.anomaly), Worked: worked(report, s.Symptom)}.Want()
	})
}

// ToFix is like [Wants], for the test of a fix.
//
// A read that misses a write after a crash counts as stale if the key is overwritten too soon to
// tell. Unless some missed write has come back, a try that shows the write lost has that failure.
func ToFix(run *history.Run, report checker.Report) []Want {
	wants := Wants(run, report)
	ops, _ := run.History.Operations() // the checkers report a malformed history
	for i, s := range distinct(report) {
		before := injection.Classes(injection.Until(run.Evidence, seenAt(run, s.anomaly)))
		wants[i].mayBeLost = wants[i].Breaks == guarantee.Freshness && before.Widened().Has(faultclass.Crashes) && !slices.Contains(missed.Writes(ops), missed.Stale)
	}
	return wants
}

// is reports whether a failure with some symptoms and violations is the wanted one. This is the one
// definition of the same failure.
//
// Another build may have renamed the function of a crash or reworded its error, so either is
// enough. Wrong data must break the same guarantee, and lost writes never pass for anything milder.
func (w Want) is(symptoms []Symptom, violated []guarantee.Violation) bool {
	like := slices.ContainsFunc(symptoms, func(s Symptom) bool {
		renamed := !w.sameBuild && w.Function != "" && s.Violation == w.Violation && (s.Function == w.Function || s.Detail == w.Detail)
		return s.Like(w.Symptom) && (s.namesLoss() || !w.namesLoss()) || renamed
	})
	if slices.ContainsFunc(violated, func(v guarantee.Violation) bool { return v.Guarantee == w.Breaks && v.Faults&w.Without != 0 }) {
		return false
	}
	if w.Breaks == "" || w.family() != wrongData || len(violated) == 0 || w.mayBeLost && breaks(violated, guarantee.Durability) {
		return like
	}
	return like && breaks(violated, w.Breaks) && breaks(violated, guarantee.Durability) == (w.Breaks == guarantee.Durability)
}

// namesLoss reports whether the checker itself has found a write lost. For other missing writes,
// that is only inferred from the history.
func (s Symptom) namesLoss() bool {
	return s.effect() == missingWrite && slices.Contains(s.undeclared(), guarantee.Durability)
}

// isHiddenBy reports whether another failure may have kept the wanted one from being noticed. That
// is any of the same checker, except for wrong data that breaks only other guarantees and is not
// lost.
func (w Want) isHiddenBy(symptoms []Symptom, violated []guarantee.Violation) bool {
	unrelated := w.Breaks != "" && w.family() == wrongData && !breaks(violated, w.Breaks) && !breaks(violated, guarantee.Durability)
	return !unrelated && slices.ContainsFunc(symptoms, func(s Symptom) bool { return s.Checker == w.Checker })
}

func breaks(violated []guarantee.Violation, n guarantee.Name) bool {
	return slices.ContainsFunc(violated, func(v guarantee.Violation) bool { return v.Guarantee == n })
}

func symptomsOf(all []sighting) []Symptom {
	return lists.Map(all, func(s sighting) Symptom { return s.Symptom })
}

// Recurs reports whether a run violates a guarantee with one of the wanted failures.
func Recurs(run *history.Run, report checker.Report, wanted ...Want) bool {
	recurs, _ := lookFor(run, report, wanted)
	return recurs
}

// lookFor reports whether a run has one of the wanted failures, or else another failure that may
// hide one.
func lookFor(run *history.Run, report checker.Report, wanted []Want) (recurs, hidden bool) {
	needsGuarantees := slices.ContainsFunc(wanted, func(w Want) bool { return w.Breaks != "" })
	for _, s := range families(report) {
		var violated []guarantee.Violation
		if needsGuarantees { // they take a pass over the history
			violated = violations(run, report, s.members)
		}
		symptoms := symptomsOf(s.members)
		if slices.ContainsFunc(wanted, func(w Want) bool { return w.is(symptoms, violated) }) {
			return true, false
		}
		hidden = hidden || slices.ContainsFunc(wanted, func(w Want) bool { return w.isHiddenBy(symptoms, violated) })
	}
	return false, hidden || report.Verdict == checker.Invalid && lacksFinalReads(report)
}

// Judge returns what a run shows about some failures. If that is no evidence, it also says why, in
// a sentence. A run that passes may still have a violation that has nothing to do with them.
//
// A shrunk run has too few operations for a valid verdict. So a pass needs only that the checkers
// which found the failures are satisfied, that the run has exercised what the failures need, that
// no evidence was lost, that the data could be read, and that the store did not misbehave.
func Judge(run *history.Run, report checker.Report, wanted ...Want) (_ tally.Result, why string) {
	recurs, hidden := lookFor(run, report, wanted)
	if recurs {
		return tally.Failed, ""
	}
	exercised := report.Exercised()
	misbehaviour := Misbehaviour(run, report)
	for _, f := range misbehaviour {
		if slices.ContainsFunc(wanted, func(w Want) bool { return w.Symptom == f.Symptom }) {
			return tally.Failed, ""
		}
	}
	switch recovery, _ := resultOf(report, "recovery"); {
	case hidden:
		return tally.Hidden, prose.Lead(report.Reason)
	case len(misbehaviour) > 0 && lacksFinalReads(report):
		return tally.Unreadable, prose.Lead(misbehaviour[0].Story[0])
	case len(misbehaviour) > 0:
		return tally.Inconclusive, prose.Lead(misbehaviour[0].Story[0])
	case len(exercised.Lost()) > 0:
		return tally.Inconclusive, exercised.Lost()[0].Missing()
	case lacksFinalReads(report) && !mayRefuse(run, report), recovery.Counts["stuck"] > 0, run.Test.Exec != nil && report.Verdict == checker.Unknown:
		return tally.Inconclusive, prose.Lead(report.Reason)
	}
	if len(wanted) == 0 {
		wanted = []Want{{}}
	}
	for _, w := range wanted {
		if own, ran := resultOf(report, w.Checker); w.Checker != "" && (!ran || own.Verdict == checker.Unknown) {
			return tally.Inconclusive, prose.Lead(cmp.Or(own.Summary, report.Reason))
		}
		if missing := w.untested(exercised); len(missing) > 0 {
			return tally.Untested, missing[0].Missing()
		}
	}
	if stats, ran := resultOf(report, "stats"); ran && stats.Verdict != checker.Valid && len(exercised.NeverWorked()) == 0 {
		return tally.Untested, prose.Lead(stats.Summary) // the run has no operations
	}
	return tally.Passed, ""
}

func resultOf(report checker.Report, name string) (checker.Result, bool) {
	return lists.Find(report.Results, func(r checker.Result) bool { return r.Checker == name })
}

// lacksFinalReads reports whether some final reads have failed, or were never attempted because the
// store was down.
func lacksFinalReads(report checker.Report) bool {
	r, ran := resultOf(report, "final-reads")
	return ran && r.Verdict == checker.Unknown
}

// mayRefuse reports whether a store had the right not to serve at the end of a run: its files were
// damaged, or its system file allows the outage.
func mayRefuse(run *history.Run, report checker.Report) bool {
	return injection.Classes(injection.Until(run.Evidence, history.Never)).Has(faultclass.Damage) || slices.ContainsFunc(report.Results, func(r checker.Result) bool {
		return CategoryOf(r) == verdict.Outage && slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Excuse == verdict.Allowed })
	})
}

// JudgeRecorded is like [Judge], for a run of which only the failures or the misbehaviour are
// known, and whether it had a verdict. It repeats the whole run of the wanted failure.
func JudgeRecorded(troubles []Failure, checked bool, wanted Failure) tally.Result {
	w, result := wanted.Want(), tally.Inconclusive
	if breaks(wanted.Violates, guarantee.Durability) { // its shrunk run may not show that
		w.Breaks = guarantee.Durability
	}
	if checked {
		result = tally.Passed
	}
	for _, f := range troubles {
		symptoms := []Symptom{f.Symptom}
		for _, v := range f.Also {
			symptoms = append(symptoms, Symptom{Violation: v})
		}
		if w.is(symptoms, f.Violates) {
			return tally.Failed
		}
		if w.isHiddenBy(symptoms, f.Violates) || f.is(verdict.Outage) {
			result = tally.Hidden
		}
	}
	return result
}
