package own

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// A judge compares the observations of a check with a history.
type judge struct {
	history.Check
	requests   []*request
	before     *history.Observation // made before the first operation; may be nil
	sawRequest bool                 // an observation had the effect of a request
}

// A request is all attempts of an operation that have the same identifying argument.
type request struct {
	id       string
	attempts []history.Operation
}

// first returns the attempt with an outcome that completed first.
func (r *request) first(outcome history.Type) (first history.Operation, ok bool) {
	for _, a := range r.attempts {
		if a.Type == outcome && (!ok || a.Completed < first.Completed) {
			first, ok = a, true
		}
	}
	return first, ok
}

func (r *request) wasRefused() bool {
	return !slices.ContainsFunc(r.attempts, func(a history.Operation) bool { return a.Type != history.Fail })
}

func (c Invariant) judge(h history.History) (*judge, error) {
	j := &judge{Check: c.Spec}
	for _, o := range c.own() {
		if o.Phase == history.SetUpPhase && o.Error == "" {
			j.before = &o
		}
	}
	if j.Operation == "" {
		return j, nil
	}
	all, err := h.Operations()
	byID := make(map[string]*request)
	for _, o := range all {
		var arguments map[string]json.RawMessage
		if o.F != j.Operation || json.Unmarshal(o.Input, &arguments) != nil || arguments[j.Argument] == nil {
			continue
		}
		id := text(arguments[j.Argument])
		if byID[id] == nil {
			byID[id] = &request{id: id}
			j.requests = append(j.requests, byID[id])
		}
		byID[id].attempts = append(byID[id].attempts, o)
	}
	return j, err
}

// text returns a JSON value without the quotes of a string. Stores often return numbers as strings.
func text(value json.RawMessage) string {
	var s string
	if json.Unmarshal(value, &s) != nil {
		return string(value)
	}
	return s
}

func (j *judge) acknowledged() (n int) {
	for _, r := range j.requests {
		if _, ok := r.first(history.OK); ok {
			n++
		}
	}
	return n
}

// held describes a check that has held in some observations.
func (j *judge) held(observations int) string {
	if j.Operation == "" {
		return fmt.Sprintf("The check %s held in %s.", j.Name, words.Count(observations, "observation"))
	}
	return fmt.Sprintf("%s effect %s.", words.All(j.acknowledged(), "acknowledged "+j.Operation+" request", "took", "took"), j.howOften())
}

func (j *judge) howOften() string {
	if j.Kind == history.CheckOnce {
		return "exactly once"
	}
	return strings.ReplaceAll(string(j.Kind), "-", " ")
}

// examine returns the violations in an observation.
func (j *judge) examine(o history.Observation) (*breach.List, error) {
	often := fmt.Sprintf("Each acknowledged %s takes effect %s.", j.Operation, j.howOften())
	found := breach.New(
		breach.Guarantee{Kind: duplicate, Breaks: breach.Checked, Rule: often},
		breach.Guarantee{Kind: refused, Breaks: breach.Checked, Rule: fmt.Sprintf("A refused %s has no effect.", j.Operation)},
		breach.Guarantee{Kind: missing, Breaks: breach.Checked, Rule: often},
		breach.Guarantee{Kind: broken, Breaks: breach.Checked, Rule: fmt.Sprintf("The check %s holds.", j.Name)})
	report := func(n int, format string, args ...any) {
		summary := fmt.Sprintf("The check %s failed %s: %s.", j.Name, when(o), fmt.Sprintf(format, args...))
		found.Merge(broken, n, func() verdict.Anomaly {
			return verdict.Anomaly{Kind: broken, Node: o.Node, Summary: summary, Observed: o.Start}
		})
	}
	switch {
	case j.Operation != "":
		return found, j.countEffects(o, found)
	case j.Kind == history.CheckTotal:
		got, want, err := j.totals(o)
		if err == nil && got.Cmp(want) != 0 {
			report(1, "the total is %s instead of %s", decimal(got), decimal(want))
		}
		return found, err
	case j.Kind == history.CheckEmpty && len(o.Values) > 0:
		report(len(o.Values), "it found %s", words.Few(len(o.Values), func(i int) string { return string(o.Values[i]) }))
	case o.Violation != "":
		report(1, "%s", strings.TrimSuffix(o.Violation, "."))
	}
	return found, nil
}

// countEffects compares the requests with the IDs in an observation. It ignores other IDs, which
// the application may have had from the start.
func (j *judge) countEffects(o history.Observation, found *breach.List) error {
	counts := make(map[string]int)
	for _, v := range o.Values {
		if v[0] == '[' || v[0] == '{' {
			return fmt.Errorf("it must read a list of single values, but got %.80s; select one column, or set `value:`", v)
		}
		counts[text(v)]++
	}
	matches := slices.ContainsFunc(j.requests, func(r *request) bool { return counts[r.id] > 0 })
	if j.sawRequest = j.sawRequest || matches; len(counts) >= max(2, j.acknowledged()/2) && j.acknowledged() > 0 && !j.sawRequest && j.grew(o) {
		return fmt.Errorf("it must read the argument %s of %s, such as %s, but got only values such as %.80s", j.Argument, j.Operation, j.requests[0].id, o.Values[0])
	}
	for _, r := range j.requests {
		report := func(kind, what string) {
			found.Merge(kind, 1, func() verdict.Anomaly {
				a := breach.AnomalyOf(kind, slices.Clone(r.attempts), "The %s with %s %s %s.", j.Operation, j.Argument, r.id, what)
				saw := "did not find it"
				if counts[r.id] > 0 {
					saw = "found it " + words.Times(counts[r.id])
				}
				a.Steps = append(a.Steps, fmt.Sprintf("The check %s %s %s.", j.Name, saw, when(o)))
				return a
			})
		}
		ack, acknowledged := r.first(history.OK)
		switch n := counts[r.id]; {
		case n > 0 && r.wasRefused():
			report(refused, "was refused, but took effect")
		case n > 1 && j.Kind != history.CheckAtLeastOnce:
			report(duplicate, fmt.Sprintf("was sent %s, and took effect %s", words.Times(len(r.attempts)), words.Times(n)))
		case n == 0 && acknowledged && ack.Completed <= o.Start && j.Kind != history.CheckAtMostOnce:
			report(missing, fmt.Sprintf("was acknowledged %s, but had no effect %s", words.At(ack.Completed), when(o)))
		}
	}
	return nil
}

// grew reports whether an observation has more values than there were before the first operation.
func (j *judge) grew(o history.Observation) bool {
	return len(o.Values) > len(cmp.Or(j.before, new(history.Observation)).Values)
}

// totals returns the sum in an observation, and the expected one.
func (j *judge) totals(o history.Observation) (got, want *big.Rat, err error) {
	expected := []json.RawMessage{json.RawMessage(j.Total)}
	switch {
	case j.Total != "":
	case j.before == nil:
		return nil, nil, errors.New("the total could not be read before the first operation")
	default:
		expected = j.before.Values
	}
	if want, err = sum(expected); err == nil {
		got, err = sum(o.Values)
	}
	return got, want, err
}

func sum(values []json.RawMessage) (*big.Rat, error) {
	const maxLength = 64
	total := new(big.Rat)
	for _, v := range values {
		digits := cmp.Or(text(v), "0") // SQL's sum of no rows is null
		if _, exponent, _ := strings.Cut(strings.ToLower(digits), "e"); len(digits) > maxLength || len(exponent) > 3 {
			digits = ""
		}
		n, ok := new(big.Rat).SetString(digits)
		if !ok {
			return nil, fmt.Errorf("it must read numbers, but got %.80s", v)
		}
		total.Add(total, n)
	}
	return total, nil
}

func decimal(n *big.Rat) string {
	digits, _ := n.FloatPrec()
	return n.FloatString(digits)
}
