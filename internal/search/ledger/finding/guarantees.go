package finding

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/history/missed"
	"rift/internal/history/replication"
	"rift/internal/search/ledger/guarantee"
)

// Violations returns the guarantees that a failure has violated, at least one. For a failure that
// an earlier release has recorded, they follow from its symptom and its faults.
func Violations(f Failure) []guarantee.Violation {
	if len(f.Violates) > 0 {
		return f.Violates
	}
	kinds := map[string]string{crash: "kill", stall: "pause", tornWrite: power, failedSync: diskError, damage: "bit-flip", network: "partition"}
	faults := faultclass.SetOf(lists.Map(f.Faults, func(x Fault) faultclass.Class { return faultclass.OfReleased(cmp.Or(kinds[x.Class], x.Class)) })...)
	return lists.Map(f.undeclared(), func(n guarantee.Name) guarantee.Violation {
		return guarantee.Violation{Guarantee: n, Faults: faults, Minimal: f.Minimal}
	})
}

func (s Symptom) undeclared() []guarantee.Name {
	return guarantee.OfUndeclared(s.Violation, CategoryOf(checker.Result{Checker: s.Checker, Category: s.Category}))
}

// breaks returns the guarantees that a sighting violates.
func (s sighting) breaks() []guarantee.Name {
	if len(s.anomaly.Breaks) == 0 {
		return s.undeclared()
	}
	return guarantee.Names(s.anomaly.Breaks)
}

// Harm returns a string that is equal for failures that harm the user in the same way, whichever
// workload has noticed them.
func Harm(f Failure) string {
	if f.family() != wrongData {
		return f.family()
	}
	worst := slices.MinFunc(Violations(f), func(a, b guarantee.Violation) int { return guarantee.Compare(a.Guarantee, b.Guarantee) }).Guarantee
	if effect := f.effect(); effect == wrongValue || effect == duplicate || worst == guarantee.Results {
		return effect
	}
	return string(worst)
}

// traced returns the classes of which one has caused a sighting, if its run alone shows that. A
// node has then complained while its disk was failing, or has run into its damaged files.
func (s sighting) traced(run *history.Run) faultclass.Set {
	const reaction = time.Second
	at, node := seenAt(run, s.anomaly), s.anomaly.Node
	harmful := lists.Filter(injection.Until(run.Evidence, at), func(e history.Evidence) bool {
		return faultclass.OfFiles.Has(injection.ClassOf(e)) && (node == "" || slices.Contains(e.Nodes, node))
	})
	failing := slices.ContainsFunc(harmful, func(e history.Evidence) bool {
		return e.FaultClass() == faultclass.DiskErrors && e.Proven && at-reaction <= injection.Healed(run.Evidence, e)
	})
	switch classes := injection.Classes(harmful); {
	case failing && s.is(verdict.Crash) && diskTrouble.MatchString(s.anomaly.Quote):
		return faultclass.SetOf(faultclass.DiskErrors)
	case classes.Has(faultclass.Damage) && (s.Detail != "" && !s.is(verdict.Assertion) || s.effect() == wrongValue):
		return classes
	}
	return 0
}

// diskTrouble matches the errors that a failing disk returns.
var diskTrouble = regexp.MustCompile(`(?i)input/output error|i/o error|no space left|short write|\b(eio|enospc)\b`)

// violations returns the guarantees that some sightings in a run violate, each with the faults that
// came before the earliest.
func violations(run *history.Run, report checker.Report, seen []sighting) (all []guarantee.Violation) {
	earliest, checkers := make(map[guarantee.Name]time.Duration), []string(nil)
	for _, s := range seen {
		if s.anomaly.Excuse == verdict.Allowed {
			continue
		}
		checkers = lists.AddOnce(checkers, s.Checker)
		for _, n := range s.breaks() {
			earliest[n] = min(cmp.Or(earliest[n], history.Never), seenAt(run, s.anomaly))
		}
	}
	// Only the history tells a lost write from a stale read, and shows what each node ends with.
	missing := earliest[guarantee.Freshness] > 0 || earliest[guarantee.Isolation] > 0 && slices.Contains(run.Test.Guarantees, history.WritesSurvive)
	if earliest[guarantee.Durability] == 0 && missing && missed.LosesWrites(run) {
		earliest[guarantee.Durability] = history.Never
	}
	if earliest[guarantee.Replicas] == 0 && seen[0].is(verdict.Data) && replication.FinalDifference(run) != "" {
		earliest[guarantee.Replicas] = history.Never
	}
	for _, n := range slices.SortedFunc(maps.Keys(earliest), guarantee.Compare) {
		v := guarantee.Violation{Guarantee: n, Faults: injection.Classes(injection.Until(run.Evidence, earliest[n])), Traced: seen[0].traced(run)}
		if n == guarantee.Freshness && len(all) > 0 && all[0].Faults == v.Faults { // the lost writes explain it
			continue
		}
		for _, r := range report.Results {
			if slices.Contains(checkers, r.Checker) && (n == guarantee.Freshness || n == guarantee.Isolation) {
				v.Models = lists.AddOnce(v.Models, guarantee.ModelsWith(r, checker.Invalid)...)
			}
		}
		all = append(all, v)
	}
	return all
}

// withShrunk returns the violations of a run and of its shrunk form, which may have only some of
// them. Those of the run stay if they rule out further models.
func withShrunk(own, shrunk []guarantee.Violation) []guarantee.Violation {
	return slices.Concat(shrunk, lists.Filter(own, func(v guarantee.Violation) bool {
		return !slices.ContainsFunc(shrunk, func(small guarantee.Violation) bool {
			return small.Guarantee == v.Guarantee && len(small.Models) >= len(v.Models)
		})
	}))
}
