package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
)

// Expand parses a plan and returns its faults for a main phase of the given length. Each line
// describes one fault, or one that repeats:
//
//	at 5s partition isolate-leader for 4s
//	at 1s..3s kill leader for 500ms..2s until failover
//	at 2s every 10s times 3 clock leader skew=bump offset=-1m for 6s
//	lane second at 3s pause n1,n3 for 1s
//	at 4s after rename:*.tmp within 10s power one for 1s
//
// A range stands for a random time, chosen by the seed. Without "times", "every" repeats the fault
// until the main phase ends. A fault's lane defaults to the name of its kind, and faults in one
// lane must not overlap. A # starts a comment. Errors name the line and the field. See
// docs/reference/plans.md for the full syntax.
func Expand(text string, seed int64, length time.Duration) ([]history.PlannedFault, error) {
	plan, _, err := expandLines(text, seed, length)
	return plan, err
}

// CutOff returns the numbers of the lines of a valid plan, from 1, for which [Expand] returns no
// fault because they start after the main phase.
func CutOff(text string, seed int64, length time.Duration) []int {
	var cut []int
	for _, l := range Lines(text, seed, length) {
		if len(l.Faults) == 0 {
			cut = append(cut, l.Number)
		}
	}
	return cut
}

// maxFaults limits the faults of a plan, with all their repetitions.
const maxFaults = 100_000

func expandLines(text string, seed int64, length time.Duration) (plan []history.PlannedFault, lines []PlanLine, err error) {
	var problems []error
	var previous line
	text = strings.ReplaceAll(text, "\u00a0", " ") // a no-break space, as pasted from web pages
	for i, source := range strings.Split(text, "\n") {
		words, err := splitWords(source)
		if len(words) == 0 && err == nil {
			continue
		}
		var l line
		if err == nil {
			l, err = parseLine(words)
		}
		if err == nil && l.trigger.Follows() {
			l.follow(previous, plan)
		}
		previous = l
		if err != nil {
			problems = append(problems, fmt.Errorf("plan line %d: %w", i+1, err))
			continue
		}
		faults := l.expand(history.Rand(seed, fmt.Sprintf("nemesis/line/%d", i)), length)
		if len(plan)+len(faults) > maxFaults {
			return nil, nil, fmt.Errorf("plan line %d: the plan has more than %d faults; repeat them less often, or shorten the run", i+1, maxFaults)
		}
		plan, lines = append(plan, faults...), append(lines, PlanLine{Number: i + 1, Faults: faults, Late: max(0, max(l.times, 1)-len(faults))})
	}
	if err := errors.Join(problems...); err != nil {
		return nil, nil, err
	}
	plan = numbered(plan)
	return plan, lines, checkLanes(plan)
}

// follow gives a line with "then" the lane and the time of the line before it, unless it has its
// own. plan holds the faults so far.
func (l *line) follow(previous line, plan []history.PlannedFault) {
	l.lane = cmp.Or(l.lane, previous.lane, l.kind)
	if last := len(plan) - 1; last >= 0 && plan[last].Lane == l.lane && !slices.Contains(l.given, "at") {
		l.at.Min, l.at.Max = time.Duration(plan[last].At), time.Duration(plan[last].At)
	}
}

// checkLanes returns an error if two faults in one lane overlap. Faults with a trigger are exempt,
// since they wait for the one before them.
func checkLanes(plan []history.PlannedFault) error {
	last := make(map[string]history.PlannedFault)
	for _, f := range plan {
		if f.Trigger != nil {
			continue
		}
		if before, ok := last[f.Lane]; ok && f.At < before.At+before.For {
			return fmt.Errorf("lane %s: %s starts before %s is healed; move one of them to another lane", f.Lane, f, before)
		}
		last[f.Lane] = f
	}
	return nil
}

// Text formats a plan in the syntax that [Expand] reads. It omits the faults' seeds, which Expand
// generates again. Faults outside the main phase become comments, since they belong to the test and
// not to its plan.
func Text(plan []history.PlannedFault) string {
	var b strings.Builder
	for _, f := range plan {
		if f.Phase != "" {
			fmt.Fprintf(&b, "# in the %s phase: %s %s\n", f.Phase, f.Kind, f.Target)
			continue
		}
		fmt.Fprintln(&b, faultLine(f))
	}
	return b.String()
}

// RepeatedText is like [Text] for faults of the main phase, each of which is repeated.
func RepeatedText(plan []history.PlannedFault, every time.Duration, times int) string {
	var b strings.Builder
	for _, f := range plan {
		fmt.Fprintln(&b, repeatedLine(f, fmt.Sprintf("every %s times %d ", every, times)))
	}
	return b.String()
}

// faultLine writes a fault as a line of a plan.
func faultLine(f history.PlannedFault) string { return repeatedLine(f, "") }

// repeatedLine is faultLine with fields that follow the time.
func repeatedLine(f history.PlannedFault, repeat string) string {
	var b strings.Builder
	if f.Lane != "" && (f.Lane != f.Kind || f.Trigger.Follows()) {
		fmt.Fprintf(&b, "lane %s ", f.Lane)
	}
	if !f.Trigger.AtStart() && (f.At > 0 || repeat != "" || !f.Trigger.MayMiss()) {
		fmt.Fprintf(&b, "at %s %s", f.At, repeat)
	}
	if f.Trigger != nil {
		fmt.Fprintf(&b, "%s ", triggerText(*f.Trigger))
	}
	fmt.Fprintf(&b, "%s %s", f.Kind, f.Target)
	for _, name := range slices.Sorted(maps.Keys(f.Args)) {
		fmt.Fprintf(&b, " %s=%s", name, quote(f.Args[name]))
	}
	if fmt.Fprintf(&b, " for %s", f.For); f.UntilFailover {
		b.WriteString(" until " + wordFailover)
	} else if f.UntilNext {
		b.WriteString(" until " + wordNext)
	}
	return b.String()
}
