package txn

import (
	"fmt"
	"slices"
	"strings"

	"rift/checker/verdict"
	"rift/harness/history"
)

// broken returns the weakest models that the anomalies rule out.
func (a *analysis) broken() (models []Model) {
	for _, k := range kinds {
		if a.count[k.name] > 0 {
			models = append(models, k.rules...)
		}
	}
	return models
}

// ruledOut returns the models that the history violates.
func (a *analysis) ruledOut() map[Model]bool {
	out := make(map[Model]bool)
	for _, m := range Models() {
		out[m] = ruledOut(a.deciding(m).broken())[m]
	}
	return out
}

// kindsSeen returns the kinds of anomaly that were found, most severe first.
func (a *analysis) kindsSeen() (names []string) {
	for _, k := range kinds {
		if a.count[k.name] > 0 {
			names = append(names, a.label(k.name))
		}
	}
	return names
}

// modelColumns are the columns of a result's table, and notRuledOut marks a model that nothing
// contradicts. Found reads both from stored results, so they must not change.
var modelColumns = []string{"model", "finding", "because of"}

const notRuledOut, isRuledOut = "possible", "ruled out"

// table lists the models, and for each whether and by what it is ruled out.
func (a *analysis) table(out map[Model]bool) *verdict.Table {
	t := &verdict.Table{Columns: modelColumns}
	for _, m := range Models() {
		a, row := a.deciding(m), []string{string(m), notRuledOut, ""}
		if out[m] {
			row[1] = isRuledOut
			var because []string
			for _, k := range kinds {
				if a.count[k.name] > 0 && ruledOut(k.rules)[m] {
					because = append(because, a.label(k.name))
				}
			}
			row[2] = strings.Join(because, ", ")
		} else if slices.ContainsFunc(a.undecided, func(u []Model) bool { return ruledOut(u)[m] }) {
			row[1], row[2] = "undecided", "the step budget"
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// invalidSummary returns the summary of an invalid result: the first anomaly, the other kinds
// found, and the models that remain possible.
func (a *analysis) invalidSummary(expect Model, first verdict.Anomaly, out map[Model]bool) string {
	text := fmt.Sprintf("%s This is %s, which the %s model forbids.", first.Summary, named(first.Kind), expect)
	if others := slices.DeleteFunc(a.kindsSeen(), func(kind string) bool { return kind == first.Kind }); len(others) > 0 {
		text += " Also found: " + strings.Join(others, ", ") + "."
	}
	var possible []Model
	for _, m := range Models() {
		if !out[m] {
			possible = append(possible, m)
		}
	}
	if len(possible) == 0 {
		return text + " No known consistency model allows this history."
	}
	var names []string
	for _, m := range strongest(possible) {
		names = append(names, string(m))
	}
	return text + " The history may still satisfy " + strings.Join(names, " or ") + "."
}

// counts returns the figures of the result.
func (a *analysis) counts() map[string]int {
	g := a.depends
	counts := map[string]int{
		verdict.CountOperations: len(a.calls),
		verdict.CountKeys:       len(a.names.keys),
		"ww":                    g.count[ww],
		"wr":                    g.count[wr],
		"rw":                    g.count[rw] + g.count[rwProcess] + g.count[rwRealTime],
	}
	for _, o := range a.calls {
		switch o.Type {
		case history.OK:
			counts["committed"]++
		case history.Fail:
			counts["failed"]++
		default:
			counts["indeterminate"]++
		}
	}
	for v := range a.versions.key {
		if a.author(int32(v)) != nobody {
			counts["writes"]++
			if a.observed[v] {
				counts["writes seen"]++
			}
		}
	}
	for kind, n := range a.count {
		counts["anomalies "+a.label(kind)] = n
	}
	if a.predicates != nil {
		counts["selects"] = a.predicates.count
	}
	return counts
}

// explain returns the findings as anomalies, most severe first, starting with those that violate
// the expected model.
func (a *analysis) explain(expect Model) (out []verdict.Anomaly) {
	against := func(f finding) bool { return ruledOut(kinds[severity(f.kind)].rules)[expect] }
	var first, rest []finding
	for _, f := range a.found {
		if against(f) {
			first = append(first, f)
		} else {
			rest = append(rest, f)
		}
	}
	for _, f := range append(first, rest...) {
		one := a.anomaly(a.prepare(f))
		one.Breaks = []history.Guarantee{history.Isolation}
		if strings.HasPrefix(f.kind, classNames[gSingle]+"-") { // it has missed an earlier transaction
			one.Breaks = []history.Guarantee{history.ReadsCurrent, history.Isolation}
		}
		if !against(f) && len(first) > 0 {
			one.Excuse = verdict.Allowed
		}
		out = append(out, one)
	}
	return out
}

// anomaly turns a finding into text, names and a drawing.
func (a *analysis) anomaly(s explained) verdict.Anomaly {
	out := verdict.Anomaly{Kind: a.label(s.kind), Rule: kinds[severity(s.kind)].rule, Summary: a.summary(s), Steps: a.prove(s)}
	if s.key >= 0 {
		out.Key = a.names.keys[s.key]
	}
	for i, t := range s.txns {
		out.Ops = append(out.Ops, a.calls[t].Index)
		if !left(i, len(s.txns), 2*ends) { // tables and timelines show more than the proof
			out.Names = append(out.Names, verdict.OpName{Op: a.calls[t].Index, Name: txnName(i), Did: a.did(t, s.core)})
		}
	}
	if len(s.edges) == 0 {
		out.Node = a.calls[s.txns[0]].Node
		return out
	}
	out.SVG = a.draw(s)
	for i, e := range s.edges {
		why := a.why(s.contacts[i], txnName(i), txnName((i+1)%len(s.edges)))
		out.Arrows = append(out.Arrows, verdict.Arrow{From: a.calls[e.from].Index, To: a.calls[e.to].Index, Why: why})
	}
	return out
}

// did summarizes a transaction, as far as it matters to a finding.
func (a *analysis) did(txn int32, c core) string {
	text := a.opsText(txn, c, 0)
	if text == "…" { // only its timing matters
		text = a.opsText(txn, c, 2)
	}
	return text
}
