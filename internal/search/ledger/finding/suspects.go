package finding

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/diskmodel"
)

// Suspects says how to take the causes of some findings out of a run. If it still fails then, it
// shows another bug.
type Suspects struct {
	// Findings has the IDs of the findings.
	Findings []string
	// SameSymptom means that one of them was shrunk from a failure with this very symptom.
	SameSymptom bool
	// Faults has the IDs of the faults that cause them, each with the arguments that make it
	// harmless. If those are nil, it must be left out.
	Faults map[int]map[string]string
}

// Suspect returns the suspects for a run's failure, among some findings.
func Suspect(run *history.Run, f Failure, known []Finding) Suspects {
	s := Suspects{Faults: make(map[int]map[string]string)}
	for _, g := range known {
		e := g.Example
		if !e.Minimal || len(e.needs()) == 0 || !e.mayExplain(f) {
			continue
		}
		suspect := false
		for _, hit := range injected(run) {
			args, seen := s.Faults[hit.Fault]
			if !seen {
				args = Planned(run, hit).Args
			}
			if instead, causes := g.without(run, hit, args); causes {
				if suspect = true; !seen || args != nil {
					s.Faults[hit.Fault] = instead
				}
			}
		}
		if suspect {
			s.Findings, s.SameSymptom = append(s.Findings, g.ID), s.SameSymptom || slices.Contains(g.Shown, f.Symptom)
		}
	}
	return s
}

// without reports whether a fault with some arguments may cause the finding. If so, it returns
// other arguments that take out that cause and no other, or nil if there are none.
func (g Finding) without(run *history.Run, hit history.Evidence, args map[string]string) (instead map[string]string, causes bool) {
	c, needs, x := cmp.Or(g.Example.Cause, &Cause{}), g.Example.needs(), faultOf(run, hit, run.Points)
	with := func(name, value string) map[string]string {
		changed := map[string]string{}
		maps.Copy(changed, args)
		changed[name] = value
		return changed
	}
	switch torn := slices.ContainsFunc(needs, func(x Fault) bool { return x.Class == tornWrite }); {
	case c.Call.Call != "":
		return nil, x.failsCall() && (x.Point == "" || hit.Event.Point == c.Call)
	case len(c.Files) > 0 && torn:
		return with("loss", "all"), hit.Kind == power && diskmodel.Loss(args["loss"]).Tears()
	case len(c.Files) > 0:
		return with("keep", KeepPatterns(args["keep"], c.Files...)), hit.Kind == power
	case len(c.Names) > 0:
		return with("loss", "data"), slices.ContainsFunc(hit.LostNames, func(name string) bool { return slices.Contains(c.Names, name) })
	case len(c.Window) > 0:
		return nil, x.kills() && hit.Event != nil && slices.Contains(g.Points, hit.Event.Point)
	}
	// Most bugs need a crash, so leave the ordinary ones if the finding needs something else too.
	return nil, x.covers(needs[max(0, slices.IndexFunc(needs, func(x Fault) bool { return !x.kills() || x.During != "" }))])
}

// special replaces the characters of a path that mean something in a list of patterns.
var special = strings.NewReplacer(`\`, "?", "*", "?", "[", "?", ",", "?")

// KeepPatterns adds some files to the keep argument of a power failure.
func KeepPatterns(keep string, files ...string) string {
	for _, file := range files {
		keep += "," + special.Replace(file)
	}
	return strings.TrimPrefix(keep, ",")
}
