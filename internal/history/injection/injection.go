// Package injection reads from a run's evidence which faults took effect, and when.
package injection

import (
	"cmp"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// Effective returns the injections among some evidence, in order, without those that are known to
// have had no effect. One that a node only ran into later is returned as Proven.
func Effective(evidence []history.Evidence) (injections []history.Evidence) {
	heals := make(map[int]history.Evidence)
	for _, e := range evidence {
		if e.Step == history.StepHeal {
			heals[e.Fault] = e
		}
	}
	for _, e := range evidence {
		if heal := heals[e.Fault]; e.Step == history.StepInject && !e.Skipped && !(e.Unmet && heal.Unmet) {
			e.Proven = e.Proven || e.Unmet && heal.Proven
			injections = append(injections, e)
		}
	}
	slices.SortStableFunc(injections, func(a, b history.Evidence) int { return cmp.Compare(a.Time, b.Time) })
	return injections
}

// Until is like [Effective], but returns only the injections up to a time.
func Until(evidence []history.Evidence, until time.Duration) []history.Evidence {
	return lists.Filter(Effective(evidence), func(e history.Evidence) bool { return e.Time <= until })
}

// ClassOf returns the class of what an injected fault did. A power failure that lost nothing was
// only a crash.
func ClassOf(e history.Evidence) faultclass.Class {
	if bytes, measured := e.Measures["lost_bytes"]; e.FaultClass() == faultclass.Power && measured && bytes+e.Measures["lost_names"] == 0 && len(e.LostFiles) == 0 {
		return faultclass.Crashes
	}
	return e.FaultClass()
}

// Classes returns the [ClassOf] each of some injections.
func Classes(injections []history.Evidence) faultclass.Set {
	return faultclass.SetOf(lists.Map(injections, ClassOf)...)
}

// Healed returns when the heal of an injection ended, or [history.Never].
func Healed(evidence []history.Evidence, injected history.Evidence) time.Duration {
	for _, e := range slices.Backward(evidence) {
		if e.Fault == injected.Fault && e.Step == history.StepHeal {
			return e.Time + e.Took
		}
	}
	return history.Never
}

// AltersMessages reports whether a fault may let a node receive what no other has sent.
func AltersMessages(e history.Evidence) bool { return e.BaseKind() == "corrupt" }
