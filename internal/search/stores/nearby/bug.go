package nearby

import (
	"slices"

	"rift/harness/history"
	"rift/internal/history/injection"
	"rift/internal/search/ledger/finding"
	"rift/nemesis/lossyfs"
)

// A Bug is what the runs of the old build have shown about a bug. A regression case stores it, so
// that later builds can be put to the same test without the old one.
type Bug struct {
	// Disk is the lossy disk that the tries use in order to see file calls, if the test has none.
	Disk string `json:"disk,omitempty"`
	// Length is how long the main phase of the failing run took.
	Length history.Duration `json:"length"`
	Hits   []Hit            `json:"hits,omitempty"`
	Work   Work             `json:"work,omitempty"`
	// Needs lists the conditions that every failure has met.
	Needs []Condition `json:"needs,omitempty"`
}

// A Hit says where a fault of the test met the old build's work.
type Hit struct {
	Fault int  `json:"fault"`       // its ID in the test's plan
	At    Step `json:"at,omitzero"` // the step that it waited for, or the last one before it
	// Harmed lists the steps that the fault was aimed at, or whose changes it lost.
	Harmed []Step `json:"harmed,omitempty"`
	// Complete means that the fault did no other harm. The evidence has only the last file calls.
	Complete bool `json:"complete,omitempty"`
}

// hit returns where a planned fault hit. If it never did, that is the step that its trigger names.
func (b *Bug) hit(f history.PlannedFault) Hit {
	if at := slices.IndexFunc(b.Hits, func(h Hit) bool { return h.Fault == f.ID }); at >= 0 {
		return b.Hits[at]
	}
	h := Hit{Fault: f.ID, At: Step{Stage: stageOf(f.Trigger)}}
	if f.Trigger.AtCall() {
		h.At.Call, h.At.Path = f.Trigger.Call, f.Trigger.Match
	}
	return h
}

// hitsOf returns where the faults of a run hit, as far as they met file calls.
func hitsOf(run *history.Run) (all []Hit) {
	for _, e := range injection.Effective(run.Evidence) {
		if e.Event == nil || e.Event.Point.Call == "" {
			continue
		}
		h := Hit{Fault: e.Fault, At: stepAt(e.Event.Point)}
		if e.Event.Nearest { // it may be long past
			h.At.Stage = stageOf(finding.Planned(run, e).Trigger)
		} else if finding.Planned(run, e).Trigger.Aimed() {
			h.Harmed = append(h.Harmed, h.At)
		}
		files, names := make(map[string]bool), 0
		for _, c := range e.Calls {
			if c.Fate != string(lossyfs.FateLost) && c.Fate != string(lossyfs.FateTorn) {
				continue
			}
			if slices.Contains([]string{lossyfs.CallWrite, lossyfs.CallTruncate, lossyfs.CallAllocate}, c.Call) {
				files[c.File] = true
			} else {
				names++
			}
			if s := (Step{c.Call, lossyfs.Generalize(c.File), h.At.Stage}); !slices.Contains(h.Harmed, s) {
				h.Harmed = append(h.Harmed, s)
			}
		}
		h.Complete = len(h.Harmed) > 0 && float64(len(files)) >= e.Measures["lost_files"] && float64(names) >= e.Measures["lost_names"]
		all = append(all, h)
	}
	return all
}

// Narrow implements [fix.Subject]. It drops the needs that a failing run has not met.
func (t *Subject) Narrow(failure *history.Run) {
	met := conditionsOf(failure)
	t.bug.Needs = slices.DeleteFunc(t.bug.Needs, func(c Condition) bool { return !slices.Contains(met, c) })
}
