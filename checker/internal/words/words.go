// Package words formats numbers, times and operations for the checkers' messages.
package words

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"rift/checker/internal/decode"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

// Count returns a number with its noun: "1 key", "12,345 operations".
func Count(n int, noun string) string { return plural.Count(n, noun) }

// Were returns a number with its noun and verb: "1 key was", "3 keys were".
func Were(n int, noun string) string {
	if n == 1 {
		return "1 " + noun + " was"
	}
	return Count(n, noun) + " were"
}

// All is the subject of a sentence about n things, with the verb form that agrees with it: "All 3
// keys are", "The only key is".
func All(n int, noun, singularVerb, pluralVerb string) string {
	switch n {
	case 1:
		return "The only " + noun + " " + singularVerb
	case 2:
		return "Both " + noun + "s " + pluralVerb
	}
	return "All " + Count(n, noun) + " " + pluralVerb
}

// Times returns a number of occurrences: "once", "3 times".
func Times(n int) string {
	if n == 1 {
		return "once"
	}
	return Thousands(n) + " times"
}

// Few lists the first ten of n names, and counts the others: "1, 2, ... and 5 more".
func Few(n int, name func(i int) string) string {
	var first []string
	for i := range min(n, 10) {
		first = append(first, name(i))
	}
	list := strings.Join(first, ", ")
	if more := n - len(first); more > 0 {
		list += fmt.Sprintf(" and %s more", Thousands(more))
	}
	return list
}

// Capital capitalizes the first letter of s.
func Capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// Thousands formats a number with separators: 12,345.
func Thousands(n int) string { return plural.Thousands(n) }

// Lasting formats a duration: "340 µs", "12 ms", "1.2 s", "95 s".
func Lasting(d time.Duration) string {
	unit, name := time.Nanosecond, "ns"
	for _, u := range []struct {
		unit time.Duration
		name string
	}{{time.Microsecond, "µs"}, {time.Millisecond, "ms"}, {time.Second, "s"}} {
		if d >= u.unit {
			unit, name = u.unit, u.name
		}
	}
	n := float64(d) / float64(unit)
	if n < 10 && name != "ns" {
		return strconv.FormatFloat(math.Round(n*10)/10, 'f', -1, 64) + " " + name
	}
	return strconv.FormatFloat(math.Round(n), 'f', -1, 64) + " " + name
}

// Quantiles returns the formatted quantiles of the sorted durations, by the nearest-rank method.
func Quantiles(sorted []time.Duration, shares ...float64) (cells []string) {
	for _, share := range shares {
		place := int(math.Ceil(share*float64(len(sorted)))) - 1
		cells = append(cells, Lasting(sorted[max(0, place)]))
	}
	return cells
}

// HowMuchLater formats a delay as "12 ms after". A zero delay, which occurs in virtual time, is
// "immediately after".
func HowMuchLater(d time.Duration) string {
	if d == 0 {
		return "immediately after"
	}
	return Lasting(d) + " after"
}

// Seconds formats a time in the run: "12.340 s".
func Seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// At formats a time in the run: "at 12.340 s".
func At(d time.Duration) string { return "at " + Seconds(d) }

// Who returns the node that served an operation, or its process if the node is unknown.
func Who(o history.Operation) string {
	if o.Node != "" {
		return o.Node
	}
	return fmt.Sprintf("process %d", o.Process)
}

// Describe describes an operation: "n1 acknowledged write 9 (process 4, 1.200 to 1.210 s)".
func Describe(o history.Operation) string {
	call := strings.TrimSpace(o.F + " " + string(o.Input))
	if string(o.Input) == decode.Null {
		call = o.F
	}
	when := fmt.Sprintf("process %d, from %.3f s", o.Process, o.Invoked.Seconds())
	if o.Completed != history.Never {
		digits := 3
		if o.Invoked != o.Completed && Seconds(o.Invoked) == Seconds(o.Completed) {
			digits = 6
		}
		when = fmt.Sprintf("process %d, %.*f to %.*f s", o.Process, digits, o.Invoked.Seconds(), digits, o.Completed.Seconds())
	}
	switch {
	case o.Type == history.Info:
		return fmt.Sprintf("%s on %s is indeterminate (%s)", call, Who(o), when)
	case o.Type == history.Fail:
		return fmt.Sprintf("%s refused %s: %s (%s)", Who(o), call, o.Error, when)
	case len(o.Output) > 0 && decode.Text(o.Output) != decode.Text(o.Input):
		return fmt.Sprintf("%s returned %s for %s (%s)", Who(o), o.Output, call, when)
	case o.F == "read":
		return fmt.Sprintf("%s returned null for %s (%s)", Who(o), call, when)
	}
	return fmt.Sprintf("%s acknowledged %s (%s)", Who(o), call, when)
}
