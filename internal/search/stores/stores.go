// Package stores proposes the runs with which a soak or a search tests a store:
//
//	err := series.Prepare()
//	s := &soak.Soak{Subject: stores.New(series, os.Stderr), ...}
package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"

	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores/crashes"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// A Run is a run that has yet to start.
type Run = soak.Run

// A Subject is a store as the [soak.Subject].
type Subject struct {
	series         Series
	progress       io.Writer
	record         *ledger.Soak
	part           part.Part
	items          []pick.Item    // none if the user has fixed the faults
	stale          bool           // the soak has learned something since they were listed
	unfit          map[string]int // how often an item could not have a run
	memory         memory
	hasStorms      bool
	hasRaces       bool
	hasChains      bool
	hasAbsence     bool            // the soak can have the run of [absenceSource]
	doubtsFailover bool            // a run suggests that the store has none
	sparesRoles    bool            // the store may keep its data in one of those
	withDisk       runspec.Options // those of the series, while it is stateless
	enumeration    *Enumeration    // nil in a search
	boots          boots
	lastOwed       int      // how many kinds of fault the last run of Owed was to have
	attempts       attempts // of a gate

	dir        string
	log        *slog.Logger
	aimed      map[string]int // how many runs each cell or item of a checklist has had
	impossible map[ledger.Retry]bool
	lastRetry  Run // it may not have begun
}

// basicStyle is the style of the run that [Series.Basics] returns.
const basicStyle = "basic faults"

// New returns the subject of a prepared series. Building its images writes to progress.
func New(series Series, progress io.Writer) *Subject {
	return &Subject{series: series, progress: progress, aimed: make(map[string]int), unfit: make(map[string]int), impossible: make(map[ledger.Retry]bool)}
}

// Build implements [soak.Subject]. The facts are the store's images.
func (s *Subject) Build(ctx context.Context) (files, facts []string) {
	o, system := s.series.Options, s.series.System
	if c, ok := system.(*custom.System); ok && s.series.usesLocalImages() {
		_ = c.Provide(ctx, "docker", s.progress) // the runs report an error
		facts = slices.Sorted(maps.Values(c.Images()))
	}
	if files = runspec.FilesOf(system, o); s.series.Base != "" {
		if b, base, err := s.series.builds(); err == nil { // or Begin reports it
			files = append(files, runspec.FilesOf(base.System, runspec.Options{Program: b.Base.Program})...)
		}
	}
	return files, facts
}

// Begin implements [soak.Subject]. A store must survive the basic kinds of fault that apply to it,
// or those that the user has named, and a failover if they allow one.
func (s *Subject) Begin(k *soak.Soak) (plan soak.Plan, err error) {
	r := k.Record
	s.record, s.part, r.Workloads = r, k.Part, s.series.Workloads
	if r.IsSearch() {
		return plan, nil
	}
	s.dir, s.log = k.Dir, k.Log
	system := s.series.System
	if s.enumeration, err = s.series.Enumeration(&r.Enumeration, k.Part); err != nil {
		return plan, err
	}
	if c, ok := system.(*custom.System); ok {
		s.sparesRoles = len(c.File().Spared()) > 0
	}
	s.openMemory(system.Name())
	s.listItems()
	_, err = s.series.absence(1, nil)
	s.hasAbsence = err == nil && len(s.items) > 0
	kinds := s.series.picker().Kinds()
	if s.series.OnlyStates {
		r.Workloads = nil // most are not meant to run
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return !crashes.IsCrash(kind) })
	}
	if r.Scope = s.scope(kinds); len(r.Turns) == 0 { // an earlier release may not have recorded what its runs tried
		r.Offer(kinds)
		if plan.Required = r.Basic; len(s.series.Options.Nemesis) > 0 {
			plan.Required = kinds
		}
		promised := func(kind string) bool { return !r.Scope.Unpromised.Has(nemesis.ClassOf(kind)) }
		r.Basic, plan.Required = lists.Filter(r.Basic, promised), lists.Filter(plan.Required, promised)
		if s.series.LacksDisk && s.series.Rounds == nil && !r.Scope.Unpromised.Has(faultclass.Power) {
			plan.Required = append(plan.Required, ledger.LossyDisk)
		}
		if s.series.FailsOver() {
			plan.Required = append(plan.Required, ledger.Failover)
		}
	}
	if err = s.followStorage(); s.series.Rounds != nil && err == nil {
		err = s.beginRounds(&plan)
	} else if !s.series.Deployments && err == nil {
		err = s.beginChange(&plan)
	}
	return plan, err
}

// beginChange prepares all that compares the build with others.
func (s *Subject) beginChange(plan *soak.Plan) error {
	system := s.series.System
	builds, base, err := s.series.builds()
	if err != nil {
		return err
	}
	program, baseProgram := runspec.NodesRun(system, builds.Own.Program), ""
	if plan.Builds, s.record.Options = &builds, runspec.DeclaredOptions(system); !s.series.OnWasm() {
		plan.Program, plan.Project = runspec.Describe(system, builds.Own.Program), filepath.Dir(cmp.Or(builds.Own.Program, builds.Own.SystemFile))
	}
	if builds.Base != nil {
		s.record.LikeBase = cmp.Or(s.series.likeBase, s.record.LikeBase) // a resumed soak has not checked again
		baseProgram = runspec.NodesRun(base.System, builds.Base.Program)
		fmt.Fprintln(s.progress, "base", terminal.Escape(runspec.Describe(base.System, builds.Base.Program)))
	}
	if s.series.Options.Engine == history.Native {
		s.openFunctions(system.Name(), program, baseProgram)
	}
	plan.RunOf = func(t history.Test) (Run, error) { return s.series.runOf(t, builds.Own) }
	plan.Rechecks, err = s.rechecks(builds.Own)
	return err
}

// Sources implements [soak.Subject].
func (s *Subject) Sources() []soak.Source {
	if s.record.IsSearch() {
		return []soak.Source{{Next: s.series.Run}}
	}
	if err := s.followStorage(); err != nil {
		s.log.Warn("cannot change the faults of disks", "error", err)
	}
	if s.simulatesNext() {
		return []soak.Source{{Name: roundsSource, Next: func(int) (Run, error) {
			run, err := s.nextOf(sequence{roundsSource, s.series.Rounds.Run})
			run.RepeatsLater = false
			return run, err
		}}}
	}
	if s.owesLastRun() && s.needsAbsence() {
		return []soak.Source{s.absence(s.record.Untried())}
	} else if s.owesLastRun() {
		return []soak.Source{{Name: basicStyle, Next: func(number int) (Run, error) { return s.series.Basics(number, s.record.Untried()) }}}
	}
	if s.stale || s.record.Replication != s.series.Learned {
		s.listItems()
		s.record.Scope.Hits, s.record.Scope.Unhit = s.hits()
	}
	return s.searchSources()
}

// owesLastRun reports whether the next run is the last that --runs allows, and the soak
// still lacks some evidence. Its opening keeps the kinds of fault apart, and so takes several runs.
// WebAssembly nodes have no opening, and their runs must not depend on which ones have ended.
func (s *Subject) owesLastRun() bool {
	r := s.record
	lacksKind := r.Wanted > 1 && len(s.items) > 0 && slices.ContainsFunc(r.Untried(), func(name string) bool { return slices.Contains(r.Scope.Kinds, name) })
	if s.series.OnWasm() || r.Flags["part"] != "" || !slices.Contains(r.Required, ledger.Failover) && !lacksKind {
		return false
	}
	return len(r.Runs)-r.Turns[ledger.RecheckSource]+1 == r.Wanted && r.Counts.Invalid == 0 && len(r.Untried()) > 0
}

// Again implements [soak.Subject]. The enumeration has taken back the states of an interrupted run.
func (s *Subject) Again(was ledger.Run) (run Run, err error) {
	switch from, found := s.sequenceNamed(was.Source); {
	case s.record.IsSearch():
		return s.series.Run(was.Number)
	case was.Source == roundsSource && s.series.Rounds != nil:
		return s.series.Rounds.Run(s.part.Number(was.Turn))
	case was.Retry.Run > 0:
		if run, err = s.retry(was.Retry); err == nil {
			return run, nil
		}
	case was.Source == cellsSource:
		return s.series.aimed(pick.Aim{Workload: was.Workload, Group: nemesis.EachFault, Kinds: was.Faults}, was.Style, s.part.Number(was.Turn))
	case was.Style == basicStyle:
		return s.series.Basics(was.Number, slices.Concat(was.Faults, s.record.Untried()))
	case was.Source == statesSource && s.enumeration.available():
		return s.enumeration.next(was.Number, s.record)
	case was.Source == absenceSource && s.hasAbsence:
		return s.series.absence(was.Number, s.record.Untried())
	case found:
		if run, err = from.run(s.part.Number(was.Turn)); errors.Is(err, pick.ErrUnfit) {
			break
		}
		if run.Test.Seed != was.Seed && run.Test.Workload == was.Workload { // it has shared the boot of another run
			run.Test.Seed, run.Test.Options, run.Test.Disk, run.Unpromised = was.Seed, was.Options, was.Disk, was.Unpromised
		}
		return run, err
	}
	return run, soak.ErrNoRun
}

// Owed implements [soak.Subject]. One short run has all the missing kinds of fault. If it had time
// for only some of them, another follows.
func (s *Subject) Owed(number int) (Run, error) {
	if s.record.IsGate() {
		return s.attempts.next(s.series.Rounds, s.record)
	}
	if run, ok := s.firstPrepared(ledger.NextToSettle(s.record)); ok {
		return run, nil
	}
	if s.needsAbsence() && s.record.Turns[absenceSource] == 0 && !isBusy(s.record) {
		return s.absence(s.record.Untried()).Next(number)
	}
	untried := s.record.Untried()
	if len(untried) == 0 || len(untried) == s.lastOwed || ledger.Lacks(s.record, ledger.LossyDisk) || s.series.OnlyStates || isBusy(s.record) {
		return Run{}, soak.ErrNoRun
	}
	s.lastOwed = len(untried)
	return s.series.Basics(number, untried)
}
