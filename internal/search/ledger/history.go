package ledger

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/ledger/tally"
)

// A Trend says what has become of a finding since the earlier soaks.
type Trend string

// The trends of a finding.
const (
	FirstSeen    Trend = New
	StillFailing Trend = "still failing"
	Returned     Trend = "returned"
	Fixed        Trend = "fixed"
	NotSeen      Trend = "not seen" // but not shown to be fixed, so it stays open
)

// A Reproducer is the test that shows a failure. It needs neither that one's run nor its build.
type Reproducer struct {
	Test    history.Test    `json:"test"` // with its faults as a plan
	Failure finding.Failure `json:"failure"`
	// Rate is that of the build which had the failure, and Bug what its tries had in common. Both
	// are zero until they are measured.
	Rate tally.Tally     `json:"rate,omitzero"`
	Bug  json.RawMessage `json:"bug,omitempty"`
}

// An EarlierFinding is one that an earlier soak had.
type EarlierFinding struct {
	Key   string `json:"key"` // see [Key]
	Title string `json:"title,omitempty"`
	// Names has its IDs, or its symptoms if it has none. Symptoms has those in any case.
	Names    []string `json:"names"`
	Symptoms []string `json:"symptoms,omitempty"`
	Since    string   `json:"since"`              // the first soak that had it
	FixedIn  string   `json:"fixed_in,omitempty"` // an earlier soak that has shown it to be fixed
	Unseen   int      `json:"unseen,omitempty"`   // in how many soaks in a row it has not occurred
	// Trend is what this soak shows about it. It is empty if it was fixed and has not returned.
	Trend      Trend       `json:"trend,omitempty"`
	Reproducer *Reproducer `json:"reproducer,omitempty"`
	// Settings and Options are those of the soak that had it; see [Settings].
	Settings string            `json:"settings,omitempty"`
	Options  map[string]string `json:"options,omitempty"`
}

// Name returns the finding's ID and title, as far as it has them.
func (e EarlierFinding) Name() string {
	return strings.TrimSpace(finding.IDPattern.FindString(e.Key) + " " + cmp.Or(e.Title, finding.IDPattern.ReplaceAllString(e.Key, "")))
}

// A Recheck is the test of an earlier finding or a regression case, with which a soak begins.
type Recheck struct {
	Name string `json:"name"` // the finding's Key, or the path of the case
	// Guards has the symptoms of the fixed bug, and IsCase is true, for a regression case.
	Guards  []finding.Symptom `json:"guards,omitempty"`
	IsCase  bool              `json:"is_case,omitempty"`
	Verdict checker.Verdict   `json:"verdict"`
	Reason  string            `json:"reason"`
}

// RecheckOf returns a soak's recheck by its name, or the zero value.
func RecheckOf(s *Soak, name string) Recheck {
	return lists.First(s.Rechecks, func(c Recheck) bool { return c.Name == name })
}

// Settled reports whether a recheck has passed, or has a failing run among those of its soak.
func Settled(s *Soak, c Recheck) bool {
	return c.Verdict == checker.Valid || slices.ContainsFunc(s.Runs, func(r Run) bool { return r.Recheck == c.Name && r.Outcome == OutcomeInvalid && s.isCurrent(r) })
}

// whyUnguarded describes the first regression case without a result, or else the first earlier
// finding that has failed again without a run to show it. It returns "" if there is neither.
func (s *Soak) whyUnguarded() string {
	if c, ok := lists.Find(s.Rechecks, func(c Recheck) bool { return c.IsCase && !Settled(s, c) }); ok {
		return fmt.Sprintf("The regression case %s has no verdict. %s", c.Name, c.Reason)
	}
	if c, ok := lists.Find(s.Rechecks, func(c Recheck) bool { return c.Verdict == checker.Invalid && !Settled(s, c) }); ok && s.State != Done {
		return fmt.Sprintf("The earlier finding %s has failed again, but the soak was stopped before it could keep such a run.", c.Name)
	}
	return ""
}

// Key returns a finding's ID, or else its symptoms.
func Key(g Group) string { return cmp.Or(g.ID, g.What) }

// Settings returns those flags of a soak that decide what its store must withstand. With others,
// the test of one of its findings may raise a false alarm. It ignores the flags named in except.
func Settings(s *Soak, except ...string) string {
	given := lists.Filter([]string{
		"set", "bug", "nodes", "disk", "durable-after", "keep-quorum", "liveness", "consistency-model", "model-arg", "op-timeout", "pace",
		"engine", "upgrade", "upgrade-from",
	}, func(name string) bool { return s.Flags[name] != "" && !slices.Contains(except, name) })
	return lists.Join(given, " ", func(name string) string { return "--" + name + "=" + s.Flags[name] })
}

// The most findings that a soak remembers, and how many of those may be fixed.
const maxEarlier, maxFixed = 500, 50

// A finding that cannot be shown to be fixed is forgotten after so many soaks without it. One
// without an ID is often only another form of a finding that has one.
const maxUnseen, maxUnseenWithoutID = 30, 5

// Follow makes the findings of an earlier soak known to s, with those that it knew itself. A
// finding is known by its ID, or else by its symptoms, until it is fixed.
func (s *Soak) Follow(earlier *Soak) {
	s.Previous, s.Known, s.Earlier = earlier.Name, make(map[string]string), nil
	fixed := 0
	for _, e := range slices.Concat(lists.Map(earlier.Failures, earlier.asEarlier), earlier.inherited()) {
		if e.FixedIn != "" {
			fixed++
		}
		if len(s.Earlier) == maxEarlier || e.FixedIn != "" && fixed > maxFixed || slices.ContainsFunc(s.Earlier, func(other EarlierFinding) bool { return other.Key == e.Key }) {
			continue
		}
		for _, name := range e.Names {
			if e.FixedIn == "" {
				s.Known[name] = cmp.Or(s.Known[name], e.Since)
			}
		}
		s.Earlier = append(s.Earlier, e)
	}
	s.Before = lists.Map(earlier.Guarantees, func(c guarantee.Cell) guarantee.Cell {
		return guarantee.Cell{Guarantee: c.Guarantee, Faults: c.Faults, Result: c.Result, Strongest: c.Strongest}
	})
	if Settings(s) == Settings(earlier) {
		s.WorkedBefore = lists.AddOnce(earlier.Exercised.Working(), earlier.WorkedBefore...)
	}
	s.HeldBefore = earlier.HeldBefore
	for _, c := range earlier.Guarantees {
		if c.Runs > 0 && !slices.ContainsFunc(earlier.Guarantees, func(other guarantee.Cell) bool { return other.Faults == c.Faults && other.Result == guarantee.Violated }) {
			s.HeldBefore = lists.AddOnce(slices.Clip(s.HeldBefore), c.Faults)
		}
	}
}

// asEarlier returns one of the soak's findings as the next soak remembers it.
func (s *Soak) asEarlier(g Group) EarlierFinding {
	e := EarlierFinding{Key: Key(g), Title: g.Title, Names: lists.AddOnce([]string{g.ID}, g.Example.Aliases...), Symptoms: g.Symptoms, Settings: Settings(s), Options: s.Options}
	if g.ID == "" {
		e.Names = strings.Split(g.What, CauseSeparator)
	} else if g.Example.Minimal && g.Example.Cause == nil { // an earlier release has joined them
		e.Names = g.ids()
	}
	e.Since = cmp.Or(g.Since, s.Known[e.Names[0]], s.Name)
	before := lists.First(s.Earlier, func(other EarlierFinding) bool { return other.Key == e.Key && other.Settings == e.Settings })
	if own, ok := s.Reproducers[e.Key]; before.Reproducer != nil && before.Reproducer.Rate.Failed > 0 && own.Rate.Failed == 0 {
		e.Reproducer, e.Options = before.Reproducer, before.Options
	} else if ok {
		e.Reproducer = &own
	}
	return e
}

// inherited returns the earlier findings that the soak has not had itself. Earlier releases have
// recorded only their names.
func (s *Soak) inherited() (all []EarlierFinding) {
	for _, e := range s.Earlier {
		if e.Trend == Fixed {
			e.FixedIn = s.Name
		}
		hasID := finding.IDPattern.MatchString(e.Key)
		replaced := slices.ContainsFunc(s.Failures, func(g Group) bool { return s.is(g, e) && (g.ID != "" || !hasID) })
		if e.Trend == Returned {
			e.FixedIn, e.Since = "", s.Name
		}
		if e.Unseen++; e.Trend != NotSeen {
			e.Unseen = 0
		}
		forgotten := e.Unseen >= maxUnseen || e.Unseen >= maxUnseenWithoutID && !hasID
		if e.Trend = ""; !replaced && !forgotten {
			all = append(all, e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Known)) {
		if s.Earlier == nil {
			all = append(all, EarlierFinding{Key: name, Names: []string{name}, Since: s.Known[name]})
		}
	}
	return all
}

// is reports whether one of the soak's findings is an earlier one: it has the same name, or that
// one's test has shown it.
func (s *Soak) is(g Group, e EarlierFinding) bool {
	if e.Key == Key(g) || slices.ContainsFunc(g.ids(), func(id string) bool { return slices.Contains(e.Names, id) }) {
		return true
	}
	return e.Reproducer != nil && s.shownBy(g, RecheckOf(s, e.Key), e.Reproducer.Failure.Symptom)
}

// rechecked is the symptom of a failure in the run of a recheck.
type rechecked struct {
	finding.Symptom
	name string
}

// shownBy reports whether a finding is the failure of a recheck, which looks for some symptoms.
func (s *Soak) shownBy(g Group, c Recheck, symptoms ...finding.Symptom) bool {
	return c.Verdict == checker.Invalid && slices.ContainsFunc(g.rechecked, func(seen rechecked) bool {
		return seen.name == c.Name && slices.ContainsFunc(symptoms, seen.Like)
	})
}

// trendOf returns that of one of the soak's findings, and the first soak that had it if it is still
// failing. The trend is empty if there is nothing to compare with.
func (s *Soak) trendOf(g Group) (_ Trend, since string) {
	same := lists.Filter(s.Earlier, func(e EarlierFinding) bool { return s.is(g, e) })
	if open, ok := lists.Find(same, func(e EarlierFinding) bool { return e.FixedIn == "" }); ok {
		return StillFailing, open.Since
	}
	switch since = s.knownSince(g); {
	case len(same) > 0, slices.ContainsFunc(s.Rechecks, func(c Recheck) bool { return s.shownBy(g, c, c.Guards...) }):
		return Returned, ""
	case since != "":
		return StillFailing, since
	case s.Previous == "":
		return "", ""
	}
	return FirstSeen, ""
}

// knownSince returns the first soak that had a finding's ID, or all of its symptoms, or "".
// Symptoms count only where either side lacks IDs.
func (s *Soak) knownSince(g Group) (since string) {
	if g.ID != "" && slices.ContainsFunc(slices.Collect(maps.Keys(s.Known)), finding.IDPattern.MatchString) {
		return cmp.Or(lists.Map(g.ids(), func(id string) string { return s.Known[id] })...)
	}
	for _, name := range g.Symptoms {
		if s.Known[name] == "" && !s.listed(name) {
			return ""
		}
		since = cmp.Or(s.Known[name], since)
	}
	return since
}

// sumEarlier sets the trends of the earlier findings.
func (s *Soak) sumEarlier() {
	for i := range s.Earlier {
		e := &s.Earlier[i]
		switch seen := slices.ContainsFunc(s.Failures, func(g Group) bool { return s.is(g, *e) }); {
		case e.FixedIn != "" && seen:
			e.Trend = Returned
		case e.FixedIn != "":
			e.Trend = ""
		case seen:
			e.Trend = StillFailing
		case RecheckOf(s, e.Key).Verdict == checker.Valid:
			e.Trend = Fixed
		default:
			e.Trend = NotSeen
		}
	}
}

// Stale returns the entries in the list of known findings that match only fixed ones, and those
// that match no finding of this soak or of an earlier one.
func Stale(s *Soak) (fixed, unmatched []string) {
	for _, name := range s.Listed {
		named := lists.Filter(s.Earlier, func(e EarlierFinding) bool { return slices.Contains(slices.Concat(e.Names, e.Symptoms), name) })
		switch {
		case slices.ContainsFunc(s.Runs, func(r Run) bool {
			return slices.ContainsFunc(Troubles(r), (&Soak{Listed: []string{name}}).lists)
		}):
		case len(named) == 0 && s.Previous != "":
			unmatched = append(unmatched, name)
		case len(named) > 0 && !slices.ContainsFunc(named, func(e EarlierFinding) bool { return e.Trend != Fixed && e.Trend != "" }):
			fixed = append(fixed, name)
		}
	}
	return fixed, unmatched
}

// Label returns a finding's status together with its trend, as summaries show them.
func Label(g Group) string {
	switch {
	case g.Trend == StillFailing && g.Status == knownPrefix+g.Since:
		return "still failing since " + g.Since
	case g.Trend == Returned && g.Status != string(Returned):
		return fmt.Sprint(g.Trend, ", ", g.Status)
	}
	return g.Status
}
