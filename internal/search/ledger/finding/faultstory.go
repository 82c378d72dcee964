package finding

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/injection"
	"rift/internal/prose"
)

// This file describes the faults in a story.

// keyFaults returns the faults that the record ties to an anomaly, by their IDs: those that hit its
// operations, or the one that damaged its node's files.
func keyFaults(run *history.Run, a checker.Anomaly, p period) map[int]event {
	key := make(map[int]event)
	hits := run.RequestFaults(a.Ops)
	for _, hit := range hits[:min(len(hits), maxTold)] {
		key[hit.Fault] = event{hit.Time, hit.Text}
	}
	if e, file, ok := damageBefore(run, a, p); ok {
		sentences := FaultStory(run, e)
		if file != "" {
			sentences = append(sentences, fmt.Sprintf("%s's error names %s, which this fault damaged.", a.Node, file))
		}
		key[e.Fault] = event{e.Time, strings.Join(sentences, " ")}
	}
	return key
}

// faultEvents describes the faults that were active in a period, and the earlier ones too if a
// short plan has named them. Of many, it describes only the key ones, or else the first and the
// last. It leaves out those without an effect.
func faultEvents(run *history.Run, p period, key map[int]event) []event {
	events := lists.Map(slices.Sorted(maps.Keys(key)), func(id int) event { return key[id] })
	all := slices.DeleteFunc(injection.Effective(run.Evidence), func(e history.Evidence) bool { _, told := key[e.Fault]; return told || e.Time > p.to })
	told := all
	if len(all)+len(key) > maxTold || run.Test.Plan == "" {
		told = slices.DeleteFunc(slices.Clone(all), func(e history.Evidence) bool { return healed(run, e) < p.from })
	}
	if len(key) > 0 && len(told) > 1 && len(key)+len(told) > maxTold {
		return append(events, event{p.to, fmt.Sprintf("Around that time, there were %s.", count(told))})
	}
	var between []history.Evidence
	if n := len(told); n > maxTold {
		told, between = []history.Evidence{told[0], told[n-1]}, told[1:n-1]
	}
	for i, e := range told {
		if i == 1 && len(between) > 0 {
			events = append(events, event{between[0].Time, fmt.Sprintf("From %s on, there were %s.", prose.Moment(between[0].Time), count(between))})
		}
		sentences := FaultStory(run, e)
		text := sentences[0]
		for _, detail := range sentences[1:] {
			said := slices.ContainsFunc(events, func(e event) bool { return strings.Contains(e.text, detail) })
			if len(between) == 0 && !said { // among many, the details of one would mislead
				text += " " + detail
			}
		}
		events = append(events, event{e.Time, text})
	}
	return events
}

// healOf returns the heal of an injected fault. Its time is Never if there was none.
func healOf(run *history.Run, inject history.Evidence) history.Evidence {
	heal, ok := lists.Find(run.Evidence, func(e history.Evidence) bool { return e.Fault == inject.Fault && e.Step == history.StepHeal })
	if !ok {
		heal.Time = history.Never
	}
	return heal
}

// healed returns when an injected fault ended.
func healed(run *history.Run, inject history.Evidence) time.Duration {
	heal := healOf(run, inject)
	return heal.Time + heal.Took
}

// count sums up some faults: "31 more faults (power and kill)".
func count(faults []history.Evidence) string {
	var kinds []string
	for _, e := range faults {
		kinds = lists.AddOnce(kinds, e.Kind)
	}
	return fmt.Sprintf("%s (%s)", plural.Count(len(faults), "more fault"), prose.List(kinds))
}

// took matches the time that an injection took, in its summary.
var took = regexp.MustCompile(`(; exited)? within [\d.]+ ms`)

// outcome says where a fault hit, and what was measured.
func outcome(e history.Evidence) string {
	const limit = 400
	text := took.ReplaceAllString(e.Summary, "")
	switch {
	case e.Error != "" && e.Has(history.EffectAdmin): // the error names the operation and the node
		text = e.Error
	case e.Error != "" || text == "":
		text = strings.TrimPrefix(text+": "+strings.TrimSpace(e.Kind+" "+strings.Join(e.Nodes, ", ")), ": ")
	}
	return prose.Clip(strings.TrimSuffix(text, "."), limit)
}

// FaultStory returns a sentence on what an injected fault did, and then any on the file calls
// before it.
func FaultStory(run *history.Run, e history.Evidence) []string {
	heal := healOf(run, e)
	sentences := []string{fmt.Sprintf("At %s, %s.", prose.Moment(e.Time), outcome(e))}
	if e.Unmet && heal.Proven && !heal.Unmet { // only the heal has measured its effect
		sentences[0] = fmt.Sprintf("From %s to %s, a %s fault hit %s: %s.", prose.Moment(e.Time), prose.Moment(heal.Time), e.Kind, prose.List(e.Nodes), outcome(heal))
	}
	if e.FaultClass() == faultclass.Objects && heal.Proven { // that also knows of the retries
		sentences[0] = fmt.Sprintf("At %s, a request of %s failed: %s.", prose.Moment(e.Time), prose.List(e.Nodes), outcome(heal))
	}
	var calls, unsynced []string
	for _, c := range e.Calls {
		if c.Node != e.Calls[0].Node {
			break
		}
		calls = append(calls, describeCall(c))
		if lostWrite(c) && neverSynced(run, c.File) && !slices.Contains(unsynced, c.File) {
			unsynced = append(unsynced, c.File)
		}
	}
	switch {
	case len(calls) > 0:
		sentences = append(sentences, "The last file calls: "+strings.Join(calls[max(0, len(calls)-maxCalls):], ", ")+".")
	case e.Event != nil && !e.Event.Nearest && e.Event.Calls != "" && (e.Has(history.EffectKill) || e.Has(history.EffectDiskError)):
		sentences = append(sentences, "The last file calls: "+e.Event.Calls+".")
	}
	if len(unsynced) > 0 {
		sentences = append(sentences, fmt.Sprintf("No node synced %s while serving, in the whole run.", prose.List(unsynced)))
	}
	if note := realStates(run.Test.Disk, Planned(run, e).Args["loss"], e.Calls); note != "" {
		sentences = append(sentences, note)
	}
	return sentences
}

// describeCall describes a file call: "write log ×12 (lost)".
func describeCall(c history.FileCall) string {
	text := c.Call + " " + c.File
	if c.File == "." {
		text = c.Call + " the data directory"
	}
	if c.To != "" {
		text += " to " + c.To
	}
	if c.Count > 1 {
		text += fmt.Sprintf(" ×%d", c.Count)
	}
	if c.Fate != "" && c.Fate != "kept" {
		text += " (" + c.Fate + ")"
	}
	return text
}

// neverSynced reports whether the run's crash points show many writes to a file while serving, and
// no sync of it. A few writes may just have been waiting for theirs.
func neverSynced(run *history.Run, file string) bool {
	const many = 10
	writes := 0
	for _, p := range run.Points {
		pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(p.Path), "#", ".+") + "$"
		if matched, _ := regexp.MatchString(pattern, file); !matched || p.Stage != history.StageServing {
			continue
		}
		if p.Call == "sync" {
			return false
		}
		if p.Call == "write" && p.When == history.OnBefore {
			writes += p.Count
		}
	}
	return writes >= many && len(run.Points) < history.MaxCrashPoints
}
