package runs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
)

// adminLane is the lane of a swarm's admin operations.
const adminLane = "admin"

// faultKind summarizes the planned faults of one kind.
type faultKind struct {
	kind                             string
	name                             string // the kind, followed by its phase unless that is the main one
	planned, proven, skipped, failed int
	// skipped faults whose event never occurred; faults that took effect in the first start
	unfired, atStart int
	// failed faults that were active, but affected no operation
	unmet int
	// failed power failures of disks that the nodes do not use
	unused int
	// power failures that took effect but lost nothing; they may have kept data that was not synced
	harmless int
	on       []interval
	// operations invoked, and operations that succeeded, while a fault was active
	tried, ok  int
	why        string // the last reason why one had no effect
	otherPhase bool   // its faults are not in the main phase
	optional   bool   // it is an admin operation that accompanies a swarm or optional faults
	picked     bool   // all its faults are optional, or wait for crash points and so get their kind at random
	mayMiss    bool   // all its faults are optional
	chained    bool   // its faults hit a cluster that is still reacting to others
	restarts   bool   // it makes processes exit
	// mayStall is set for crashes and rolling restarts, after which a store may take any time to
	// fail over. It is not set for an upgrade, where mixed versions must serve.
	mayStall bool
}

// row returns the kind's row in the table.
func (k faultKind) row() []string {
	note := ""
	switch {
	case k.nothingSucceeded():
		note = "no operation succeeded while active"
	case k.unfired > 0:
		note = words.Count(k.unfired, "trigger") + " never fired"
	case k.hitNothing():
		note = "no target available"
		if k.unmet > 0 {
			note = "no operation was affected"
		}
	case k.neverTried():
		note = "never attempted"
	case k.lostNothing():
		note = "no data was lost"
	}
	return []string{
		k.name, strconv.Itoa(k.planned), strconv.Itoa(k.proven), strconv.Itoa(k.skipped), strconv.Itoa(k.failed),
		words.Lasting(length(k.on)), strconv.Itoa(k.tried), strconv.Itoa(k.ok), note,
	}
}

// lostNothing reports whether the kind's power failures took effect, but none lost any data.
func (k faultKind) lostNothing() bool { return k.proven > 0 && k.harmless == k.proven }

// hitNothing reports whether every fault of the kind lacked a target or affected no operation.
func (k faultKind) hitNothing() bool { return k.skipped+k.unmet == k.planned }

// onlyWaited reports whether every attempted fault of the kind waited for an event that never
// occurred. For faults at crash points, it is also true if none was attempted, since plans have
// more of those than a slow system leaves time for.
func (k faultKind) onlyWaited() bool {
	return (k.unfired > 0 || k.picked) && k.unfired == k.proven+k.skipped+k.failed
}

// advice returns the change most likely to make the kind take effect.
func (k faultKind) advice() string {
	switch {
	case k.unused > 0:
		return "Make the store keep its data in $DATA, or list its data directory in `volumes:`."
	case k.unmet > 0 && k.kind == "disk-full":
		return "A store that allocates its files in advance seldom needs more space: make its files smaller or the fault longer, or use disk-error."
	case k.unmet > 0:
		return "Raise --rate, and check that the store keeps its data in $DATA."
	case k.failed > 0:
		return tryFault
	case k.unfired > 0:
		return fixTrigger
	case k.skipped > 0:
		return fmt.Sprintf("Run with --nemesis %s alone, so that no other fault occupies its targets.", k.kind)
	}
	return "Raise --time so that every fault kind gets a turn."
}

// neverTried reports whether faults of the kind were planned, but none was attempted.
func (k faultKind) neverTried() bool { return k.planned > 0 && k.proven+k.skipped+k.failed == 0 }

// nothingSucceeded reports whether every operation failed while the kind was active. The liveness
// checker covers its own phase.
func (k faultKind) nothingSucceeded() bool { return !k.otherPhase && k.tried > 0 && k.ok == 0 }

// kinds matches the planned faults with their evidence. It returns a problem for each fault that
// was still active at the end.
func (e Evidence) kinds() (kinds []faultKind, problems []problem) {
	steps := make(map[int][]history.Evidence)
	var end time.Duration
	for _, s := range e.Evidence {
		steps[s.Fault] = append(steps[s.Fault], s)
		end = max(end, s.Time+s.Took)
	}
	for _, p := range e.Phases {
		end = max(end, p.End)
	}
	generated := e.Swarm || slices.ContainsFunc(e.Plan.Faults, func(f history.PlannedFault) bool { return f.Trigger.MayMiss() })
	for _, planned := range e.Plan.Faults {
		name := planned.Kind
		if planned.Phase != "" {
			name += " (" + planned.Phase + ")"
		}
		at := slices.IndexFunc(kinds, func(k faultKind) bool { return k.name == name })
		if at < 0 {
			at, kinds = len(kinds), append(kinds, faultKind{kind: planned.Kind, name: name, otherPhase: planned.Phase != ""})
		}
		k := &kinds[at]
		k.picked = (k.picked || k.planned == 0) && (planned.Trigger.Picks() || planned.Trigger.MayMiss())
		k.mayMiss = (k.mayMiss || k.planned == 0) && planned.Trigger.MayMiss()
		k.chained = k.chained || planned.Lane == history.ChainLane || planned.Lane == history.ProvokeLane || planned.InStorm()
		k.planned++
		admin := slices.ContainsFunc(steps[planned.ID], func(s history.Evidence) bool { return s.Has(history.EffectAdmin) })
		k.optional = k.optional || generated && (admin || planned.Lane == adminLane)
		for i := range steps[planned.ID] {
			steps[planned.ID][i].Kind = planned.Kind // Has needs it for evidence without effects
		}
		on, healed := k.follow(steps[planned.ID], end)
		if on != (interval{}) {
			k.on = append(k.on, on)
			if planned.Trigger.AtStart() {
				k.atStart++
			}
		}
		if what := unhealed(planned, steps[planned.ID], healed, on); what != "" {
			problems = append(problems, problem{what, tryFault})
		}
	}
	return kinds, problems
}

// follow records one fault's steps, and returns the interval in which it was active.
func (k *faultKind) follow(steps []history.Evidence, end time.Duration) (on interval, healed bool) {
	for _, s := range hitLater(metLater(steps)) {
		if s.Step == history.StepInject && restarts(s) {
			k.restarts = true
			k.mayStall = s.Has(history.EffectKill) || s.Has(history.EffectChange)
		}
		switch {
		case s.Step == history.StepInject && s.Proven:
			k.proven++
			if lostNothing(s) {
				k.harmless++
			}
			on = interval{s.Time + s.Took, end}
			if s.Has(history.EffectChange) { // it disturbs the cluster only while it is being injected
				on.from = s.Time
			}
		case s.Step == history.StepInject && s.Skipped:
			k.skipped++
			if s.Unfired {
				k.unfired++
			}
			k.why = s.Summary
		case s.Step == history.StepInject:
			k.failed++
			if s.Unmet {
				k.unmet++
			} else if s.Error == "" && unusedDisk(s) {
				k.unused++
			}
			k.why = cmp.Or(s.Error, s.Summary)
		case s.Step == history.StepHeal && s.Error == "" && (s.Proven || s.Skipped):
			healed = true
			on.to = min(on.to, s.Time)
		}
	}
	return on, healed
}

// unusedDisk reports whether a power failure hit disks on which the nodes do not keep their data.
func unusedDisk(s history.Evidence) bool {
	writes, counted := s.Measures["data_writes"]
	return counted && writes == 0
}

// lostNothing reports whether a power failure left the disks as they were.
func lostNothing(s history.Evidence) bool {
	names, measured := s.Measures["lost_names"] // the simulation counts bytes alone
	return measured && names+s.Measures["lost_files"]+s.Measures["lost_bytes"] == 0
}

// hitLater returns a fault's steps. If the injection missed because the node had exited, a
// successful reapply after the restart takes its place.
func hitLater(steps []history.Evidence) []history.Evidence {
	in := slices.IndexFunc(steps, func(s history.Evidence) bool { return s.Step == history.StepInject && !s.Proven && !s.Skipped })
	again := slices.IndexFunc(steps, func(s history.Evidence) bool { return s.Step == history.StepReapply && s.Proven })
	if in < 0 || again < 0 {
		return steps
	}
	steps = slices.Clone(steps)
	steps[in] = steps[again]
	steps[in].Step = history.StepInject
	return steps
}

// metLater returns a fault's steps. If the fault affected nothing at injection, but did before it
// was healed, the injection is marked as proven.
func metLater(steps []history.Evidence) []history.Evidence {
	in := slices.IndexFunc(steps, func(s history.Evidence) bool { return s.Step == history.StepInject && s.Unmet })
	out := slices.IndexFunc(steps, func(s history.Evidence) bool { return s.Step == history.StepHeal && s.Proven && !s.Unmet })
	if in < 0 || out < 0 {
		return steps
	}
	steps = slices.Clone(steps)
	steps[in].Proven, steps[in].Unmet = true, false
	return steps
}

// unhealed describes a fault that took effect and was never healed. It returns "" for other faults.
func unhealed(planned history.PlannedFault, steps []history.Evidence, healed bool, on interval) string {
	if healed || on == (interval{}) {
		return ""
	}
	why := "no heal was recorded"
	for _, s := range steps {
		if s.Step == history.StepHeal {
			why = cmp.Or(s.Error, s.Summary)
		}
	}
	return fmt.Sprintf("fault %d (%s) was still active at the end (%s)", planned.ID, planned.Kind, why)
}

// unproven explains that no fault of the kind took effect, and why.
func (k *faultKind) unproven() string {
	switch {
	case k.failed+k.skipped == 0:
		return fmt.Sprintf("no %s fault was injected (%d planned)", k.name, k.planned)
	case k.why == "":
		return fmt.Sprintf("no %s fault took effect (%d planned)", k.name, k.planned)
	}
	return fmt.Sprintf("no %s fault took effect (%d planned; %s)", k.name, k.planned, strings.TrimSuffix(k.why, "."))
}
