// Package own checks what a system file defines itself: its invariants, and the commands of its
// test templates.
package own

import (
	"context"
	"fmt"
	"slices"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// Invariant checks one of a system file's checks against what the run has observed for it. The
// verdict is unknown unless it could be observed at each time at which it must hold.
type Invariant struct {
	Spec         history.Check
	Observations []history.Observation // those of other checks are ignored
}

// The kinds of anomaly.
const (
	duplicate = "duplicate-effect"
	refused   = "refused-effect"
	missing   = "missing-effect"
	broken    = "broken-invariant"
)

// Name returns the name of the check's result.
func (c Invariant) Name() string { return "check-" + c.Spec.Name }

// Check implements Checker.
func (c Invariant) Check(ctx context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: c.Name(), Guarantee: history.Guarantee(c.Name())}
	if c.Spec.Kind == history.CheckModel {
		return c.checkModel(ctx, h)
	}
	j, err := c.judge(h)
	if err != nil {
		return breach.Unreadable(r, err)
	}
	made, reasons := make(map[string]int), make(map[string]string) // by phase
	for _, o := range c.own() {
		if o.Error != "" {
			reasons[o.Phase] = ": " + o.Error
			continue
		}
		if made[o.Phase]++; o.Phase == history.SetUpPhase {
			continue
		}
		found, err := j.examine(o)
		if err != nil {
			r.Summary, r.Advice = fmt.Sprintf("Cannot evaluate the check %s: %v.", c.Spec.Name, err), "Correct the check."
			return r
		}
		if found.Settle(&r) {
			return r
		}
	}
	r.Counts = map[string]int{"observations": made[history.MainPhase] + made[history.FinalPhase]}
	r.Advice = "Correct the check, or give the system more time with `within:`."
	switch {
	case made[history.FinalPhase] == 0 && reasons[history.FinalPhase] == "":
		r.Summary, r.Advice = fmt.Sprintf("The check %s never ran after the faults had healed, because the run ended early.", c.Spec.Name), ""
	case made[history.FinalPhase] == 0:
		r.Summary = fmt.Sprintf("The check %s never ran after the faults had healed%s.", c.Spec.Name, reasons[history.FinalPhase])
	case made[history.MainPhase] == 0 && c.Spec.When == history.Always:
		r.Summary = fmt.Sprintf("The check %s never ran under load%s.", c.Spec.Name, reasons[history.MainPhase])
	case c.Spec.Operation != "" && j.acknowledged() == 0:
		r.Summary, r.Advice = fmt.Sprintf("No %s was acknowledged, so %s had nothing to check.", c.Spec.Operation, c.Spec.Name), ""
	case c.Spec.Kind == history.CheckAtMostOnce && !j.sawRequest:
		r.Summary, r.Advice = fmt.Sprintf("The check %s found no effect of any %s.", c.Spec.Name, c.Spec.Operation), "Correct the check."
	default:
		r.Verdict, r.Summary, r.Advice = verdict.Valid, j.held(r.Counts["observations"]), ""
	}
	return r
}

// Pending returns how many violations in an observation may still go away, such as effects that are
// missing. It returns 0 if there is one that cannot. h is the history so far.
func (c Invariant) Pending(o history.Observation, h history.History) (int, error) {
	j, err := c.judge(h)
	if err != nil {
		return 0, err
	}
	found, err := j.examine(o)
	if err != nil || found.Count[duplicate]+found.Count[refused] > 0 {
		return 0, err
	}
	return found.Total(), nil
}

// Validate returns an error if the check's model is invalid, or has a function for none of the
// operations.
func (c Invariant) Validate(operations []string) error {
	m, err := loadModel(c.Spec)
	if err != nil {
		return err
	}
	return m.fits(operations)
}

// own returns the observations of this check.
func (c Invariant) own() []history.Observation {
	return slices.DeleteFunc(slices.Clone(c.Observations), func(o history.Observation) bool { return o.Check != c.Spec.Name })
}

// when describes the time of an observation, for the end of a sentence.
func when(o history.Observation) string {
	if o.Waited > 0 {
		return fmt.Sprintf("%s, after waiting %s without faults", words.At(o.End), words.Lasting(o.Waited))
	}
	return words.At(o.End)
}
