package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// failedStart returns the anomaly of a node that exited with an error while it recovered from a
// crash, even if a later start succeeded. Only a node without peers counts: any other may have
// exited because it could not reach them.
func (c Recovery) failedStart(h history.History) (verdict.Anomaly, bool) {
	const signalled = 128
	stressed := stresses(c.Evidence, nil)
	for _, exit := range c.Exits {
		before := c.before(exit.Time)
		heal, ok := before.lastCrash()
		before.Evidence = append(before.Evidence, c.adminEndedBy(heal.Time)...)
		switch since := (interval{heal.Time, exit.Time}); {
		case !c.Alone, !ok, exit.Code == 0, exit.Code >= signalled:
		case before.withoutPast(lastServed(until(h, exit.Time)), exit.Time).excuseFaults(slices.Concat(c.Survives, c.Restarts)).why != "":
		case strainDuring(stressed, exit.Node, since) != unstrained, c.responded(h, since):
		default:
			return verdict.Anomaly{
				Kind: noRestart, Node: exit.Node, Rule: restartRule, Quote: exit.LastLine(c.Logs),
				Summary: fmt.Sprintf("%s failed to start after a %s fault, and exited with %s %s. A later start succeeded. %[1]s's log: %[5]s",
					exit.Node, heal.Kind, exit.Status(), words.At(exit.Time), cmp.Or(exit.LastLine(c.Logs), "empty")),
				Exited: true, Time: exit.Time,
			}, true
		}
	}
	return verdict.Anomaly{}, false
}

// lastCrash returns the heal of a crash, if no fault has been injected since that began.
func (c Recovery) lastCrash() (heal history.Evidence, ok bool) {
	crashes := make(map[int]bool)
	for _, e := range slices.SortedStableFunc(slices.Values(c.Evidence), func(a, b history.Evidence) int { return cmp.Compare(a.Time, b.Time) }) {
		switch {
		case e.Skipped, e.Has(history.EffectAdmin):
		case e.Step == history.StepInject:
			crashes[e.Fault], ok = e.Proven && e.Has(history.EffectKill), false
		case e.Step == history.StepHeal && crashes[e.Fault]:
			heal, ok = e, true
		}
	}
	return heal, ok
}

// adminEndedBy returns the heals of the admin operations that had ended by some time, and left
// nothing to undo. Such a heal is recorded only when the operation's planned time is over.
func (c Recovery) adminEndedBy(t time.Duration) (heals []history.Evidence) {
	ended := make(map[int]bool)
	for _, e := range c.Evidence {
		switch {
		case e.Step == history.StepInject:
			ended[e.Fault] = e.Has(history.EffectAdmin) && e.Time+e.Took <= t
		case e.Step == history.StepHeal && e.Skipped && ended[e.Fault]:
			heals = append(heals, e)
		}
	}
	return heals
}

// responded reports whether an operation succeeded, or the node reported its state, in a period.
func (c Recovery) responded(h history.History, in interval) bool {
	within := func(t time.Duration) bool { return in.from <= t && t <= in.to }
	return events(h, history.OK, []interval{in}) > 0 ||
		slices.ContainsFunc(c.Views, func(v history.View) bool { return within(v.Time) && v.State != history.Unreachable })
}
