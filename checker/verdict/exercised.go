package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A FeatureKind is a kind of thing that a test declares.
type FeatureKind string

// The kinds of features. Each comment says what counts as a try, and when the try has worked.
const (
	Function FeatureKind = "function" // a request; it succeeded
	Rule     FeatureKind = "rule"     // a check of an invariant; every check counts as working
	Pattern  FeatureKind = "pattern"  // a search of a run's logs; it found a line
	Field    FeatureKind = "field"    // a node's response to a view; it had a usable value
	Log      FeatureKind = "log"      // a reading of a node's log; it reached the end
	Client   FeatureKind = "client"   // a run with a client program; it responded to every request
	Failover FeatureKind = "failover" // a long absence of the leader; the other nodes took over
)

// A Feature is something that a test declares, and that a run may or may not exercise.
type Feature struct {
	Kind FeatureKind
	Name string // empty if the kind has only one feature
}

// String returns the feature's name in results.json, such as "function delete".
func (f Feature) String() string { return strings.TrimSpace(string(f.Kind) + " " + f.Name) }

// MarshalText encodes the feature as its name.
func (f Feature) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// UnmarshalText decodes a feature from its name.
func (f *Feature) UnmarshalText(text []byte) error {
	kind, name, _ := strings.Cut(string(text), " ")
	*f = Feature{FeatureKind(kind), name}
	return nil
}

// Missing says in a sentence that there is no evidence of the feature.
func (f Feature) Missing() string {
	switch f.Kind {
	case Function:
		return fmt.Sprintf("No %s ever succeeded.", f.Name)
	case Rule:
		return fmt.Sprintf("The rule %s was never checked.", f.Name)
	case Pattern:
		return fmt.Sprintf("No line in the nodes' logs matches %s.", f.Name)
	case Field:
		return fmt.Sprintf("The nodes' views had no usable %s.", f.Name)
	case Log:
		return fmt.Sprintf("The log of %s could not be read to its end.", f.Name)
	case Client:
		return "The client program left requests without a response."
	case Failover:
		return "No other node ever took over from a lost leader."
	}
	return fmt.Sprintf("The %s never worked.", f)
}

// Tries counts how often a feature was tried, and how many of the tries worked.
type Tries struct {
	Tried  int `json:"tried"`
	Worked int `json:"worked"`
}

// Exercised counts the tries of each feature, in one run or in many. It is the evidence that a pass
// needs: a feature that was tried and never worked has not been tested, and neither has a feature
// that is absent. The zero value is empty and ready to use.
type Exercised map[Feature]Tries

// Count adds some tries of a feature.
func (e *Exercised) Count(f Feature, t Tries) {
	if t == (Tries{}) {
		return
	}
	if *e == nil {
		*e = make(Exercised)
	}
	sum := (*e)[f]
	(*e)[f] = Tries{sum.Tried + t.Tried, sum.Worked + t.Worked}
}

// Try adds one try of a feature.
func (e *Exercised) Try(f Feature, worked bool) {
	t := Tries{Tried: 1}
	if worked {
		t.Worked = 1
	}
	e.Count(f, t)
}

// Add adds all the tries of other.
func (e *Exercised) Add(other Exercised) {
	for f, t := range other {
		e.Count(f, t)
	}
}

// Has reports whether a feature has worked at least once.
func (e Exercised) Has(f Feature) bool { return e[f].Worked > 0 }

// Working returns the features that have worked at least once, in order.
func (e Exercised) Working() []Feature {
	return slices.DeleteFunc(e.features(), func(f Feature) bool { return !e.Has(f) })
}

// NeverWorked returns the features that were tried and never worked, in order.
func (e Exercised) NeverWorked() []Feature { return slices.DeleteFunc(e.features(), e.Has) }

// Lost returns the sources of evidence that failed: the logs that could not be read, and a client
// that left requests without a response. The lost evidence may have shown any violation, so no
// other run can make up for it.
func (e Exercised) Lost() []Feature {
	return slices.DeleteFunc(e.NeverWorked(), func(f Feature) bool { return f.Kind != Log && f.Kind != Client })
}

// Lacks returns the needed features that never worked, whether or not they were tried.
func (e Exercised) Lacks(needed []Feature) []Feature {
	return slices.DeleteFunc(slices.Clone(needed), e.Has)
}

func (e Exercised) features() []Feature {
	return slices.SortedFunc(maps.Keys(e), func(a, b Feature) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
}

// Exercised returns the sum of the counts in the report's results and their parts.
func (r Report) Exercised() Exercised { return sumExercised(r.Results) }

// requireEvidence returns a copy of some results, in which those that have tried a feature in vain
// are not valid.
func requireEvidence(results []Result) []Result {
	all := sumExercised(results)
	results = slices.Clone(results)
	for i, r := range results {
		if missing := all.Lacks(sumExercised([]Result{r}).NeverWorked()); r.Verdict == Valid && len(missing) > 0 {
			results[i].Verdict, results[i].Summary = Unknown, missing[0].Missing()
		}
	}
	return results
}

func sumExercised(results []Result) (sum Exercised) {
	for _, r := range results {
		sum.Add(r.Exercised)
		sum.Add(sumExercised(r.Parts))
	}
	return sum
}
