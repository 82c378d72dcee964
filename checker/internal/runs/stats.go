package runs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/timeline"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/effects"
	"rift/internal/history/lastwrite"
)

// Stats counts outcomes by function and node. If a function never succeeded, it was not tested, and
// the verdict is unknown. Stats also counts the failed and indeterminate operations that took
// effect.
type Stats struct{}

// outcomes counts how operations ended.
type outcomes struct {
	ok, fail, info int
	errors         map[string]int
}

func (c *outcomes) count(t history.Type, err string) {
	switch t {
	case history.OK:
		c.ok++
		return
	case history.Fail:
		c.fail++
	default:
		c.info++
	}
	if c.errors == nil {
		c.errors = make(map[string]int)
	}
	c.errors[err]++
}

// mostCommonError returns the most frequent error.
func (c *outcomes) mostCommonError() string {
	var top string
	for e, n := range c.errors {
		if m := c.errors[top]; e != "" && (n > m || n == m && e < top) {
			top = e
		}
	}
	return top
}

// Check implements Checker.
func (Stats) Check(_ context.Context, h history.History) verdict.Result {
	r := verdict.Result{Checker: "stats"}
	v := timeline.View{Events: h}
	all, err := v.Spans()
	if err != nil {
		return breach.Unreadable(r, err)
	}
	var total outcomes
	rows := make(map[[2]string]*outcomes) // function, node; node "all" is the sum
	for _, s := range all {
		o := v.Operation(s)
		total.count(o.Type, o.Error)
		for _, row := range [][2]string{{o.F, "all"}, {o.F, o.Node}} {
			if rows[row] == nil {
				rows[row] = &outcomes{}
			}
			rows[row].count(o.Type, o.Error)
		}
	}
	r.Counts = map[string]int{verdict.CountOperations: len(all), "ok": total.ok, "fail": total.fail, "info": total.info}
	r.Table = statsTable(rows)
	for i, f := range effects.Find(len(all), func(i int) history.Operation { return v.Operation(all[i]) }) {
		if f.Effect == effects.Seen {
			r.Counts[v.Outcome(all[i]).String()+"_took_effect"]++
		}
	}
	r.Exercised = functionsOf(len(all), func(i int) history.Operation { return v.Operation(all[i]) })
	never := lists.Map(r.Exercised.NeverWorked(), func(f verdict.Feature) string { return f.Name })
	switch {
	case len(all) == 0:
		r.Summary = "There were no operations, so nothing was tested."
	case len(never) > 0:
		r.Summary = fmt.Sprintf("No %s ever succeeded, so that part of the workload was not tested.", strings.Join(never, " and no "))
		if row := rows[[2]string{never[0], "all"}]; row != nil && row.ok > 0 && len(never) == 1 {
			r.Summary = fmt.Sprintf("No %s of an existing key ever succeeded, so that part of the workload was not tested.", never[0])
		}
		r.Advice = "Check the client, as `rift help client` describes."
		var failed outcomes
		for _, s := range all {
			if o := v.Operation(s); o.F == never[0] || lastwrite.FunctionOf(o) == never[0] {
				failed.count(o.Type, o.Error)
			}
		}
		if e := failed.mostCommonError(); e != "" {
			r.Summary += fmt.Sprintf(" Most common error: %s.", e)
		}
	default:
		breach.Pass(&r, "%s: %s ok, %s failed, %s indeterminate.",
			words.Count(len(all), "operation"), words.Thousands(total.ok), words.Thousands(total.fail), words.Thousands(total.info))
	}
	return r
}

func statsTable(rows map[[2]string]*outcomes) *verdict.Table {
	t := &verdict.Table{Columns: []string{"function", "node", "ok", "fail", "info", "most common error"}}
	for row, c := range rows {
		t.Rows = append(t.Rows, []string{row[0], row[1], strconv.Itoa(c.ok), strconv.Itoa(c.fail), strconv.Itoa(c.info), c.mostCommonError()})
	}
	slices.SortFunc(t.Rows, func(a, b []string) int { return slices.Compare(a[:2], b[:2]) })
	return t
}
