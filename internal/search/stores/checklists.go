package stores

import (
	"cmp"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
	"rift/nemesis"
)

// After its opening, a soak aims short runs at what the checklists of its guarantees lack.
const (
	cellsSource = "untested cells"
	// maxAimed is how many runs an item gets at first. It gets one more for every runsPerAim runs.
	maxAimed, runsPerAim = 3, 100
	// maxKinds limits the kinds of fault that one run does for a checklist.
	maxKinds = 6
)

// A target is an item that a cell lacks.
type target struct {
	cell guarantee.Cell
	item guarantee.Item
	// others means that the cell is in the share of another part of the soak.
	others bool
}

// weakerModel stands for the workloads that let a violated cell name a model that holds.
const weakerModel guarantee.Test = "weaker-model"

func (t target) style() string {
	return fmt.Sprintf("%s with %s", t.cell.Guarantee, t.cell.Faults.Noun())
}

// key identifies the target in [Subject.aimed].
func (t target) key() string { return fmt.Sprint(t.style(), t.item.Test, t.item.Of) }

// rank is lower for a target whose run does more. Runs for other targets often do the last ones.
func (t target) rank() int {
	switch {
	case t.item.Test == guarantee.NoFault, t.item.Test == guarantee.LastWrite: // no other run does those
		return -1
	case t.cell.Runs == 0:
		return 0
	case t.cell.Faults == faultclass.None, t.cell.Faults == faultclass.Mixed, t.item.Test == guarantee.Operations:
		return 2
	}
	return 1
}

// unaimed lists the tests that other sources of runs do, or that no run of the soak can do.
var unaimed = []guarantee.Test{
	guarantee.Milder, guarantee.FindPoints, guarantee.Point, guarantee.OtherParts, guarantee.Hit, guarantee.Working, guarantee.OtherWrite,
}

// targets returns the items that short runs can do, those with the fewest attempts first. The parts
// of a soak divide the cells. Each turns to the others' cells only when its own need no more runs.
func (s *Subject) targets(opening bool) (all []target) {
	for i, c := range s.record.Guarantees {
		others := !s.part.Has(i + 1)
		if c.Guarantee == guarantee.Freshness && c.Faults == faultclass.None && c.Result == guarantee.Violated && c.Strongest == "" {
			all = append(all, target{c, guarantee.Item{Test: weakerModel}, others}) // no opening run does that
		}
		for _, item := range c.Checklist.Missing {
			if c.Open() && !opening && !slices.Contains(unaimed, item.Test) {
				all = append(all, target{c, item, others})
			}
		}
	}
	running := lists.Filter(s.record.Runs, func(r ledger.Run) bool { return !r.Ended() })
	all = slices.DeleteFunc(all, func(t target) bool {
		return s.aimed[t.key()] >= maxAimed+s.record.Counts.Ended()/runsPerAim || slices.ContainsFunc(running, func(r ledger.Run) bool { return r.Style == t.style() })
	})
	slices.SortStableFunc(all, func(a, b target) int {
		return cmp.Or(s.aimed[a.key()]-s.aimed[b.key()], a.rank()-b.rank())
	})
	return slices.Concat(lists.Filter(all, func(t target) bool { return !t.others }), lists.Filter(all, func(t target) bool { return t.others }))
}

// checklists returns the source of a run for a checklist. Such runs take turns with those that test
// which class a violation needs. Once anything is violated, a cell without any run is urgent.
func (s *Subject) checklists() soak.Source {
	if len(s.items) == 0 { // the user has fixed the faults
		return soak.Source{}
	}
	opening := s.stage() == opening
	from, turn, targets := soak.Source{Name: cellsSource}, s.record.Turns[cellsSource], s.targets(opening)
	if !opening && (len(targets) == 0 || turn%2 == 1 && targets[0].cell.Runs > 0) {
		if run, ok := s.firstPrepared(ledger.NextToClear(s.record)); ok {
			run.Turn, from.Next = turn, func(int) (Run, error) { return run, nil }
			return from
		}
	}
	for _, t := range targets {
		run, err := s.series.aimed(s.aimAt(t), t.style(), s.part.Number(turn))
		if err != nil {
			s.aimed[t.key()]++
			continue
		}
		from.Urgent = s.record.Counts.Invalid > 0 && (t.cell.Runs == 0 && s.aimed[t.style()] == 0 && s.stage() == repeating || t.item.Test == weakerModel)
		from.Next = func(int) (Run, error) {
			s.aimed[t.key()]++
			s.aimed[t.style()]++
			run.Turn, run.RepeatsLater = turn, run.Test.Engine == history.Native
			return s.boots.share(run), nil
		}
		return from
	}
	return soak.Source{}
}

// aimAt returns the aim of the next run for a target. A first attempt also takes on other items of
// its cell that have had none.
func (s *Subject) aimAt(t target) pick.Aim {
	scope, class := s.record.Scope, t.cell.Faults
	a := pick.Aim{Group: nemesis.EachFault, Attempts: s.aimed[t.key()]}
	wanted := func(test guarantee.Test) (names []string) {
		for _, item := range append([]guarantee.Item{t.item}, t.cell.Checklist.Missing...) {
			if item.Test == test && (item == t.item || a.Attempts+s.aimed[target{cell: t.cell, item: item}.key()] == 0) {
				names = lists.AddOnce(names, item.Of)
			}
		}
		return names[:min(len(names), maxKinds)]
	}
	a.Workload = s.workloadFor(t, cmp.Or(wanted(guarantee.Feature)...), a.Attempts)
	crash, cut := scope.Taking(class, history.EffectKill), scope.Taking(class, history.EffectCut)
	switch test := t.item.Test; {
	case class == faultclass.None:
	case class == faultclass.Objects:
		a.Objects, a.Crashes = true, test == guarantee.RequestCrash
	case class == faultclass.Mixed:
		a.Kinds = s.mixFor(t.cell, wanted(guarantee.Together))
	case test == guarantee.LastWrite:
		if s.isSound(t.cell.Guarantee, faultclass.Power) { // a power failure counts as a crash too
			crash = cmp.Or(scope.Taking(faultclass.Power, history.EffectKill), crash)
		}
		a.Workload = lists.First(scope.Uses, func(w guarantee.Workload) bool { return slices.Contains(w.Writes, t.item.Of) }).Name
		if a.Kinds, a.LastWrites = []string{crash}, true; t.item.All {
			a.OnAll = a.Kinds
		}
	case test == guarantee.Failover:
		a.Group, a.Kinds = nemesis.Takeovers, []string{scope.Taking(class, history.Effect(t.item.Of))}
		if a.Attempts > 0 && !s.record.Replication.HasLeader || a.Attempts >= maxAimed-1 {
			a.Group = nemesis.Absences
		}
	case test == guarantee.Absence:
		a.Group, a.Kinds = nemesis.Absences, []string{cut}
	case test == guarantee.Snapshot:
		a.Group, a.Lags, a.Kinds, a.Workload = nemesis.Absences, true, []string{cmp.Or(crash, cut)}, s.workloadFor(t, "", 0)
	case test == guarantee.Repair:
		if a.Kinds = []string{t.item.Of}; t.item.All {
			a.OnAll = a.Kinds
		}
	case class == faultclass.DiskErrors && test != guarantee.Fault:
		a.Group, a.Kinds = nemesis.FailingDisks, []string{cmp.Or(cmp.Or(wanted(guarantee.CrashDuring)...), s.usualKind(class)), scope.Taking(faultclass.Crashes, history.EffectKill)}
		if s.isSound(t.cell.Guarantee, faultclass.Power) {
			a.Kinds = append(a.Kinds, scope.Taking(faultclass.Power, history.EffectKill))
		}
	case test == guarantee.Fault:
		a.Kinds = wanted(test)
	default:
		a.Kinds = []string{s.usualKind(class)}
		if !scope.KeepsQuorum && (class == faultclass.Crashes || class == faultclass.Power) {
			a.OnAll = []string{crash}
		}
	}
	return a
}

// workloadFor returns the workload for a target that follows some attempts, or "" if there is none.
// It uses a feature, unless that is empty.
func (s *Subject) workloadFor(t target, feature string, attempts int) string {
	able := lists.Filter(s.record.Scope.Testing(t.cell.Guarantee), func(w guarantee.Workload) bool { return feature == "" || string(w.Feature) == feature })
	names := lists.Map(able, func(w guarantee.Workload) string { return w.Name })
	if t.item.Test == weakerModel {
		names = lists.Filter(guarantee.WeakerWorkloads(), func(w string) bool { return slices.Contains(s.series.Workloads, w) })
	}
	if len(names) == 0 {
		return ""
	}
	return names[attempts%len(names)]
}

// usualKind returns the kind of fault that stands for a class, or "" if the soak has none.
func (s *Subject) usualKind(class faultclass.Class) string {
	scope := s.record.Scope
	kinds := lists.Filter(scope.Kinds, func(kind string) bool { return nemesis.ClassOf(kind) == class })
	effective := lists.Filter(kinds, func(kind string) bool { return s.record.Faults[kind] })
	switch usual := cmp.Or(slices.Concat(effective, kinds)...); class {
	case faultclass.Crashes:
		return cmp.Or(scope.Taking(class, history.EffectKill), usual)
	case faultclass.Network:
		return cmp.Or(scope.Taking(class, history.EffectCut), usual)
	default: // a change of members takes longer than the system file's own operations
		return cmp.Or(lists.First(effective, nemesis.Admin), usual)
	}
}

// isSound reports whether a class of faults is promised, and has not violated a guarantee.
func (s *Subject) isSound(n guarantee.Name, class faultclass.Class) bool {
	c := guarantee.Find(s.record.Guarantees, n, class)
	return !c.Unpromised && c.Result != guarantee.Violated && s.usualKind(class) != ""
}

// mixFor returns a kind of fault for each of some classes, and as many others as make them a mix.
func (s *Subject) mixFor(c guarantee.Cell, classes []string) []string {
	kinds := lists.Map(classes, func(class string) string { return s.usualKind(faultclass.Class(class)) })
	for _, class := range faultclass.Single {
		if classesOf(kinds).Class() != faultclass.Mixed && s.isSound(c.Guarantee, class) {
			kinds = lists.AddOnce(kinds, s.usualKind(class))
		}
	}
	return kinds
}

// aimed returns run number n of those for checklists.
func (s Series) aimed(a pick.Aim, style string, n int) (Run, error) {
	o, err := s.picker().Aimed(a, int64(history.Rand(s.Options.Seed, fmt.Sprintf("soak/%s/%d", cellsSource, n)).Uint32()))
	if err != nil {
		return Run{}, err
	}
	return s.describe(o, style)
}
